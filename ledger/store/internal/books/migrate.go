package books

import "github.com/coffer-ledger/coffer/ledger"

// Migrate applies what a step of the store's migration has changed in wallets, which [Books.Bucket] must have loaded.
func (b *Books) Migrate(c *ledger.WalletChanges) { b.applyLots(c, "") }
