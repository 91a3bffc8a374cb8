// Package coupons stores coupon codes, their stock and the batches that create them. The rules live in ledger/coupon.
// It is not public API.
package coupons
