package main

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// tried is the flag of commands that can be previewed.
type tried struct {
	DryRun bool `help:"Show what the command would do now, and do nothing."`
}

// preview shows what a command would do. One that would be refused fails, as the command would.
func (c *cli) preview(ctx context.Context, s *server, command proto.Message) error {
	req, whole := command.(*cofferv1.PreviewRequest)
	if !whole {
		req = &cofferv1.PreviewRequest{}
	}
	if !whole && !hold(req, command) {
		of := &cofferv1.Command{}
		hold(of, command)
		hold(req, of)
	}
	res, err := s.Preview(ctx, req)
	if err != nil {
		return s.explain(err)
	}
	refused := res.GetResult().GetError().GetDetail()
	if c.JSON {
		err = c.PrintMessage(res)
		if err == nil && refused != nil {
			err = errFailed
		}
		return err
	}
	if refused != nil {
		return refusedItem{refused}
	}
	c.Printf("a dry run: nothing was done; the command would do this\n\n")
	if o := res.GetResult().GetOutcome(); o.GetBenefitKey() == ledger.JobBenefit {
		err = c.jobOutcome(ctx, s, o, nil)
	} else if o != nil {
		err = c.outcome(ctx, s, o)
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
		m, cur := b.GetBalances(), b.GetCurrency()
		t.Row(b.GetBudget(), []string{"now", "then"}[i], terminal.Enum(b.GetState(), "BUDGET_STATE_"), b.GetBuckets(), terminal.Major(m.GetFundedMinor(), cur),
			terminal.Major(m.GetAvailableMinor(), cur), terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur),
			terminal.Major(m.GetReversedMinor(), cur), cur)
	}
	t.Print()
	if then := res.GetAfter(); then.GetVersion() != res.GetBefore().GetVersion() {
		c.Printf("\n%s\n%s\n", policyText(then.GetPolicy(), then.GetCurrency()), termsText(then))
	}
	c.previewLimits(res.GetLimits())
	c.previewEvents(res.GetEvents())
	return nil
}

// previewLimits shows the limits that a command would change, if there are any.
func (c *cli) previewLimits(changes []*cofferv1.LimitChange) {
	if len(changes) == 0 {
		return
	}
	c.Printf("\n")
	t := c.Table([]string{"limit", "of", "left now", "left then", "maximum"}, "left now", "left then", "maximum")
	for _, l := range changes {
		now, cur := l.GetBefore(), l.GetBefore().GetCurrency()
		t.Row(now.GetLimit(), cmp.Or(attributesText(now.GetAttributes()), "everybody"),
			limitAmount(now.GetLeft(), cur), limitAmount(l.GetAfter().GetLeft(), cur), limitAmount(now.GetMax(), cur))
	}
	t.Print()
}

// previewEvents counts the events that a command would emit, and names their types. A command on a budget may have
// an event for each bucket, so they do not get a line each.
func (c *cli) previewEvents(events []*cofferv1.Event) {
	if len(events) == 0 {
		return
	}
	types := make([]string, len(events))
	for i, e := range events {
		types[i] = e.GetType()
	}
	c.Printf("\nit would emit %s: %s\n", terminal.Count(int64(len(events)), "event"), strings.Join(slices.Compact(types), ", "))
}

// hold puts a message into the field of another one that is of its type, if there is one.
func hold(in, part proto.Message) bool {
	m, p := in.ProtoReflect(), part.ProtoReflect()
	for i := range m.Descriptor().Fields().Len() {
		if f := m.Descriptor().Fields().Get(i); f.Message() == p.Descriptor() {
			m.Set(f, protoreflect.ValueOfMessage(p))
			return true
		}
	}
	return false
}
