package codecmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
)

// uploadFlags holds the flags of commands that upload a file.
type uploadFlags struct {
	ID            string `help:"ID of the batch, which is its idempotency key (default: derived from the budget and the rows)." placeholder:"ID"`
	cli.ListFlags `embed:""`
	batchFlags    `embed:""`
}

type codeImport struct {
	Budget          string `arg:"" help:"Budget that pays for redemptions. Leave it out if the file has a column budget."`
	File            string `arg:"" optional:"" help:"CSV or xlsx file, or - for standard input. It may be compressed with gzip or zip."`
	uploadFlags     `embed:""`
	stockFlag       `embed:""`
	cli.RecordFlags `embed:""`
	Missing         string   `help:"With keep, an update may lack imported codes although it has a column of uses. They stay valid." enum:",keep" default:"" placeholder:"MEANING"`
	PayloadColumn   []string `help:"Put this column into each code's JSON payload; repeatable." placeholder:"NAME" sep:"none"`
	Translate       bool     `help:"Convert Shopify's and WooCommerce's percentages and amounts off an order, free shipping and minimums into payloads that carts can price."`
	NoCombining     bool     `help:"Translate codes that have combined with other discounts, although the campaign's discount does not combine."`
	AllShipping     bool     `help:"Translate free shipping, although it then applies to every country and rate."`
}

func (codeImport) Help() string {
	return `The file has a column "code". Further fields: customer, budget, kind, state, active, disabled,
expired, used, redeemed, max_uses, per_customer, starts, ends, percent, amount_off,
free_shipping, minimum, cap and payload. Flags supply the terms that a row lacks. Claims hand
out a code only with --claims, or if its state is in_stock. A list of only codes and customers
becomes a batch; other files do with --id.

If any row is invalid or any code exists, nothing is imported. Repeating the command resumes an
interrupted upload, and has no effect after a complete one.

Examples:
  coffer code import SPRING codes.csv --ends 2099-06-01T00:00:00Z
  coffer code import SPRING discounts.csv --translate --time-zone Europe/Berlin --dry-run`
}

func (l *codeImport) Run(c *cli.Context) error {
	heap.SaveMemory()
	if l.File == "" {
		l.Budget, l.File = "", l.Budget
	}
	opt, err := l.Options(importer.Codes, cli.NumberFlags{})
	if err != nil {
		return err
	}
	if opt.Terms, err = l.batchTerms(c, l.Budget, l.stockFlag); err != nil {
		return err
	}
	opt.Budget, opt.Batch = l.Budget, l.ID
	opt.Payload, opt.Translate = l.PayloadColumn, l.Translate
	opt.NoCombining, opt.AllShipping = l.NoCombining, l.AllShipping
	opt.Claimable, opt.Missing = l.Claims, importer.Missing(l.Missing)
	opt.GetBudget = func(name string) (*cofferv1.Budget, error) {
		res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetBudgetResponse, error) {
			return s.GetBudget(ctx, name)
		})
		return res.GetBudget(), err
	}

	send := func(s *cli.Server, chunk uploadChunk) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.ImportCodes, &cofferv1.ImportCodesRequest{
			Budget: l.Budget, BatchId: chunk.batch, Count: chunk.count, Offset: chunk.offset, Rows: chunk.rows, Terms: opt.Terms,
			Claimable: l.Claims, DryRun: l.DryRun,
		})
		return res.GetBatch(), err
	}
	return l.WithFile(c, l.File, opt, func(file *importer.File) error {
		if file.Plain() && !l.Update {
			return l.upload(c, file, coupon.Import, l.Budget, send)
		}
		if file.AssumesSingleUse() && !l.Update {
			c.Notef("the file has no column max_uses, so each new code can be used once; --uses or --unlimited allows more\n")
		}
		return l.ImportRecords(c, file)
	})
}

type codeIssue struct {
	Budget      string `arg:"" help:"Budget that pays for redemptions."`
	File        string `arg:"" help:"CSV or xlsx file, or - for standard input. It may be compressed with gzip or zip."`
	uploadFlags `embed:""`
	Pattern     string `help:"Pattern with a # for each random character (default: ####-####-####)." placeholder:"PATTERN"`
}

func (codeIssue) Help() string {
	return `The file has a column "customer". Each customer gets a new code; the stock is not used. If
any row is invalid or repeated, nothing is issued. Repeating the command resumes an
interrupted upload, and has no effect after a complete one; to issue to the same list again,
give another --id.

Example:
  coffer code issue SPRING customers.csv --valid-for 14d --notice 2d --events`
}

func (l *codeIssue) Run(c *cli.Context) error {
	terms, err := l.batchTerms(c, l.Budget, stockFlag{})
	if err != nil {
		return err
	}

	send := func(s *cli.Server, chunk uploadChunk) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.IssueCodes, &cofferv1.IssueCodesRequest{
			Budget: l.Budget, BatchId: chunk.batch, Count: chunk.count, Offset: chunk.offset, Rows: chunk.rows, Terms: terms, Pattern: l.Pattern,
			DryRun: l.DryRun,
		})
		if chunk.offset == 0 && !l.DryRun {
			warnIfBatchUnpriced(c, s, res.GetBatch())
		}
		return res.GetBatch(), err
	}
	return l.WithFile(c, l.File, importer.Options{Kind: importer.Customers}, func(file *importer.File) error {
		return l.upload(c, file, coupon.Issue, l.Budget, send)
	})
}

