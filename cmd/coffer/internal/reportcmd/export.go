package reportcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Export is the command "coffer export".
type Export struct {
	Dataset    string `arg:"" help:"Rows to export: ${enum}." enum:"entries,orders,codes,wallets,usage,statements,report,shares,spending,journal,activity,balances,revenue,revenue-details,postings,sales"`
	scopeFlags `embed:""`
	Output     string `help:"File to write (default: standard output)." placeholder:"FILE"`
	Format     string `help:"File format: csv, parquet, spreadsheet or, for postings, xero (default: parquet for a .parquet file, otherwise csv)." enum:",csv,parquet,spreadsheet,xero" default:"" placeholder:"FORMAT"`
	Accounts   string `help:"YAML file that renames the accounts of a journal or of postings." placeholder:"FILE"`
	Daily      bool   `help:"Export revenue or postings by day instead of by month."`
	Currency   string `help:"Only the revenue, its details or postings in this currency." placeholder:"USD"`
	AllOrders  bool   `help:"Add the orders that have spent no benefit to sales."`
	ByWallet   bool   `help:"Export revenue-details as the roll-forward of each wallet."`

	cli.ServerFlags `embed:""`
}

// Help returns the extended help text.
func (Export) Help() string {
	return `The export reads the store and the archive, and all rows have the same cutoff. The default
period is everything up to now, or the current month for report and revenue with its
details. Postings need --month or --to, so that no unfinished month is posted by mistake.
The format "spreadsheet" is CSV with amounts in major units and an apostrophe before text
that a spreadsheet would change, such as 007 or 1-2. A file appears only when it is complete,
and only its owner can read it. --timeout does not apply.

  entries      One row per ledger entry, ordered by budget, bucket and seq. The five amounts
               are signed changes of the balances.
  orders       One row per attempt of a benefit or charge created in the period, unordered,
               including rejected ones. State and balances are those at the cutoff,
               amount_minor is the first amount, and attributes is JSON.
  codes        One row per code created in the period, with its current state and uses.
               max_uses is -1 if unlimited. Only operators get the text of private codes.
               availability says what a cart gets, here and in wallets.
  wallets      One row per grant, and one for the rest of each wallet that was created in
               the period. It has today's balances, for a move to another installation.
  balances     One row per wallet that was not empty at the cutoff, with its balance and its
               deferred revenue then. balance_minor includes reserved_minor and free_minor.
  usage        One row per current counter of a limit, or of a code and customer.
  statements   One row per entry that changed a wallet, between an OPENING and a CLOSING
               row. balance_minor includes reserved_minor.
  report       One row per budget or wallet, and month.
  shares       One row per funder of each payment and refund, unordered. --funder selects
               the funder of a quote or, without one, of the budget.
  spending     One row per grant of each payment from a wallet and refund to it, unordered.
  journal      A debit and an equal credit per day, budget and movement, in the budget's unit.
  revenue      The rows of "coffer report --revenue".
  postings     The same as a journal in money: one balanced entry per month and currency.
  revenue-details
               One row per sale, import, issue or take-back of credits, by wallet. Commands
               that shared a transaction share a row, which has all their keys; seq is its
               last entry. With --by-wallet, the rows of revenue for each wallet instead.
  sales        One row per order with a total that first spent a benefit in the period,
               unordered, with its amounts at the cutoff. An earlier order that has changed in
               the period, as by a return or a write-off, has a row with the differences.
  activity     One row per administrative call made with a token, with its IDs but not its
               settings. This log is never archived or audited.

A journal books each movement against the balance. Its accounts are named promotion, wallet
or gift_card, then a dot and one of balance, imported, funded, granted_free, merged, spent,
refunded, expired and expired_free. A line such as "gift_card.balance: 2400 Gift cards" in
the --accounts file renames one. The accounts of postings are deferred, revenue, breakage,
discounts, clearing and opening, each also after "wallet." or "gift_card.". For Xero, the
line tax_rate names the rate without tax (default: Tax Exempt).

An export of orders, sales, shares or spending scans all orders in the store, whatever the period.
Limited to some budgets, it omits rejected attempts of orders that were archived with
another budget. If a cart was revised both before and after the cutoff, it can show the
earlier amount of a hold; entries are exact.

An entry has no actor if it is a refund or reclaim that follows from a payment, or if its
report or chargeback arrived before the payment.

In both CSV formats, text that starts with =, +, -, @ or an apostrophe gets a leading
apostrophe, so that no cell is a formula; remove one to restore the value. The spreadsheet
format also escapes a formula after a semicolon, at which some locales split lines.

A new cutoff rewrites the row of every budget and wallet that it covers. An interrupted
export starts again from the beginning. A missing archive file fails it with GONE.

In your other books, credit the clearing account of postings with the money received for
credits and gift cards, and with returns paid as store credit. Debit it with what they pay
of orders, and with money given back for voided credits. Free credits that pay an order are
a discount in full. Xero imports up to 300 lines a file. For QuickBooks Online, write a
subaccount as Parent:Child, and map each column to the field of the same name.

The datasets shares and spending leave out store credit for returns, whose entries have the
correlation_id $return. The dataset spending shows each charge as it was first paid. In
balances, last_entry_time also counts automatic entries, such as an expiry. In a journal, a
wallet that becomes a gift card passes its balance through the two merged accounts.

In balances, statements, spending and revenue-details, name is what the console calls the
wallet, and customer is the holder of a personal gift card.

In sales, the column sales is the price before discounts, total is what is left of it after
returns and write-offs, and difference is what the customer has overpaid. In every row, total +
owed + difference = discounts + wallets + payments - store_credit.

Join entries to orders on order_id, benefit_key and attempt. An order can be older than its
entries, so export the orders without --from. If you export to standard output, check the
exit code.

An export reads each archive file once, and keeps up to 4 GiB of copies in the node's
temporary directory (TMPDIR). An export that needs more space is much slower, so divide its
period.

Examples:
  coffer export entries --month 2026-04 --output entries.parquet
  coffer export orders --budget SPRING --from 2026-04-15 --format spreadsheet --output orders.csv
  coffer export statements --wallet acme --month 2026-04 --time-zone Europe/Lisbon`
}

