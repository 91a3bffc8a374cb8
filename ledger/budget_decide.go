package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// DecideBudget returns the effect of a normalized, valid budget command. It is a pure function.
func DecideBudget(v *BudgetView, c *Command) BudgetDecision {
	if c.Op == OpCreate {
		return create(v, c)
	}
	if rc := v.Receipt; rc != nil {
		return replayBudget(v, c, rc)
	}

	b := v.Budget
	if b == nil {
		return BudgetDecision{Rejection: BudgetMissing(c.Budget)}
	}

	switch c.Op {
	case OpFund, OpDefund:
		return changeFunds(v, c)
	case OpFreeze:
		return switchState(v, c, EntryFreeze, BudgetFrozen, BudgetOpen)
	case OpUnfreeze:
		return switchState(v, c, EntryUnfreeze, BudgetOpen, BudgetFrozen)
	case OpClose:
		return closeOrMerge(v, c)
	case OpReshard:
		return reshard(v, c)
	case OpMove:
		return moveBetween(v, c)
	case OpUpdate:
		return update(v, c)
	case OpThreshold:
		if b.State == BudgetClosed {
			return illegalBudgetState(b, c, "OPEN or FROZEN")
		}
		return appendMarker(v, c, EntryThreshold, b)
	case OpNote:
		return appendMarker(v, c, EntryNote, b)
	case OpCheckpoint:
		return appendMarker(v, c, EntryCheckpoint, b)
	case OpVoidGrant, OpUndoVoid, OpUpdateGrant, OpSetPlan, OpEndPlan:
		return decideOnGrants(v, c)
	case OpTransferCredits:
		return transferCredits(v, c)
	case OpBreakage:
		return expireCredits(v, c)
	default:
		return BudgetDecision{Rejection: Invalid("operation", c.Op.String(), "a command on a budget", "is not a budget command")}
	}
}

// closeOrMerge closes a budget. A command with terms names a wallet that takes over the credits.
func closeOrMerge(v *BudgetView, c *Command) BudgetDecision {
	if c.Terms != nil {
		return mergeWallet(v, c)
	}

	closed := switchState(v, c, EntryClose, BudgetClosed, BudgetOpen, BudgetFrozen)
	return closeWallet(v, c, closed)
}

// checkCurrency rejects a command whose currency differs from the budget's.
func (b *Budget) checkCurrency(c *Command) *Rejection {
	if c.Currency == b.Currency {
		return nil
	}
	return &Rejection{Code: CurrencyMismatch, Field: "currency", Value: c.Currency, Limit: b.Currency, Message: "is not the currency of " + b.label()}
}

func replayBudget(v *BudgetView, c *Command, rc *BudgetReceipt) BudgetDecision {
	c = c.asRecorded(rc.Request)
	priceIgnored := c.onlyAddsPrice(rc)
	if fields := diffFields(c.Op, rc.Request, c.Canonical()); fields != nil && !priceIgnored {
		return BudgetDecision{Rejection: &Rejection{
			Code: IdempotencyConflict, Field: "idempotency_key", Value: Excerpt(c.ID), Fields: fields,
			Message: fmt.Sprintf("was first used for %s of budget %s with different values for %s%s", rc.Op, rc.Budget,
				strings.Join(fields, ", "), describeValues(rc.Op, rc.Request, fields)),
		}}
	}
	if v.Budget == nil {
		return BudgetDecision{Rejection: &Rejection{Code: Corrupt, Message: fmt.Sprintf("budget %s has a receipt but no row", rc.Budget)}}
	}

	// The response shows the budget as the command left it, as far as the receipt has recorded that.
	original := *v.Budget
	original.State = rc.State
	if rc.Epoch.Number != 0 {
		original.Epoch = rc.Epoch
	}
	if !rc.LacksPolicy() {
		original.Policy, original.Limits, original.Version = rc.Policy, rc.Limits, rc.Version
	}

	res := Result{Budget: rc.Budget, Definition: &original, Totals: rc.Totals, Grants: rc.Grants, Outcome: rc.outcome(), Replayed: true}
	res.PriceIgnored, res.Effects = priceIgnored, rc.Effects
	if len(rc.Plans) > 0 {
		res.Wallet = &WalletState{Plans: rc.Plans}
	}
	return BudgetDecision{Result: res}
}

