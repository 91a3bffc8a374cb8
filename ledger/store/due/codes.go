package due

import "github.com/coffer-ledger/coffer/ledger/store/schema"

// Sections of the due index that package coupons processes.
const (
	LaneCodes       Lane = schema.LaneCode      // coupon codes, by the time of their expiry reminder or expiry
	LaneCodeBatches Lane = schema.LaneCodeBatch // batches of codes, by next step
)
