package importcmd

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
)

// Usage is the command "coffer usage".
type Usage struct {
	cli.ServerFlags `embed:""`

	Import usageImport `cmd:"" help:"Count past uses of codes and limits from a CSV file."`
}

type usageImport struct {
	File            string   `arg:"" help:"CSV or xlsx file, optionally gzip- or zip-compressed, or - for standard input."`
	Limit           []string `help:"Limit in which every use counts; repeatable." placeholder:"NAME"`
	cli.ListFlags   `embed:""`
	cli.RecordFlags `embed:""`
	cli.NumberFlags `embed:""`
}

func (usageImport) Help() string {
	return `Each row says who has used a code or a limit. Fields: code, limit, customer, attribute.NAME,
order, state, time, uses, and amount and currency for a limit on money. A use counts in the period of
its own time, and moves no money. In a file of codes, a row without one is skipped.

Nothing is imported if any row has a problem. Repeating the command changes nothing: a use is
recognized by its order, or else by its customer and time.

Past uses are part of the count that their code was imported with. Uses of unknown codes are
left out, with a warning. If a row has no order, correcting its customer adds a second use.

A later row that refunds or cancels an order takes its use back. A rollback cancels the
order in its column cancels, or else the customer's latest use of the code in the same file.
To take back a use from an earlier import, pass --update.

Example:
  coffer usage import redemptions.csv --limit monthly --column customer=Email`
}

func (u *usageImport) Run(c *cli.Context) error {
	heap.SaveMemory()
	opt, err := u.Options(importer.Usage, u.NumberFlags)
	if err != nil {
		return err
	}
	opt.Limits = u.Limit
	return u.WithFile(c, u.File, opt, func(f *importer.File) error { return u.ImportRecords(c, f) })
}