// Run executes "coffer export".
func (e *Export) Run(c *cli.Context) error {
	req, err := e.request(c)
	if err != nil {
		return err
	}

	if hasPeriod := e.Month+e.From+e.To != ""; hasPeriod && e.Dataset == "wallets" {
		c.Notef("warning: these are today's balances of the wallets created in the period; for those at its end, use \"coffer export balances\"\n")
	}

	return c.WithServer(func(_ context.Context, s *cli.Server) error {
		var res *cofferv1.ExportResponse
		write := func(w io.Writer) (err error) {
			file := &countingWriter{next: w}
			if !terminal.IsTerminal(w) { // rows on a terminal are their own progress
				stop := c.ShowStatus(file.status)
				defer stop()
			}

			res, err = s.Export(c.Ctx, req, file)
			return s.ExplainError(err)
		}
		if e.Output == "" {
			err = write(c.Out)
		} else {
			err = writeFile(e.Output, write)
		}
		if err != nil {
			return err
		}
		cutoff := res.GetCutoffTime().AsTime().Format(time.RFC3339Nano)
		return c.Show(map[string]any{"file": e.Output, "rows": res.GetRows(), "cutoff_time": cutoff}, func() {
			printf := c.Printf
			if e.Output == "" { // standard output has the rows
				printf = c.Notef
			}
			printf("exported rows: %d, cutoff %s\n", res.GetRows(), cutoff)
		})
	})
}

// countingWriter counts the bytes of an export.
type countingWriter struct {
	next  io.Writer
	bytes atomic.Int64
}

func (w *countingWriter) Write(p []byte) (int, error) {
	w.bytes.Add(int64(len(p)))
	return w.next.Write(p)
}

func (w *countingWriter) status(context.Context) string {
	return fmt.Sprintf("exporting, %.1f MiB so far", float64(w.bytes.Load())/(1<<20))
}

func (e *Export) request(c *cli.Context) (*cofferv1.ExportRequest, error) {
	format := e.Format
	if format == "" && strings.EqualFold(filepath.Ext(e.Output), ".parquet") {
		format = "parquet"
	}
	switch {
	case e.Output == "" && format == "parquet":
		return nil, cli.Usagef("--format parquet requires --output")
	case e.Output == "" && c.JSON:
		return nil, cli.Usagef("--json describes the written file and requires --output")
	}
	accounts, err := e.accounts()
	if err != nil {
		return nil, err
	}
	scope, err := e.scope()
	return &cofferv1.ExportRequest{
		Dataset: cofferv1.ExportDataset(cofferv1.ExportDataset_value["EXPORT_DATASET_"+cli.EnumName(e.Dataset)]),
		Format:  cofferv1.ExportFormat(cofferv1.ExportFormat_value["EXPORT_FORMAT_"+cli.EnumName(format)]), Scope: scope,
		Accounts: accounts, Daily: e.Daily, Currency: e.Currency, AllOrders: e.AllOrders, ByWallet: e.ByWallet,
	}, err
}

// accounts reads the file of --accounts.
func (e *Export) accounts() (names map[string]string, _ error) {
	const maxBytes = 64 << 10
	if e.Accounts == "" {
		return nil, nil
	}
	if e.Dataset != "journal" && e.Dataset != "postings" {
		return nil, cli.Usagef("--accounts applies only to the journal and to postings")
	}
	text, err := cli.ReadText(e.Accounts, maxBytes)
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, &names); err != nil {
		return nil, cli.Usagef("%s is not a list of lines such as \"gift_card.balance: 2400\": %v", e.Accounts, err)
	}
	return names, nil
}

// writeFile replaces the regular file at path with the output of the write function. If that function fails, the file
// is unchanged.
func writeFile(path string, write func(io.Writer) error) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return cli.Usagef("--output %s is not a regular file", path)
	}
	temp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("create %s: %w", path, errors.Unwrap(err))
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // after a successful rename, there is nothing left to remove
	if err = write(temp); err == nil {
		err = temp.Sync()
	}
	if closeErr := temp.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return err
	}
	return os.Rename(temp.Name(), path)
}
