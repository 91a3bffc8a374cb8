package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// PreviewedOf is the former name of [PreviewResponseOf].
//
// Deprecated: Use PreviewResponseOf.
func PreviewedOf(op ledger.Op, p *store.Preview) *cofferv1.PreviewResponse {
	return PreviewResponseOf(op, p)
}
