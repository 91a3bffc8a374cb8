package fundscmd

type walletDefund struct {
	budgetDefund `embed:""`
}

func (walletDefund) Help() string {
	return `The command removes the available credits that would be spent last. Their price counts as
taken back, unless the customer forfeits them.

Forfeited credits are breakage in the revenue report and in the postings. The reports in
the wallet's own unit count them as withdrawn.

Example:
  coffer wallet defund acme --amount 700 --forfeit --key account-closed`
}
