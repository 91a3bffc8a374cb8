package ledger

import "time"

// ConvertWallet gives a wallet without lots its lots. It writes no entry, so credits that have expired stay until
// [RefreshWallet].
func ConvertWallet(budget *Budget, b *Bucket, now time.Time) *WalletChanges {
	o := &openWallet{Bucket: *b, name: b.ID.Budget.String(), budget: budget}
	o.convert(now)
	o.SetLots(o.Lots)
	return &WalletChanges{Buckets: []*Bucket{&o.Bucket}}
}
