package codecmd

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/table"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// uploadFlags holds the arguments and flags of commands that upload a file.
type uploadFlags struct {
	Budget     string            `arg:"" help:"Budget that pays for redemptions."`
	File       string            `arg:"" help:"CSV file with a header, or - for standard input. It may be compressed with gzip or zip."`
	ID         string            `help:"ID of the batch, which is its idempotency key (default: derived from the budget and the rows)." placeholder:"ID"`
	Column     map[string]string `help:"Heading of the column for code or customer, if it has another name; repeatable." placeholder:"code=NAME" mapsep:"none"`
	Encoding   string            `help:"Character set of a file that is neither UTF-8 nor UTF-16, such as windows-1252, gbk or shift_jis." placeholder:"NAME"`
	KeepIDs    bool              `help:"Accept values that look damaged by a spreadsheet, such as 1.23457E+17." name:"keep-ids"`
	batchFlags `embed:""`
}

type codeImport struct {
	uploadFlags `embed:""`
	stockFlag   `embed:""`
}

// Help returns the extended help text.
func (codeImport) Help() string {
	return `The file has a column "code", and optionally "customer". A code without a customer goes into
the budget's stock. If any row is invalid or any code exists, nothing is imported. Repeating
the command resumes an interrupted upload, and has no effect after a complete one.

Example:
  coffer code import SPRING codes.csv --ends 2099-06-01T00:00:00Z`
}

// Run executes "coffer code import".
func (l *codeImport) Run(c *cli.Context) error {
	return l.upload(c, coupon.Import, func(s *cli.Server, chunk uploadChunk) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.ImportCodes, &cofferv1.ImportCodesRequest{
			Budget: l.Budget, BatchId: chunk.batch, Count: chunk.count, Offset: chunk.offset, Rows: chunk.rows, Terms: l.batchTerms(l.ClaimsPerCustomer),
		})
		return res.GetBatch(), err
	})
}

type codeIssue struct {
	uploadFlags `embed:""`
	Pattern     string `help:"Pattern with a # for each random character (default: ####-####-####)." placeholder:"PATTERN"`
}

// Help returns the extended help text.
func (codeIssue) Help() string {
	return `The file has a column "customer". Each customer gets a new code; the stock is not used. If
any row is invalid or repeated, nothing is issued. Repeating the command resumes an
interrupted upload, and has no effect after a complete one; to issue to the same list again,
give another --id.

Example:
  coffer code issue SPRING customers.csv --valid-for 14d --notice 2d --events`
}

// Run executes "coffer code issue".
func (l *codeIssue) Run(c *cli.Context) error {
	return l.upload(c, coupon.Issue, func(s *cli.Server, chunk uploadChunk) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.IssueCodes, &cofferv1.IssueCodesRequest{
			Budget: l.Budget, BatchId: chunk.batch, Count: chunk.count, Offset: chunk.offset, Rows: chunk.rows, Terms: l.batchTerms(0), Pattern: l.Pattern,
		})
		return res.GetBatch(), err
	})
}

// uploadChunk holds the rows that one call of an upload sends.
type uploadChunk struct {
	batch  string // ID of the batch
	count  int64  // number of rows in the whole upload
	offset int64  // number of rows sent before this chunk
	rows   []*cofferv1.CodeRow
}

// upload reads the file twice: first to validate and count its rows, and then to send them.
func (f *uploadFlags) upload(c *cli.Context, kind coupon.BatchKind, send func(*cli.Server, uploadChunk) (*cofferv1.CodeBatch, error)) error {
	path, remove, err := table.Spool(f.File)
	if err != nil {
		return err
	}
	defer remove()
	seen, digest := coupon.RowSet{}, sha256.New()
	_, _ = fmt.Fprintf(digest, "%d %q", kind, f.Budget)
	err = f.read(path, kind, func(row coupon.Row) error {
		_, _ = fmt.Fprintf(digest, "%q%q%d", row.Text, row.Customer, row.Line)
		if rej := seen.Add(kind, row); rej != nil {
			return fmt.Errorf("%s: %w", f.File, rej)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(seen) == 0 {
		return fmt.Errorf("%s has no rows", f.File)
	}
	chunk := uploadChunk{batch: cmp.Or(f.ID, fmt.Sprintf("file-%x", digest.Sum(nil)[:6])), count: int64(len(seen))}
	return f.runBatch(c, func(s *cli.Server) (b *cofferv1.CodeBatch, err error) {
		bar := c.CountBar(int(chunk.count), "upload")
		defer bar.Finish() //nolint:errcheck // only clears the line
		err = f.read(path, kind, func(row coupon.Row) error {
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
			err = fmt.Errorf("%s changed during the upload", f.File)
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

// read calls visit for each row of the file at path.
func (f *uploadFlags) read(path string, kind coupon.BatchKind, visit func(coupon.Row) error) error {
	file, err := os.Open(path) //nolint:gosec // named by the user
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read only
	columns := []table.Column{
		{Key: "code", Names: []string{"code", "coupon code", "discount code", "promo code", "voucher code", "coupon", "voucher"}},
		{Key: "customer", Names: []string{"customer", "customer id", "user id"}, Optional: kind == coupon.Import},
	}
	if kind == coupon.Issue {
		columns = columns[1:]
	}
	for key, heading := range f.Column {
		i := slices.IndexFunc(columns, func(c table.Column) bool { return c.Key == key })
		if i < 0 {
			return cli.Usagef("--column names %.40q (allowed: customer, and code for an import)", key)
		}
		columns[i] = table.Column{Key: key, Names: []string{heading}}
	}
	rows, err := table.Format{Encoding: f.Encoding}.Open(file, table.Options{Columns: columns})
	for err == nil {
		var r *table.Row
		if r, err = rows.Next(); err != nil {
			break
		}
		if r.Err != nil {
			err = r.Annotate("", r.Err)
			break
		}
		row := coupon.Row{Text: r.Get("code"), Customer: r.Get("customer"), Line: uint32(r.Line)} //nolint:gosec // a batch has far fewer rows
		if err = cmp.Or(table.CheckID("code", row.Text, f.KeepIDs), table.CheckID("customer", row.Customer, f.KeepIDs)); err != nil {
			err = r.Annotate("", err)
		} else if err := visit(row); err != nil {
			return err
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("%s: %w", f.File, err)
}
