package display

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Preview prints what a command would do. It returns an error if the command would be rejected.
func Preview(ctx context.Context, c *cli.Context, s *cli.Server, command proto.Message) error {
	req, isPreview := command.(*cofferv1.PreviewRequest)
	if !isPreview {
		req = &cofferv1.PreviewRequest{}
	}
	// If PreviewRequest has no field of the command's type, wrap the command in a Command first.
	if !isPreview && !setFieldByType(req, command) {
		cmd := &cofferv1.Command{}
		setFieldByType(cmd, command)
		setFieldByType(req, cmd)
	}
	res, err := s.Preview(ctx, req)
	if err != nil {
		return s.ExplainError(err)
	}
	rejection := res.GetResult().GetError().GetDetail()
	if c.JSON {
		err = c.PrintMessage(res)
		if err == nil && rejection != nil {
			err = cli.ErrFailed
		}
		return err
	}
	if rejection != nil {
		// The advice is that of a real rejection.
		rejection.Next = strings.Replace(rejection.GetNext(), "a case was opened", "a case would be opened", 1)
		return cli.ItemError{Detail: rejection}
	}
	wait := ""
	if n := res.GetApprovalsRequired(); n > 0 && req.GetApprovalId() == "" {
		wait = "wait for " + terminal.Count(int64(n), "approval") + ", and then "
	}
	c.Printf("dry run: nothing was done; the command would %sdo this\n\n", wait)
	if order := cmp.Or(res.GetResult().GetOrder(), res.GetResult().GetRepairedOrder()); order != nil {
		err = Order(c, order)
		previewWallets(c, res.GetWallets())
		previewLimits(c, res.GetLimits())
		previewEvents(c, res.GetEvents())
		return err
	}
	if o := res.GetResult().GetOutcome(); o.GetBenefitKey() == ledger.ChargeBenefit {
		err = ChargeOutcome(ctx, c, s, o, nil)
	} else if o != nil {
		err = Outcome(ctx, c, s, o)
	}
	if res.GetAfter() == nil || err != nil {
		return err
	}
	if res.GetResult() != nil {
		c.Printf("\n")
	}
	t := c.Table([]string{"budget", "", "state", "buckets", "funded", "available", "reserved", "committed", "reversed", "currency"},
		"buckets", "funded", "available", "reserved", "committed", "reversed")
	for i, b := range []*cofferv1.Budget{res.GetBefore(), res.GetAfter()} {
		if b == nil { // the command creates the wallet
			continue
		}
		m, cur := b.GetBalances(), b.GetCurrency()
		t.Row(b.GetBudget(), []string{"before", "after"}[i], budgetState(b), b.GetBuckets(), terminal.Major(m.GetFundedMinor(), cur),
			terminal.Major(m.GetAvailableMinor(), cur), terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur),
			terminal.Major(m.GetReversedMinor(), cur), cur)
	}
	t.Print()
	if after := res.GetAfter(); after.GetVersion() != res.GetBefore().GetVersion() {
		c.Printf("\n%s\n%s\n", PolicyText(c, after.GetPolicy(), after.GetCurrency()), SettingsText(after))
	}
	previewWallets(c, res.GetWallets())
	previewLimits(c, res.GetLimits())
	previewEvents(c, res.GetEvents())
	return nil
}

// previewLimits prints the limits that a command would change, if any.
func previewLimits(c *cli.Context, changes []*cofferv1.LimitChange) {
	if len(changes) == 0 {
		return
	}
	c.Printf("\n")
	t := c.Table([]string{"limit", "subject", "left before", "left after", "maximum"}, "left before", "left after", "maximum")
	for _, l := range changes {
		before, cur := l.GetBefore(), l.GetBefore().GetCurrency()
		t.Row(before.GetLimit(), cmp.Or(AttributesText(before.GetAttributes()), "all"),
			LimitAmount(before.GetLeft(), cur), LimitAmount(l.GetAfter().GetLeft(), cur), LimitAmount(before.GetMax(), cur))
	}
	t.Print()
}

// previewEvents prints the number and types of events that a command would emit. It does not print each event,
// because a budget command may emit one per bucket.
func previewEvents(c *cli.Context, events []*cofferv1.Event) {
	if len(events) == 0 {
		return
	}
	types := make([]string, len(events))
	for i, e := range events {
		types[i] = e.GetType()
	}
	c.Printf("\nit would emit %s: %s\n", terminal.Count(int64(len(events)), "event"), strings.Join(slices.Compact(types), ", "))
}

// setFieldByType stores value in the first field of msg that has the same message type as value. It reports whether
// msg has such a field.
func setFieldByType(msg, value proto.Message) bool {
	m, p := msg.ProtoReflect(), value.ProtoReflect()
	for i := range m.Descriptor().Fields().Len() {
		if f := m.Descriptor().Fields().Get(i); f.Message() == p.Descriptor() {
			m.Set(f, protoreflect.ValueOfMessage(p))
			return true
		}
	}
	return false
}
