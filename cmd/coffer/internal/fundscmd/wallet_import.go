package fundscmd

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
)

type walletImport struct {
	File            string `arg:"" help:"CSV or xlsx file, optionally gzip- or zip-compressed, or - for standard input."`
	cli.ListFlags   `embed:""`
	cli.RecordFlags `embed:""`
	cli.NumberFlags `embed:""`
	Missing         string `help:"What it means that an update lacks an imported balance: spent, which empties it, or keep (default: the import stops)." enum:",spent,keep" default:"" placeholder:"MEANING"`
}

func (walletImport) Help() string {
	return `Each row has a balance, a currency, and the code of a gift card or the name of a wallet. Further
fields: ends, starts, state, active, disabled, expired, holder, grant, priority, kinds and free.
The fields price and price_currency say what the remaining balance has sold for. They are read
only with --column price=NAME, or from a file that has all columns of coffer export wallets.

Nothing is imported if any row has a problem. Repeating the command resumes it, and changes
nothing after a complete run. With --update, a changed row replaces its opening balance, and a
wallet that has other funds gets the balance on top. Store credit under the name of a gift card
is refused. Approval rules apply to each grant.

--missing spent empties the missing gift cards if the file lists gift cards, and the missing
store credit if it lists store credit. Use it only with a complete export.

An update changes a wallet by the difference, so spending in Coffer still counts. It undoes
a partial void, with a warning. If an approval rule covers defunding, or the credits are
restricted to kinds, an update takes what was spent from the wallet's other grants. While a
raise waits for approval, the wallet keeps its old balance. A row that is active again can
be spent, unless it was paused, frozen or revoked in Coffer.

If a customer has several balances, give each an ID in the column grant. One inactive
balance freezes the whole wallet. To free the others, import that balance as 0 and unfreeze
the wallet. If you remove columns from Coffer's own export, pass --layout=coffer to keep its
prices. An end without a time includes its day in --time-zone.

Examples:
  coffer wallet import cards.csv --time-zone Europe/Berlin --dry-run
  coffer wallet import credit.csv --currency EUR --column wallet=Account`
}

func (w *walletImport) Run(c *cli.Context) error {
	heap.SaveMemory()
	opt, err := w.Options(importer.Wallets, w.NumberFlags)
	if err != nil {
		return err
	}
	opt.Missing = importer.Missing(w.Missing)
	return w.WithFile(c, w.File, opt, func(f *importer.File) error { return w.ImportRecords(c, f) })
}