// uploadChunk holds the rows that one call of an upload sends.
type uploadChunk struct {
	batch  string // ID of the batch
	count  int64  // number of rows in the whole upload
	offset int64  // number of rows sent before this chunk
	rows   []*cofferv1.CodeRow
}

type sendChunk func(*cli.Server, uploadChunk) (*cofferv1.CodeBatch, error)

// batchID returns the ID of a file's batch, and the batch if it exists. A derived ID does not depend on the order of
// the rows. The one that release 0.3.0 derived does, and is used if its batch exists.
func (f *uploadFlags) batchID(c *cli.Context, file *importer.File, scope string) (string, *cofferv1.CodeBatch, error) {
	ordered := sha256.New()
	_, _ = io.WriteString(ordered, scope)
	var unordered [sha256.Size]byte
	err := file.EachListed(c.Ctx, func(row coupon.Row) error {
		_, _ = fmt.Fprintf(ordered, "%q%q%d", row.Text, row.Customer, row.Line)
		sum := sha256.Sum256(fmt.Appendf(nil, "%s%q%q", scope, row.Text, row.Customer))
		subtle.XORBytes(unordered[:], unordered[:], sum[:]) // no row repeats, so none cancels another
		return nil
	})
	if err != nil {
		return "", nil, err
	}
	var id string
	for _, digest := range [][]byte{ordered.Sum(nil), unordered[:]} {
		id = cmp.Or(f.ID, fmt.Sprintf("file-%x", digest[:6]))
		res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeBatchResponse, error) {
			return s.GetCodeBatch(ctx, &cofferv1.GetCodeBatchRequest{BatchId: id})
		})
		if client.ReasonOf(err) != ledger.BatchNotFound {
			return id, res.GetBatch(), err
		}
	}
	return id, nil, nil
}

// upload validates a plain list, and sends it as a batch.
func (f *uploadFlags) upload(c *cli.Context, file *importer.File, kind coupon.BatchKind, budget string, send sendChunk) error {
	report, err := file.Check(c.Ctx, nil)
	if err != nil {
		return err
	}
	if report.ProblemCount > 0 {
		return c.ShowImport(report)
	}
	id, existing, err := f.batchID(c, file, fmt.Sprintf("%d %q", kind, budget))
	if err != nil {
		return err
	}

	chunk := uploadChunk{batch: id, count: int64(file.Rows)}
	if f.DryRun {
		_, err = cli.OnServer(c, func(_ context.Context, s *cli.Server) (*cofferv1.CodeBatch, error) { return send(s, chunk) })
	}
	switch {
	case err != nil:
		return err
	case f.DryRun && existing == nil && kind == coupon.Import:
		file.RequireNew()
		return f.ImportRecords(c, file)
	case f.DryRun:
		report.Unchanged = min(int(existing.GetUploaded()), report.Created)
		report.Created -= report.Unchanged
		return c.ShowImport(report)
	}
	c.NoteRows(report)
	return f.runBatch(c, func(s *cli.Server) (b *cofferv1.CodeBatch, err error) {
		bar := c.CountBar(int(chunk.count), "upload")
		defer bar.Finish() //nolint:errcheck // only clears the line
		err = file.EachListed(c.Ctx, func(row coupon.Row) error {
			chunk.rows = append(chunk.rows, &cofferv1.CodeRow{Code: row.Text, Customer: row.Customer, Line: row.Line})
			end := chunk.offset + int64(len(chunk.rows))
			if len(chunk.rows) < coupon.MaxUploadRows && end < chunk.count {
				return nil
			}
			sent, err := send(s, chunk)
			if err != nil {
				return cancelIfFatal(c, s, b, err)
			}
			b, chunk.offset, chunk.rows = sent, end, nil
			_ = bar.Set64(end)
			return nil
		})
		if err == nil && chunk.offset != chunk.count {
			err = errors.New("the file changed during the upload")
		}
		return b, err
	}, cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED)
}

// cancelIfFatal handles the error of an upload call and returns it. If the upload can never succeed, it first cancels
// batch b, which frees the codes that earlier calls uploaded.
func cancelIfFatal(c *cli.Context, s *cli.Server, b *cofferv1.CodeBatch, err error) error {
	fatal := []ledger.Code{ledger.CodeExists, ledger.DuplicateInBatch, ledger.PatternExhausted}
	if b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_UPLOADING || !slices.Contains(fatal, client.ReasonOf(err)) {
		return err
	}
	reason := ledger.Truncate(err.Error(), coupon.MaxReasonBytes)
	_, cancelErr := cli.Call(c, s, s.CancelCodeBatch, &cofferv1.CancelCodeBatchRequest{BatchId: b.GetBatchId(), Reason: reason})
	if cancelErr == nil {
		_, cancelErr = waitForBatch(c, s, b)
	}
	if cancelErr != nil {
		return fmt.Errorf("%w; also cancel the rows sent so far (coffer code batch cancel %s)", err, b.GetBatchId())
	}
	return err
}
