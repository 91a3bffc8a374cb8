package reviewcmd

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/paste"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Case is the command "coffer case".
type Case struct {
	List   caseList   `cmd:"" help:"List cases, most severe first."`
	Get    caseGet    `cmd:"" help:"Show a case, its order's timeline, how similar cases ended, and the suggested repair."`
	Repair caseRepair `cmd:"" help:"Run or preview the command that repairs a case."`
	Close  caseClose  `cmd:"" help:"Close a case that requires no action."`
	Export caseExport `cmd:"" help:"Export a case and its supporting ledgers to a directory."`
	Verify caseVerify `cmd:"" help:"Verify an exported case without a server."`
}

type caseList struct {
	cli.ServerFlags `embed:""`
	State           string        `help:"Only cases in this state: ${enum} (default: open)." enum:"open,closed,all" default:"open" placeholder:"STATE"`
	Kind            string        `help:"Only cases of this kind, such as HELD_TWICE." placeholder:"KIND"`
	Severity        string        `help:"Only cases of this severity: ${enum} (default: any)." enum:"notice,warning,critical,any" default:"any" placeholder:"SEVERITY"`
	Order           string        `help:"Only the cases of this order." placeholder:"ORDER"`
	Budget          string        `help:"Only the cases that name this budget. Those of facts name only an order; use --order." placeholder:"BUDGET"`
	Older           time.Duration `help:"Only cases opened at least this long ago." placeholder:"24h" range:"0s or more"`
	cli.PageFlags   `embed:""`
}

func (caseList) Help() string {
	return `A case stays open until its cause disappears or an operator resolves it.

Kinds of differences:

  PAID_NOT_COMMITTED     The customer has paid, but the order is not committed.
  COMMITTED_NOT_PAID     A benefit is spent, but the order is cancelled or unpaid.
  UNDERPAID              The benefits and payments are less than the total.
  OVERPAID               The benefits and payments are more than the total.
  ORDER_UNCLEAR          The order's verdict is REVIEW.
  REFUND_OWED            A return has no payout after facts.payout_deadline.
  COLLECTION_OVERDUE     Money was not collected by its date. Resolving the case writes it off.
  REFUND_UNUSABLE        A refund went to a blocked card or wallet, or to expired credits.
  RETURN_CLAIMED         The shop has reported a return that a person had entered. It counts once.
  RETURN_OVERLAP         A person's return and the shop's may be the same. Both count.
  SOLD_CARD_UNPAID       The price of a gift card has gone back to its buyer.
  LATE_COMMIT            A commit came after its hold had expired.
  HELD_TWICE             Two equal benefits share a quote, or the order file has only one.
  FOREIGN_RESERVATION    A reservation has money under an order's ID. Release or refund it.
  ORPHAN_HOLD            The order file has a cancelled or refunded order that has a hold.
  REFUND_NOT_REVERSED    The customer was refunded, but the benefit is spent.
  PAYMENT_DIFFERS        The order file has other amounts than Coffer.
  NOT_IN_STATEMENT       The channel's statements lack a committed payment.
  BALANCE_DRIFT          A balance differs from the sum of its entries.
  CHAIN_BREAK            Entries were altered.
  EVENT_GAP              Entries lack events. Run "coffer events restore".
  WALLET_HISTORY         A refund or late success is older than its wallet
                         remembers. Grant or take back any difference.
  CARD_SOLD_TWICE        Two regions have made the same sale of a gift card.
  FUNDED_TWICE           Two regions have added funds with the same key.
  REGION_OVERSPENT       A region spent funds that another had taken over.
  TERMS_DIFFER           A discount, schedule, code or limit differs by region.
  STORE_RESTORED         The store may have lost commands.
  UPGRADE_REVIEW         An older order has a problem that no verdict shows. Check it, and
                         close the case.

The list also has the cases of facts, registered payments, sagas, parked events and approval
requests. An order opens UNDERPAID, OVERPAID and ORDER_UNCLEAR itself, so "coffer reconcile"
does not count them. If a REVIEW order has no case, get the order again.

To accept an underpayment or overpayment, or to record that you paid a debt in cash, run the
"coffer fact resolve" command that the case shows. An accepted order has the verdict SHIP
until the difference changes.

--budget omits the case of a payment that could not spend its revision. The cases of payment
a/b and of refund b of payment a share a name.

Examples:
  coffer case list
  coffer case list --severity critical --older 24h
  coffer case list --order o-1001 --state all`
}

// AfterApply calls the AfterApply hooks of the embedded ServerFlags and WatchFlag. Go does not promote a method that
// two embedded structs define.
func (l *caseList) AfterApply(c *cli.Context) error {
	return errors.Join(l.ServerFlags.AfterApply(c), l.WatchFlag.AfterApply(c))
}

