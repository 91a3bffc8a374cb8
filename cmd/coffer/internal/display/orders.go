package display

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// ChargeOutcome prints the outcome of a job command, or explains its error.
func ChargeOutcome(ctx context.Context, c *cli.Context, s *cli.Server, o *cofferv1.Outcome, err error) error {
	return showCharge(ctx, c, s, o, err, remarkOnCommand)
}

// TotalOutcome is like [ChargeOutcome] for a settlement with a stage.
func TotalOutcome(ctx context.Context, c *cli.Context, s *cli.Server, o *cofferv1.Outcome, err error) error {
	return showCharge(ctx, c, s, o, err, remarkOnTotal)
}

func remarkOnCommand(c *cli.Context, o *cofferv1.Outcome) {
	switch {
	case o.GetReplayed():
		c.Hintf("already done at %s; this is the original response, the charge may have changed since (coffer charge get %s)\n\n", terminal.Timestamp(o.GetTime()), o.GetOrderId())
	case o.GetLate():
		c.Printf("late: the hold had ended but was still settled\n\n")
	case o.GetEntrySeq() == 0 && o.GetState() == cofferv1.ReservationState_RESERVATION_STATE_COMMITTED:
		c.Printf("delivered: nothing had been refunded, so nothing moved\n\n")
	case o.GetState() == cofferv1.ReservationState_RESERVATION_STATE_CANCELLED:
		c.Printf("cancelled before it was charged: a later charge or hold for this attempt will be rejected\n\n")
	}
}

func remarkOnTotal(c *cli.Context, o *cofferv1.Outcome) {
	switch {
	case o.GetReplayed():
		c.Hintf("this total changes nothing; see the one that stands (coffer charge get %s)\n\n", o.GetOrderId())
	case o.GetHeldMinor() > 0:
		c.Printf("recorded: the hold lasts until %s\n\n", terminal.Timestamp(o.GetExpireTime()))
	}
}

func showCharge(
	ctx context.Context, c *cli.Context, s *cli.Server, o *cofferv1.Outcome, err error, remark func(*cli.Context, *cofferv1.Outcome),
) error {
	if err != nil {
		var e *client.Error
		if errors.As(err, &e) && e.Detail.GetSpent() != nil {
			walletCurrency(ctx, s, e.Detail.GetSpent().GetBudget()) // lets ExplainError show major units
		}
		return s.ExplainError(err)
	}
	warnOfRegion(c, o.GetRegion())
	if o.GetWarning() != "" {
		c.Notef("warning: %s\n", o.GetWarning())
	}

	return c.Show(o, func() {
		remark(c, o)

		cur, entry := "", ""
		if o.GetBudget() != "" {
			cur = walletCurrency(ctx, s, o.GetBudget())
		}
		if o.GetEntrySeq() > 0 {
			entry = EntryName(o.GetBucket(), o.GetEntrySeq())
		}
		printExpired(c, o, cur)
		if unpaid := o.GetUnpaidMinor(); unpaid > 0 {
			c.Printf("%s does not fit the wallet, and has a case; repeat the total once the wallet has credits, or repair the case\n\n", terminal.Money(unpaid, cur))
		}

		t := c.Table([]string{"job", "attempt", "wallet", "moved", "held", "charged", "refunded", "currency", "entry"},
			"attempt", "moved", "held", "charged", "refunded", "entry")
		amount := AmountFormatter(o.GetState(), cur)
		t.Row(o.GetOrderId(), o.GetAttempt(), o.GetBudget(), amount(o.GetAmountMinor()), amount(o.GetHeldMinor()),
			amount(o.GetCommittedMinor()), amount(o.GetReversedMinor()), cur, entry)
		t.Print()
	})
}

// walletCurrency returns a wallet's currency, or "" if the lookup fails. It caches the result in s.KnownCurrency.
func walletCurrency(ctx context.Context, s *cli.Server, wallet string) string {
	if s.KnownCurrency == "" {
		if w, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: wallet}); err == nil {
			s.KnownCurrency = w.GetWallet().GetCurrency()
		}
	}
	return s.KnownCurrency
}

// ChargeTable prints the held, charged and refunded amounts of jobs.
func ChargeTable(c *cli.Context, jobs []*cofferv1.Job) {
	t := c.Table([]string{"job", "attempt", "wallet", "state", "amount", "held", "charged", "refunded", "currency", "created"},
		"attempt", "amount", "held", "charged", "refunded")
	for _, a := range jobs {
		cur := a.GetCurrency()
		t.Row(a.GetJobId(), a.GetAttempt(), a.GetWallet(), chargeState(a), terminal.Major(a.GetAmountMinor(), cur), terminal.Major(a.GetHeldMinor(), cur),
			terminal.Major(a.GetChargedMinor(), cur), terminal.Major(a.GetRefundedMinor(), cur), cur, terminal.Timestamp(a.GetCreateTime()))
	}
	t.Print()
}

