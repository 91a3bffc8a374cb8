// Package payments stores payments, channels and statements. The rules live in ledger/payment and the service in
// shard/payments. A payment is written in one transaction with its facts, status queries and cases.
package payments
