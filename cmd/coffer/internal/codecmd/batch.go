package codecmd

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// waitFlag holds the --no-wait flag of commands that start a batch, which the server processes in the background.
type waitFlag struct {
	NoWait bool `help:"Return once the server has accepted the batch, instead of waiting for it."`
}

// batchFlags holds the flags that apply to all codes of a batch.
type batchFlags struct {
	termFlags `embed:""`
	Events    bool `help:"Publish an event whenever one of the codes is claimed, is issued or expires."`
	waitFlag  `embed:""`
}

// stockFlag holds the flags of commands that add codes to a budget's stock, from which customers claim them.
type stockFlag struct {
	ClaimsPerCustomer int64 `help:"Maximum codes that one customer may claim from the budget." default:"1" range:"1 to 100"`
	Claims            bool  `help:"Let claims hand out these codes. Leave it out for codes that are printed or mailed." xor:"claims"`
	NoClaims          bool  `help:"Never hand these codes out to claims, for example because they are printed." xor:"claims"`
}

func (f *batchFlags) batchTerms(c *cli.Context, budget string, stock stockFlag) (*cofferv1.CodeTerms, error) {
	t, err := f.terms(c, budget)
	t.Events, t.ClaimsPerCustomer, t.NoClaims = f.Events, stock.ClaimsPerCustomer, stock.NoClaims
	return t, err
}

type codeGenerate struct {
	Budget     string `arg:"" help:"Budget that pays for redemptions."`
	Count      int64  `help:"Number of codes." required:"" placeholder:"N" range:"1 to 100000000"`
	Pattern    string `help:"Pattern with a # for each random character (default: ####-####-####)." placeholder:"PATTERN"`
	ID         string `help:"ID of the batch, which is its idempotency key (default: a random ID)." placeholder:"ID"`
	stockFlag  `embed:""`
	batchFlags `embed:""`
}

func (codeGenerate) Help() string {
	return `Each # is one of 31 characters that do not look alike. A pattern is rejected if the tenant's
codes would take up more than half of its combinations. The batch runs on the server, and
continues if this command or the server is interrupted. Checking a nearly full pattern reads all
of the tenant's codes.

Example:
  coffer code generate SPRING --count 1000000 --pattern 'SP-####-####' --id flyers`
}

func (l *codeGenerate) Run(c *cli.Context) error {
	terms, err := l.batchTerms(c, l.Budget, l.stockFlag)
	if err != nil {
		return err
	}

	return l.runBatch(c, func(s *cli.Server) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.GenerateCodes, &cofferv1.GenerateCodesRequest{
			Budget: l.Budget, BatchId: idOrRandom(c, "--id", l.ID), Count: l.Count, Pattern: l.Pattern, Terms: terms,
			Claimable: l.Claims,
		})
		warnIfBatchUnpriced(c, s, res.GetBatch())
		return res.GetBatch(), err
	}, cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED)
}

// runBatch starts or cancels a batch by calling start, and prints the batch. Unless --no-wait is set, it waits for the
// batch to end before printing, and fails if the final state is not wantState.
func (f waitFlag) runBatch(c *cli.Context, start func(*cli.Server) (*cofferv1.CodeBatch, error), wantState cofferv1.CodeBatchState) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	b, err := start(s)
	if err == nil && !f.NoWait {
		b, err = waitForBatch(c, s, b)
	}
	if err != nil {
		return err
	}
	if err := showBatch(c, b); err != nil || f.NoWait || b.GetState() == wantState {
		return err
	}
	return cli.ErrFailed
}

// waitForBatch shows a batch's progress until it stops.
func waitForBatch(c *cli.Context, s *cli.Server, b *cofferv1.CodeBatch) (*cofferv1.CodeBatch, error) {
	bar := c.CountBar(int(b.GetCount()), "codes")
	defer bar.Finish() //nolint:errcheck // only clears the line
	ended, err := s.WaitCodeBatch(c.Ctx, b.GetBatchId(), func(latest *cofferv1.CodeBatch) {
		done := latest.GetDone()
		if latest.GetState() == cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLING {
			done = latest.GetRevoked()
		}
		_ = bar.Set64(done)
	})
	if err != nil {
		return nil, fmt.Errorf("%w; the batch continues on the server (coffer code batch get %s)", s.ExplainError(err), b.GetBatchId())
	}
	return ended, nil
}

