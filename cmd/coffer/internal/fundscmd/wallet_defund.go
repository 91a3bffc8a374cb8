package fundscmd

type walletDefund struct {
	budgetDefund `embed:""`
}

func (walletDefund) Help() string {
	return `The command removes the available credits that would be spent last. Their price counts as
taken back, unless the customer forfeits them.

Forfeited credits are breakage in the revenue report and in the postings. The reports in
the wallet's own unit count them as withdrawn.

Closing a wallet books nothing. Its grants that have not started stay deferred until they
expire, or until you forfeit them after their start.

Example:
  coffer wallet defund acme --amount 700 --forfeit --key account-closed`
}
