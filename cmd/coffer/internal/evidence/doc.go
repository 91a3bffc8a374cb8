// Package evidence exports the evidence for a case to a directory and verifies it offline. It imports ledger,
// ledger/store/audit, schema and views, proto/gen, rpc/client and rpc/server/convert.
//
//	case.json         the GetCase response: the case and its order's reservations, timeline and payments
//	ledger-1.jsonl    one file per bucket involved: the bucket's row, then its ledger blocks, one row per line
//	SHA256SUMS        the checksums of the other files, in the format of sha256sum -c
//
// Each block's hash covers the previous block's hash, so changing an entry changes all later blocks. Anyone who can
// rewrite the whole directory can still forge it. To detect that, keep the export's fingerprint (the SHA-256 of
// SHA256SUMS) elsewhere, or compare the last block's hash with the live ledger.
package evidence
