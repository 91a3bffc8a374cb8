package reviewcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// erasurePoll is the time between reads of a running erasure.
const erasurePoll = 500 * time.Millisecond

// Customer is the command "coffer customer".
type Customer struct {
	cli.ServerFlags `embed:""`

	Export  customerExport  `cmd:"" help:"Print everything that is stored about a customer, as JSON lines."`
	Erase   customerErase   `cmd:"" help:"Erase a customer's personal data. This cannot be undone."`
	Erasure customerErasure `cmd:"" help:"Show the progress of an erasure."`
}

type subjectFlags struct {
	Customer string `arg:"" help:"The customer, exactly as checkout sends it."`
	By       string `help:"The attribute with that value, such as email for a guest (default: customer)." placeholder:"NAME"`
}

type customerExport struct {
	subjectFlags `embed:""`
}

func (customerExport) Help() string {
	return `Prints one line for each order (also archived ones), code, wallet, counter, exception and
refusal of the customer, and for each text that mentions the customer. Read it before passing
it on: a text or a wallet can also concern somebody else. The search can take long, so
--timeout does not apply.

Examples:
  coffer customer export c-17
  coffer customer export ana@example.com --by email`
}

func (e *customerExport) Run(c *cli.Context) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	records, err := s.ExportCustomer(c.Ctx, &cofferv1.ExportCustomerRequest{Customer: e.Customer, Attribute: e.By})
	if err != nil {
		return s.ExplainError(err)
	}

	isFinding := func(r *cofferv1.ExportCustomerResponse) bool { return r.GetKind() != "not reached" }
	if !slices.ContainsFunc(records, isFinding) {
		for _, place := range records {
			c.Notef("not reached: %s\n", place.GetText())
		}
		return fmt.Errorf("%s has nothing about %q; check its spelling and case, and pass --by for another attribute than customer", c.TenantName(), e.Customer)
	}

	for _, record := range records {
		if err := c.PrintMessage(record); err != nil {
			return err
		}
	}
	return nil
}

type customerErase struct {
	subjectFlags `embed:""`

	ID             string `help:"Your reference for the request, such as a ticket number. It must not name the customer." required:"" placeholder:"ID"`
	IgnoreBalances bool   `help:"Do not wait for the customer's wallets to be empty. The money stays in them."`
	ThisRegion     bool   `help:"Erase only in this region. Required with a store per region; repeat the command in each."`
	NoWait         bool   `help:"Return once the erasure has started."`
}

func (customerErase) Help() string {
	return `Replaces the attributes of the customer's orders with erased=ID, except kind, home and those in
privacy.keep_attributes. The customer's ID, and each value that no other order has, also
leave counters, exceptions, refusals, claims and the archive. In texts, a value of fewer than
8 bytes is recognized only after its attribute's name. Sagas and tasks that mention one lose
their messages, so sending them again is a conflict. Carts and imported codes keep a hash of
their whole request, to recognize a retry.

Balances do not change, and refunds and retries of orders still work. The codes of the
customer's coupons and personal gift cards become unusable; "coffer card replace" gives such a
card a new one. If the customer returns, limits start from zero.

Open holds, money in the customer's wallets, and unfinished sagas, tasks and approvals delay
the erasure. It continues by itself, also after a restart; repeat the command to have it
check at once. Erase again after restoring or importing older data.

Examples:
  coffer customer erase c-17 --id ticket-4711
  coffer customer erase ana@example.com --by email --id ticket-4712 --no-wait`
}

func (e *customerErase) Run(c *cli.Context) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	task, err := cli.Call(c, s, s.EraseCustomer, &cofferv1.EraseCustomerRequest{
		ErasureId: e.ID, Customer: e.Customer, Attribute: e.By, IgnoreBalances: e.IgnoreBalances, ThisRegion: e.ThisRegion,
	})
	for !e.NoWait && task.GetState() == cofferv1.ErasureState_ERASURE_STATE_RUNNING && pause.For(c.Ctx, erasurePoll) {
		task, err = cli.Call(c, s, s.GetErasure, task.GetErasureId())
	}
	if err != nil {
		return err
	}
	return showErasure(c, task)
}

type customerErasure struct {
	ID string `arg:"" help:"The erasure."`
}

func (customerErasure) Help() string {
	return `Shows what an erasure waits for, or what it could not reach.

Examples:
  coffer customer erasure ticket-4711`
}

func (e *customerErasure) Run(c *cli.Context) error {
	task, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Erasure, error) {
		return s.GetErasure(ctx, e.ID)
	})
	if err != nil {
		return err
	}
	return showErasure(c, task)
}

func showErasure(c *cli.Context, task *cofferv1.Erasure) error {
	return c.Show(task, func() {
		if task.GetNobodyFound() {
			c.Printf("erasure %s found nobody, and erased nothing\n", task.GetErasureId())
			c.Printf("  check the spelling, and that --by names the attribute of a guest or a team's member; then use a new --id\n")
		} else {
			state := strings.TrimPrefix(task.GetState().String(), "ERASURE_STATE_")
			c.Printf("erasure %s is %s; records changed: %d\n", task.GetErasureId(), state, task.GetChangedRecords())
		}

		for _, reason := range task.GetWaitingFor() {
			c.Printf("  waiting: %s\n", reason)
		}
		if len(task.GetWaitingFor()) > 0 {
			c.Printf("  it continues by itself; an erasure with --ignore-balances and a new --id does not wait for a wallet\n")
		}
		for _, place := range task.GetNotReached() {
			c.Printf("  not reached: %s\n", place)
		}
	})
}