func (l *caseList) Run(c *cli.Context) error {
	var openedBefore *timestamppb.Timestamp
	if l.Older > 0 {
		openedBefore = timestamppb.New(c.LedgerNow().Add(-l.Older))
	}
	res, err := cli.OnServer(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.ListCasesResponse, error) {
		return srv.ListCases(ctx, &cofferv1.ListCasesRequest{
			OpenBefore: openedBefore,
			State:      cofferv1.CaseState(cofferv1.CaseState_value["CASE_STATE_"+cli.EnumName(l.State)]), Kind: cli.EnumName(l.Kind),
			Severity: cofferv1.CaseSeverity(cofferv1.CaseSeverity_value["CASE_SEVERITY_"+cli.EnumName(l.Severity)]),
			OrderId:  l.Order, Budget: l.Budget, PageSize: l.Rows, PageToken: l.Page,
		})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetCases()) == 0 {
			c.Printf("no cases\n")
			return
		}
		t := c.Table([]string{"case", "severity", "at stake", "currency", "opened", "closed", "reason"}, "at stake")
		for _, k := range res.GetCases() {
			detail := k.GetEvidence()
			if k.GetCloseTime() != nil {
				detail = k.GetResolution()
			}
			t.Row(k.GetCaseId(), terminal.Enum(k.GetSeverity(), "CASE_SEVERITY_"), display.CaseAmount(k), k.GetCurrency(), terminal.Timestamp(k.GetOpenTime()), terminal.Timestamp(k.GetCloseTime()), cli.TruncateLine(detail))
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}

// caseArgs holds the server flags and the ID of a case.
type caseArgs struct {
	cli.ServerFlags `embed:""`
	Case            string `arg:"" help:"Case ID, KIND/SUBJECT, as shown by coffer case list."`
}

type caseGet struct {
	caseArgs      `embed:""`
	cli.WatchFlag `embed:""`
}

func (caseGet) Help() string { return "Example:\n  coffer case get HELD_TWICE/o-1001/coupon:SPRING" }

// AfterApply calls the AfterApply hooks of the embedded ServerFlags and WatchFlag. Go does not promote a method that
// two embedded structs define.
func (s *caseGet) AfterApply(c *cli.Context) error {
	return errors.Join(s.ServerFlags.AfterApply(c), s.WatchFlag.AfterApply(c))
}

func (s *caseGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.GetCaseResponse, error) {
		return srv.GetCase(ctx, s.Case)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		display.ShowCase(c, preferringRepair(res))
		if res.GetRepairText() != "" {
			c.Hintf("to repair it: %s (coffer case repair %s%s --dry-run)\n", res.GetRepairText(), paste.ShellQuote(s.Case), requiredFlags(res.GetRepair()))
		}
		if id := res.GetApprovalId(); id != "" {
			c.Hintf("approval was requested: coffer approval get %s\n", id)
		}
		if lacksOrder(res) {
			c.Hintf("to repair it: %s\n", enterOrder)
		}
		if k := res.GetCase(); k.GetCloseTime() == nil && k.GetSettleCommand() == "" {
			c.Hintf("if no action is required: coffer case close %s --seen %s --reason …\n", paste.ShellQuote(s.Case), k.GetDigest())
		}
		if isOpenDifference(res.GetCase()) {
			c.Printf("\"coffer fact resolve\" moves no money: it accepts the difference, and the order may then be shipped\n")
		}
		if len(res.GetReservations()) > 0 {
			c.Printf("\n")
			display.ReservationTable(c, res.GetReservations())
		}
		if len(res.GetPayments()) > 0 {
			c.Printf("\n")
			display.PaymentTable(c, res.GetPayments())
		}
		if len(res.GetTimeline()) > 0 {
			c.Printf("\n")
			display.PrintTimeline(c, res.GetTimeline())
		}
		if len(res.GetSimilar()) > 0 {
			c.Printf("\nhow the latest cases of this kind ended:\n")
			for _, e := range res.GetSimilar() {
				c.Printf("  %3d  %s\n", e.GetCount(), cli.TruncateLine(e.GetResolution()))
			}
		}
	})
}

// isOpenDifference reports whether k keeps an underpaid or overpaid order from being shipped.
func isOpenDifference(k *cofferv1.Case) bool {
	isDifference := k.GetKind() == "UNDERPAID" || k.GetKind() == "OVERPAID"
	return isDifference && k.GetCloseTime() == nil
}

// preferringRepair returns the case with its repair, if it has one, as the command that settles it. Resolving a fact would
// close the case and leave the money where it is.
func preferringRepair(res *cofferv1.GetCaseResponse) *cofferv1.Case {
	k := proto.CloneOf(res.GetCase())
	if res.GetRepair() != nil && k.GetSettleCommand() != "" {
		k.SettleCommand = "coffer case repair"
	}
	return k
}

type caseClose struct {
	caseArgs `embed:""`
	Seen     string `help:"Digest of the case that you reviewed (see: coffer case get). Required for a tampered ledger." placeholder:"DIGEST"`
	Reason   string `help:"Why no action is required; stored with the case." required:"" placeholder:"TEXT"`
}

func (caseClose) Help() string {
	return `The same discrepancy does not reopen the case, but a different amount does. With --seen, the
case stays open if it has changed since you reviewed it.

Example:
  coffer case close HELD_TWICE/o-1001/coupon:SPRING --reason 'both vouchers are intentional'`
}

func (s *caseClose) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, srv *cli.Server) (*cofferv1.CloseCaseResponse, error) {
		return srv.CloseCase(ctx, s.Case, s.Seen, s.Reason)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { display.ShowCase(c, res.GetCase()) })
}