func create(v *BudgetView, c *Command) BudgetDecision {
	if v.Budget != nil {
		return replayCreate(v.Budget, c)
	}
	if r := checkActiveCurrency("currency", c.Currency); r != nil {
		return BudgetDecision{Rejection: r}
	}

	b := &Budget{
		ID: c.Budget, Kind: c.Kind, Currency: c.Currency, State: BudgetOpen, Policy: c.Policy, Limits: c.Limits,
		Epoch: firstEpoch(c.Buckets, true), Created: v.Now, Definition: c.Canonical(),
	}
	r := cmp.Or(checkSink(b, v.Sink), b.checkRegionChange(""), checkLimitList(c.Limits, v.Limits, c.Currency))
	if r != nil {
		return BudgetDecision{Rejection: r}
	}

	entry := BucketEntry{Bucket: BucketID{Budget: b.ID}, Entry: Entry{Seq: 1, Type: EntryCreate, Correlation: c.Correlation}}
	return BudgetDecision{Result: Result{Budget: b.ID, Definition: b}, Budget: b, Entries: []BucketEntry{entry}}
}

// replayCreate answers the creation of a budget that exists. The budget keeps its first request, and so is its own receipt.
func replayCreate(b *Budget, c *Command) BudgetDecision {
	c = c.asRecorded(b.Definition)
	if fields := diffFields(OpCreate, b.Definition, c.Canonical()); fields != nil {
		return BudgetDecision{Rejection: &Rejection{
			Code: IdempotencyConflict, Field: "budget", Value: b.ID.String(), Fields: fields,
			State: b.State.String(), Message: fmt.Sprintf("exists with different values for %s%s",
				strings.Join(fields, ", "), describeValues(OpCreate, b.Definition, fields)),
		}}
	}

	original := *b
	original.State = BudgetOpen
	original.Version = 0
	original.Policy, original.Limits = c.Policy, c.Limits
	original.Epoch = firstEpoch(c.Buckets, b.Epoch.ByOrder)
	return BudgetDecision{Result: Result{Budget: b.ID, Definition: &original, Replayed: true}}
}

// checkLimitList rejects limits that do not exist or that count another currency.
func checkLimitList(names []string, limits []*Limit, currency string) *Rejection {
	for i, l := range limits {
		if l == nil {
			return &Rejection{Code: LimitNotFound, Field: "limits", Value: Excerpt(names[i]), Message: "does not exist"}
		}
		if l.Currency != "" && l.Currency != currency {
			return &Rejection{
				Code: CurrencyMismatch, Field: "limits", Value: Excerpt(l.Name), Limit: currency, Message: "counts " + l.Currency,
			}
		}
	}
	return nil
}

// finish builds the result and the receipt, given the budget as the command leaves it. If that budget is the same
// pointer as v.Budget, the definition is unchanged. Otherwise it is stored as a new version.
func (d *BudgetDecision) finish(v *BudgetView, c *Command, updated *Budget, totals Balances) {
	previous := ""
	if updated != v.Budget {
		previous = updated.Changed
		updated.Changed = c.ID
		updated.Version++
		d.Budget = updated
	}

	d.Result = Result{Budget: updated.ID, Definition: updated, Totals: totals, Grants: v.Buckets[0].Grants, Wallet: v.Buckets[0].Wallet}
	d.Receipt = &BudgetReceipt{
		Op: c.Op, Budget: updated.ID, Request: c.Canonical(), At: v.Now,
		State: updated.State, Totals: totals, Epoch: updated.Epoch, Policy: updated.Policy, Limits: updated.Limits, Version: updated.Version, Previous: previous,
		Grants: d.Result.Grants, Plans: v.Buckets[0].Plans(),
	}
}

// switchState changes the budget's state. It rejects a change to the current state, so that an operator who freezes a
// frozen budget learns that someone else already did.
func switchState(v *BudgetView, c *Command, t EntryType, to BudgetState, from ...BudgetState) BudgetDecision {
	if !slices.Contains(from, v.Budget.State) {
		var names []string
		for _, s := range from {
			names = append(names, s.String())
		}
		return illegalBudgetState(v.Budget, c, strings.Join(names, " or "))
	}

	updated := *v.Budget
	updated.State = to
	updated.FrozenUnpaid = to == BudgetFrozen && isInternalKey(c.ID) && strings.HasPrefix(c.ID, keyUnpaidCard)
	return appendMarker(v, c, t, &updated)
}

// appendMarker writes an entry that moves no money to the first bucket. It passes the updated budget on to
// [BudgetDecision.finish].
func appendMarker(v *BudgetView, c *Command, t EntryType, updated *Budget) BudgetDecision {
	first := v.Buckets[0]
	d := BudgetDecision{Entries: []BucketEntry{{Bucket: first.ID, Entry: Entry{
		Seq: first.Seq + 1, Type: t, After: first.Balances, Cause: c.ID, Correlation: c.Correlation,
	}}}}
	d.finish(v, c, updated, totalOf(v.Buckets))
	return d
}

func illegalBudgetState(b *Budget, c *Command, requiredState string) BudgetDecision {
	return BudgetDecision{Rejection: &Rejection{
		Code: BudgetIllegalState, State: b.State.String(),
		Message: fmt.Sprintf("%s requires state %s; %s is %s", c.Op, requiredState, b.label(), b.State),
	}}
}
