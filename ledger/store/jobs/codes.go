package jobs

import "github.com/coffer-ledger/coffer/ledger/store/schema"

// Lanes that package coupons serves.
const (
	LaneCodes       Lane = schema.LaneCode      // coupon codes, by notice or expiry
	LaneCodeBatches Lane = schema.LaneCodeBatch // batches of codes, by next step
)