// chargeState returns a text such as "held (running 200)" or "delivered (final, 0.30 unpaid)".
func chargeState(a *cofferv1.Job) string {
	var notes []string
	if a.GetOverdue() {
		notes = append(notes, "overdue")
	}

	switch stage := terminal.Enum(a.GetStage(), "CHARGE_STAGE_"); {
	case a.GetStage() == cofferv1.ChargeStage_CHARGE_STAGE_UNSPECIFIED:
	case a.GetHeldMinor() > 0:
		notes = append(notes, stage+" "+terminal.Major(a.GetRunningMinor(), a.GetCurrency()))
	default:
		notes = append(notes, stage)
	}

	if unpaid := a.GetUnpaidMinor(); unpaid > 0 {
		notes = append(notes, terminal.Major(unpaid, a.GetCurrency())+" unpaid")
	}

	state := terminal.Enum(a.GetState(), "JOB_STATE_")
	if notes == nil {
		return state
	}
	return state + " (" + strings.Join(notes, ", ") + ")"
}

func printExpired(c *cli.Context, o *cofferv1.Outcome, currency string) {
	if expired := o.GetExpiredMinor(); expired > 0 {
		c.Printf("%s returned to grants that have ended, and cannot be spent\n\n", terminal.Money(expired, currency))
	}
}

// Outcome prints the outcome of an order command.
func Outcome(ctx context.Context, c *cli.Context, s *cli.Server, o *cofferv1.Outcome) error {
	warnOfRegion(c, o.GetRegion())

	return c.Show(o, func() {
		switch {
		case o.GetSkipped():
			c.Printf("skipped: nothing was reserved, the order continues without the benefit\n")
			return
		case o.GetReplayed():
			c.Hintf("already done at %s; this is the original response, the benefit may have changed since (coffer order get %s %s)\n\n",
				terminal.Timestamp(o.GetTime()), o.GetOrderId(), o.GetBenefitKey())
		case o.GetLate():
			c.Printf("late: the hold had expired but was still committed\n\n")
		}
		OutcomeTable(ctx, c, s, o)
	})
}

// OutcomeTable prints the state of a reservation after a command.
func OutcomeTable(ctx context.Context, c *cli.Context, s *cli.Server, o *cofferv1.Outcome) {
	t := c.Table([]string{"order", "benefit", "attempt", "budget", "state", "moved", "held", "committed", "reversed", "currency", "expires", "entry"},
		"attempt", "moved", "held", "committed", "reversed", "entry")
	cur, entry, expires := "", "", ""
	if o.GetBudget() != "" {
		cur = s.CurrencyOf(ctx, o.GetBudget())
		printExpired(c, o, cur)
	}
	if o.GetEntrySeq() > 0 {
		entry = EntryName(o.GetBucket(), o.GetEntrySeq())
	}
	if o.GetState() == cofferv1.ReservationState_RESERVATION_STATE_RESERVED {
		expires = terminal.Timestamp(o.GetExpireTime())
	}
	amount := AmountFormatter(o.GetState(), cur)
	t.Row(o.GetOrderId(), o.GetBenefitKey(), o.GetAttempt(), o.GetBudget(), StateName(o.GetState()),
		amount(o.GetAmountMinor()), amount(o.GetHeldMinor()), amount(o.GetCommittedMinor()), amount(o.GetReversedMinor()), cur, expires, entry)
	t.Print()
}

// neverHeld is the set of states in which an attempt has never held money.
var neverHeld = map[cofferv1.ReservationState]bool{
	cofferv1.ReservationState_RESERVATION_STATE_UNSPECIFIED: true, cofferv1.ReservationState_RESERVATION_STATE_NONE: true,
	cofferv1.ReservationState_RESERVATION_STATE_REJECTED: true, cofferv1.ReservationState_RESERVATION_STATE_CANCELLED: true,
	cofferv1.ReservationState_RESERVATION_STATE_VOID: true,
}

// AmountFormatter returns a function that formats an attempt's amounts, leaving zeros blank if it never held money.
func AmountFormatter(state cofferv1.ReservationState, currency string) func(int64) string {
	return func(v int64) string {
		if v == 0 && neverHeld[state] {
			return ""
		}
		return terminal.Major(v, currency)
	}
}

// StateName returns the short name of a reservation state, such as COMMITTED.
func StateName(s cofferv1.ReservationState) string { return terminal.Enum(s, "RESERVATION_STATE_") }

