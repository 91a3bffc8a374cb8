package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// codeCurrency returns the currency of the budget that a code belongs to, or the code's refusal. A benefit that already
// has a code supplies the currency itself, because its own use may be the code's last.
func codeCurrency(ctx context.Context, s *cli.Server, benefit string, check *cofferv1.CheckCodeRequest) (string, error) {
	attempts, _ := s.GetReservation(ctx, check.GetOrderId(), benefit) // a new benefit has none
	for _, a := range attempts {
		if a.GetCodeId() != "" && a.GetState() != cofferv1.ReservationState_RESERVATION_STATE_REJECTED {
			return a.GetCurrency(), nil
		}
	}
	res, err := s.CheckCode(ctx, check)
	switch {
	case err != nil:
		return "", s.ExplainUnsent("the currency of the code", err)
	case !res.GetValid():
		return "", cli.ItemError{Detail: res.GetRejection()}
	}
	return res.GetCurrency(), nil
}