func showBatch(c *cli.Context, b *cofferv1.CodeBatch) error {
	return c.Show(&cofferv1.GetCodeBatchResponse{Batch: b}, func() { batchTable(c, b) })
}

func batchTable(c *cli.Context, batches ...*cofferv1.CodeBatch) {
	header := []string{"batch", "budget", "kind", "state", "codes", "redeemed", "uploaded", "revoked", "reason"}
	t := c.Table(header, header[4:8]...)
	for _, b := range batches {
		uploaded := 0
		if b.GetState() == cofferv1.CodeBatchState_CODE_BATCH_STATE_UPLOADING {
			uploaded = int(b.GetUploaded())
		}
		state, redeemed := terminal.Enum(b.GetState(), "CODE_BATCH_STATE_"), ""
		if b.GetPaused() {
			state += ", paused"
		} else if a := b.GetAvailability(); a > cofferv1.Availability_AVAILABILITY_ACTIVE {
			state += ", " + terminal.Enum(a, "AVAILABILITY_")
		}
		if b.GetKind() != cofferv1.CodeBatchKind_CODE_BATCH_KIND_ISSUE && !b.GetTerms().GetNoClaims() {
			state += ", claimable"
		}
		if n := b.GetRedeemed(); n > 0 {
			redeemed = fmt.Sprintf("%d (%.1f%%)", n, 100*float64(n)/float64(b.GetDone()))
		}
		t.Row(b.GetBatchId(), b.GetBudget(), terminal.Enum(b.GetKind(), "CODE_BATCH_KIND_"), state,
			fmt.Sprintf("%d of %d", b.GetDone(), b.GetCount()), redeemed, cli.BlankIfZero(uploaded), cli.BlankIfZero(int(b.GetRevoked())), cli.TruncateLine(b.GetReason()))
	}
	t.Print()
}

type codeBatch struct {
	List   batchList   `cmd:"" help:"List batches."`
	Get    batchGet    `cmd:"" help:"Show a batch's progress."`
	Update batchUpdate `cmd:"" help:"Exclude a batch's codes from claims, or offer them again."`
	Pause  batchPause  `cmd:"" help:"Refuse a batch's codes until it is resumed."`
	Resume batchResume `cmd:"" help:"Accept a paused batch's codes again."`
	Cancel batchCancel `cmd:"" help:"Stop a batch and revoke its unused codes."`
}

type batchList struct {
	Budget        string `help:"Only the batches of this budget." placeholder:"NAME"`
	cli.PageFlags `embed:""`
}

func (batchList) Help() string { return "Example:\n  coffer code batch list --budget SPRING" }

func (l *batchList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListCodeBatchesResponse, error) {
		return s.ListCodeBatches(ctx, &cofferv1.ListCodeBatchesRequest{Budget: l.Budget, PageSize: l.Rows, PageToken: l.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetBatches()) == 0 {
			c.Hintf("no matching batches\n")
		} else {
			batchTable(c, res.GetBatches()...)
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}

type batchGet struct {
	Batch         string `arg:"" help:"ID of the batch."`
	cli.WatchFlag `embed:""`
}

func (batchGet) Help() string { return "Example:\n  coffer code batch get flyers" }

func (l *batchGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeBatchResponse, error) {
		return s.GetCodeBatch(ctx, &cofferv1.GetCodeBatchRequest{BatchId: l.Batch})
	})
	if err != nil {
		return err
	}
	return showBatch(c, res.GetBatch())
}

type batchCancel struct {
	Batch    string `arg:"" help:"ID of the batch."`
	Reason   string `help:"Why the batch is cancelled." placeholder:"TEXT"`
	waitFlag `embed:""`
}

func (batchCancel) Help() string {
	return `A completed batch can be cancelled too. All its codes are revoked, including those that
customers or orders hold. An order keeps the amount that it holds or has spent.

Example:
  coffer code batch cancel flyers --reason misprint`
}

func (l *batchCancel) Run(c *cli.Context) error {
	return l.runBatch(c, func(s *cli.Server) (*cofferv1.CodeBatch, error) {
		res, err := cli.Call(c, s, s.CancelCodeBatch, &cofferv1.CancelCodeBatchRequest{BatchId: l.Batch, Reason: l.Reason})
		return res.GetBatch(), err
	}, cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLED)
}