// allocationTable prints the paid and refunded amounts of a quoted benefit, by line and funder.
func allocationTable(c *cli.Context, r *cofferv1.Reservation) {
	a, cur := r.GetAllocation(), r.GetCurrency()
	name := "quote"
	if a.GetQuoteId() != "" {
		name += " " + a.GetQuoteId()
	}
	c.Printf("\n%s of %s, attempt %d\n\n", name, r.GetBenefitKey(), r.GetAttempt())
	t := c.Table([]string{"line", "quantity", "refunded units", "funder", "weight", "paid", "refunded"}, "quantity", "refunded units", "weight", "paid", "refunded")
	for _, l := range a.GetLines() {
		for i, f := range l.GetFunders() {
			line, quantity, refunded, weight := "", "", "", ""
			if i == 0 {
				line, quantity, refunded = l.GetLineId(), fmt.Sprint(l.GetQuantity()), fmt.Sprint(l.GetRefundedQuantity())
			}
			if f.GetFunderId() != "" {
				weight = fmt.Sprint(f.GetWeight())
			}
			t.Row(line, quantity, refunded, f.GetFunderId(), weight, terminal.Major(f.GetPaidMinor(), cur), terminal.Major(f.GetRefundedMinor(), cur))
		}
	}
	t.Print()
}

// ReservationTable prints reservations, followed by their allocations to order lines.
func ReservationTable(c *cli.Context, list []*cofferv1.Reservation) {
	t := c.Table([]string{"benefit", "attempt", "budget", "bucket", "state", "amount", "held", "committed", "reversed", "currency", "created", "expires", "operations"},
		"attempt", "bucket", "amount", "held", "committed", "reversed", "operations")
	for _, r := range list {
		cur, bucket, expires := r.GetCurrency(), "", ""
		if !neverHeld[r.GetState()] {
			bucket, expires = fmt.Sprint(r.GetBucket()), terminal.Timestamp(r.GetExpireTime())
			if r.GetOverdue() {
				expires += " (overdue)"
			}
		}
		amount := AmountFormatter(r.GetState(), cur)
		t.Row(r.GetBenefitKey(), r.GetAttempt(), r.GetBudget(), bucket, StateName(r.GetState()),
			amount(r.GetAmountMinor()), amount(r.GetHeldMinor()), amount(r.GetCommittedMinor()),
			amount(r.GetReversedMinor()), cur, terminal.Timestamp(r.GetCreateTime()), expires, len(r.GetReceipts()))
	}
	t.Print()
	for _, r := range list {
		if r.GetAllocation() != nil {
			allocationTable(c, r)
		}
	}
}

// PrintExplanation prints an order's reservations and timeline.
func PrintExplanation(c *cli.Context, res *cofferv1.ExplainOrderResponse) {
	c.Printf("order %s\n", res.OrderId)
	var attributes []string
	for name, value := range res.GetAttributes() {
		attributes = append(attributes, name+"="+value)
	}
	for _, r := range res.Reservations {
		for name, value := range r.GetAttributes() {
			attributes = append(attributes, name+"="+value)
		}
	}
	if slices.Sort(attributes); len(attributes) > 0 {
		c.Printf("attributes: %s\n", strings.Join(slices.Compact(attributes), ", "))
	}
	c.Printf("\n")
	if len(res.Reservations) > 0 {
		ReservationTable(c, res.Reservations)
		c.Printf("\n")
	}
	if len(res.History) > 0 {
		printHistory(c, res.History)
	}
	if len(res.Timeline) > 0 {
		PrintTimeline(c, res.Timeline)
	}
}

func printHistory(c *cli.Context, events []*cofferv1.OrderHistoryEvent) {
	t := c.Table([]string{"time", "history", "id", "actor", "reason"})
	for _, e := range events {
		t.Row(terminal.Timestamp(e.GetTime()), e.GetText(), e.GetRefundId(), e.GetActor(), e.GetReason())
	}
	t.Print()
	c.Printf("\n")
}

// PrintTimeline prints an order's timeline as a table.
func PrintTimeline(c *cli.Context, events []*cofferv1.TimelineEvent) {
	t := c.Table([]string{"time", "benefit", "attempt", "what happened", "entry", "actor"}, "attempt", "entry")
	for _, e := range events {
		entry := ""
		if e.Entry != nil {
			entry = e.Entry.GetBudget() + "#" + EntryName(e.Entry.GetBucket(), e.Entry.GetSeq())
		}
		t.Row(terminal.Timestamp(e.Time), e.BenefitKey, cli.BlankIfZero(int(e.Attempt)), e.Text, entry, e.GetEntry().GetActor())
	}
	t.Print()
}

// EntryName formats an entry's position in its budget as BUCKET/SEQ.
func EntryName(bucket uint32, seq uint64) string { return fmt.Sprintf("%d/%d", bucket, seq) }
