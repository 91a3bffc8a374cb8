package paymentcmd

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Fact is the command "coffer fact".
type Fact struct {
	cli.ServerFlags `embed:""`

	Submit  factSubmit  `cmd:"" help:"Report an external event about an order or a job."`
	Get     factGet     `cmd:"" help:"Show a fact and its effects."`
	List    factList    `cmd:"" help:"List facts by state, such as pending or exception."`
	Retry   factRetry   `cmd:"" help:"Process a pending or failed fact now."`
	Resolve factResolve `cmd:"" help:"Close an exception that was resolved manually."`
}

// factArgs holds the arguments that identify a fact.
type factArgs struct {
	Source string `arg:"" help:"Name of the source system, such as shop."`
	Event  string `arg:"" help:"Event ID in the source system."`
}

type factSubmit struct {
	factArgs            `embed:""`
	Kind                string   `arg:"" help:"payment-succeeded, payment-declined, payment-failed, payment-reversed, order-completed, order-cancelled, refund-succeeded, refund-cancelled, job-succeeded or job-failed." enum:"payment-succeeded,payment-declined,payment-failed,payment-reversed,order-completed,order-cancelled,refund-succeeded,refund-cancelled,job-succeeded,job-failed"`
	Order               string   `arg:"" help:"Order or job ID."`
	Reference           string   `help:"Payment, refund or reversal ID; required for refunds and reversals." placeholder:"ID"`
	Revision            uint64   `help:"Revision of the order that the payment is for (default: the current one when the payment was first reported). A success requires it, --amount and --reference." placeholder:"N" range:"1 or more"`
	Attempt             uint32   `help:"Attempt number of the job." default:"1" range:"1 to 16"`
	Benefit             []string `help:"Only to repeat a stored fact that lists benefits; repeatable." sep:"none" placeholder:"BENEFIT=AMOUNT"`
	Amount              string   `help:"Amount of a successful payment, or what a refund or reversal gives back of one. Requires --currency." placeholder:"12.34"`
	Payment             string   `help:"Payment that a refund or a reversal gives back." placeholder:"ID"`
	Wallets             string   `help:"For a reversal, whether gift cards and store credit return: return or keep." enum:",return,keep" default:"" placeholder:"return|keep"`
	Currency            string   `help:"Currency of --amount, or of the charge." placeholder:"BRL"`
	cli.CorrelationFlag `embed:""`
}

func (factSubmit) Help() string {
	return `The source and event ID form the idempotency key: a duplicate returns the fact's current
state, and different content under the same key is rejected. A fact that cannot be applied
yet stays pending.

payment-succeeded commits the revision that the payment bought. payment-failed is final and
releases the holds. After payment-declined, they stay for another try.

order-cancelled releases an unpaid order, and waits for the return of a paid one.
order-completed releases the unpaid edit of a paid order.

A fact about reservations moves nothing, and opens a case. The source $payment is reserved,
as is $queue with an event ID of 32 hex digits plus -done or -dead.

Examples:
  coffer fact submit shop evt-1 payment-succeeded o-1001 --reference p-1 --revision 2 --amount 90.00 --currency BRL
  coffer fact submit shop evt-2 refund-succeeded o-1001 --reference r-1 --payment p-1 --amount 30.00 --currency BRL
  coffer fact submit shop evt-3 order-cancelled o-1002
  coffer fact submit renderer evt-4 job-failed j-1`
}

// amount returns --amount in minor units, or nil.
func (f *factSubmit) amount() (*int64, error) {
	if f.Amount == "" {
		return nil, nil
	}
	if f.Currency == "" {
		return nil, cli.Usagef("--amount requires --currency")
	}

	minor, err := terminal.ParseMajor("--amount", f.Amount, f.Currency)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return &minor, nil
}

func (f *factSubmit) Run(c *cli.Context) error {
	lines, err := parseLines(c, f.Benefit, f.Currency)
	if err != nil {
		return err
	}
	amount, err := f.amount()
	if err != nil {
		return err
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) ([]*cofferv1.SubmitFactsResult, error) {
		return s.SubmitFacts(ctx, &cofferv1.NewFact{
			Source: f.Source, EventId: f.Event, Kind: cofferv1.FactKind(cofferv1.FactKind_value["FACT_KIND_"+cli.EnumName(f.Kind)]), OrderId: f.Order,
			ReferenceId: f.Reference, Revision: f.Revision, Attempt: f.Attempt, Lines: lines, Currency: f.Currency, CorrelationId: f.Correlation,
			AmountMinor: amount, PaymentId: f.Payment,
			Wallets: cofferv1.ReversalWallets(cofferv1.ReversalWallets_value["REVERSAL_WALLETS_"+cli.EnumName(f.Wallets)]),
		})
	})
	if err != nil {
		return err
	}
	if d := res[0].GetError(); d != nil {
		return c.WithFlagHint(cli.ItemError{Detail: d}, d)
	}
	return printFact(c, res[0], res[0].GetFact(), res[0].GetReplayed())
}

func factState(s cofferv1.FactState) string { return terminal.Enum(s, "FACT_STATE_") }

