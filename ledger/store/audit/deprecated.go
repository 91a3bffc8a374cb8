package audit

import (
	"iter"

	"github.com/coffer-ledger/coffer/ledger"
)

// Prove is the former name of [VerifyEvidence].
//
// Deprecated: Use VerifyEvidence.
func Prove(rows iter.Seq2[Row, error], block func(*ledger.Block)) (BucketReplay, error) {
	return VerifyEvidence(rows, block)
}

// Recounted is the former name of [RecountResult].
//
// Deprecated: Use RecountResult.
type Recounted = RecountResult
