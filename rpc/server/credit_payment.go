package server

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (s *creditService) SyncPayment(context.Context, *cofferv1.SyncPaymentRequest) (*cofferv1.SyncPaymentResponse, error) {
	return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this node cannot sync payments"))
}