// printFact prints a fact and its effects. resp is the response to print with --json.
func printFact(c *cli.Context, resp proto.Message, f *cofferv1.Fact, replayed bool) error {
	if c.JSON {
		return c.PrintMessage(resp)
	}
	if replayed {
		c.Printf("already submitted; showing the current fact\n\n")
	}
	printFacts(c, []*cofferv1.Fact{f})
	if f.GetResolution() != "" {
		c.Printf("\nresolved: %s\n", f.GetResolution())
	}
	if len(f.GetEffects()) == 0 {
		return nil
	}
	c.Printf("\n")
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		printEffects(c, f.GetEffects(), func(budget string) string { return s.CurrencyOf(ctx, budget) })
		return nil
	})
}

func printEffects(c *cli.Context, effects []*cofferv1.FactEffect, currencyOf func(budget string) string) {
	t := c.Table([]string{"operation", "benefit", "attempt", "budget", "state", "moved", "entry", "time", "done"}, "attempt", "moved")
	for _, e := range effects {
		o := e.GetOutcome()
		entry, doneBy := "", "by this fact"
		if o.GetReplayed() {
			doneBy = "before this fact"
		}
		if o.GetEntrySeq() > 0 {
			entry = display.EntryName(o.GetBucket(), o.GetEntrySeq())
		}
		t.Row(terminal.Enum(e.GetOperation(), "OPERATION_"), o.GetBenefitKey(), o.GetAttempt(), o.GetBudget(), display.StateName(o.GetState()),
			terminal.Money(o.GetAmountMinor(), currencyOf(o.GetBudget())), entry, terminal.Timestamp(o.GetTime()), doneBy)
	}
	t.Print()
}

func printFacts(c *cli.Context, facts []*cofferv1.Fact) {
	t := c.Table([]string{"source", "event", "kind", "order", "revision", "reference", "state", "code", "reason", "received", "next check", "deadline"}, "revision")
	for _, f := range facts {
		submitted := f.GetFact()
		deadline := ""
		if f.GetState() == cofferv1.FactState_FACT_STATE_PENDING {
			deadline = terminal.Timestamp(f.GetDeadlineTime())
		}
		reason := f.GetReason()
		if len(facts) > 1 {
			reason = cli.TruncateLine(reason)
		}
		t.Row(submitted.GetSource(), submitted.GetEventId(), terminal.Enum(submitted.GetKind(), "FACT_KIND_"), submitted.GetOrderId(),
			display.Revision(submitted.GetRevision()), submitted.GetReferenceId(), factState(f.GetState()), f.GetCode(), reason,
			terminal.Timestamp(f.GetReceiveTime()), terminal.Timestamp(f.GetDueTime()), deadline)
	}
	t.Print()
}

type factGet struct {
	cli.WatchFlag `embed:""`
	factArgs      `embed:""`
}

func (factGet) Help() string { return "Example:\n  coffer fact get shop evt-1" }

func (f *factGet) Run(c *cli.Context) error {
	got, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Fact, error) {
		return s.GetFact(ctx, f.Source, f.Event)
	})
	if err != nil {
		return err
	}
	return printFact(c, got, got, false)
}

type factList struct {
	State         string `help:"Facts in this state: pending, applied, exception, resolved, or all (default: exception)." enum:"pending,applied,exception,resolved,all" default:"exception" placeholder:"STATE"`
	cli.PageFlags `embed:""`
}

func (factList) Help() string {
	return "Examples:\n  coffer fact list\n  coffer fact list --state pending"
}

func (f *factList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListFactsResponse, error) {
		return s.ListFacts(ctx, &cofferv1.ListFactsRequest{
			State: cofferv1.FactState(cofferv1.FactState_value["FACT_STATE_"+cli.EnumName(f.State)]), PageSize: int32(f.Rows), PageToken: f.Page,
		})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetFacts()) == 0 {
			c.Printf("no facts in state %s\n", f.State)
			if f.State == "exception" {
				c.Hintf("pending facts: coffer fact list --state pending\n")
			}
		} else {
			printFacts(c, res.GetFacts())
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}

type factRetry struct {
	factArgs `embed:""`
}

func (factRetry) Help() string { return "Example:\n  coffer fact retry shop evt-2" }

func (f *factRetry) Run(c *cli.Context) error {
	got, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Fact, error) {
		return s.RetryFact(ctx, f.Source, f.Event)
	})
	if err != nil {
		return err
	}
	return printFact(c, got, got, false)
}

type factResolve struct {
	factArgs `embed:""`
	Reason   string `help:"How the exception was resolved; stored with the fact." required:"" placeholder:"TEXT"`
}

func (factResolve) Help() string {
	return `This command moves no money. Make any corrections first, with other commands or outside
Coffer. Resolving an overdue collection writes its amount off.

Example:
  coffer fact resolve shop evt-2 --reason 'refunded by bank transfer, ticket 88'`
}

func (f *factResolve) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ResolveFactResponse, error) {
		return f.resolve(ctx, s)
	})
	if err != nil {
		return err
	}
	return printFact(c, res, res.GetFact(), res.GetReplayed())
}

func (f *factResolve) resolve(ctx context.Context, s *cli.Server) (*cofferv1.ResolveFactResponse, error) {
	return s.ResolveFact(ctx, f.Source, f.Event, f.Reason)
}
