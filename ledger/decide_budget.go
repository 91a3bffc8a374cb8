package ledger

import (
	"fmt"
	"strings"
	"time"
)

// BudgetView is the state that DecideBudget reads.
type BudgetView struct {
	Now time.Time
	// Budget is the target budget, and Sink is the reversal sink that the command's policy names. Each is nil if
	// absent.
	Budget, Sink *Budget
	// Limits has one element per name in Command.Limits, nil if that limit does not exist.
	Limits []*Limit
	// Buckets holds the budget's buckets, with the unallocated bucket last if it exists. It is empty for Create. For
	// Move it holds only the source and destination, if they exist.
	Buckets []*Bucket
	// Receipt is the receipt stored under the command's idempotency key, or nil.
	Receipt *BudgetReceipt
	// Grant is the receipt stored under [Command.NamedGrant], or nil.
	Grant *BudgetReceipt
	// Payment is the reservation of [Command.PayingOrder], or nil.
	Payment *Reservation
	// Into is the wallet that [Command.Recipient] names, and IntoBucket its bucket. Both are nil if it is absent.
	Into       *Budget
	IntoBucket *Bucket
	// Wallets is set if the budget is a wallet and the store has format 5 or higher. The decision then uses lots.
	Wallets Wallets
	// Format is the highest store format that the decision may write.
	Format uint64
	// Format3 allows store format 3 whatever Format is.
	//
	// Deprecated: Set Format.
	Format3 bool
}

// BudgetReceipt records a budget command and its response, to make the command idempotent.
type BudgetReceipt struct {
	Op      Op
	Budget  BudgetID
	Request []byte
	// State, Totals, Epoch, Policy, Limits and Version are the original response. For a move, Totals covers only the
	// two buckets involved. Receipts written by earlier releases have no Policy, and have an Epoch only for RESHARD.
	State   BudgetState
	Totals  Balances
	At      time.Time
	Epoch   Epoch
	Policy  Policy
	Limits  []string
	Version uint64
	// Grants holds the wallet's grants after the command, or nil if it has none.
	Grants []Grant
	// Previous is the key of the previous command that changed the budget. It is empty if this command was the first
	// change or changed nothing.
	Previous string
	// Plans holds the wallet's plans after the command.
	Plans []Plan
	// Removed is the amount that a VOID_GRANT or a merge removed or, for a FUND, the parts that were taken back.
	// Voided is set on the receipt of a FUND once its grant is voided.
	Removed int64
	Voided  bool
	// Actor is the sender of the command; see [Entry.Actor].
	Actor string
}

// BucketEntry is an entry and the bucket it goes to.
type BucketEntry struct {
	Bucket BucketID
	Entry  Entry
}

// BudgetDecision is the effect of a budget command.
type BudgetDecision struct {
	Result    Result
	Rejection *Rejection
	// Budget, if not nil, replaces the stored definition.
	Budget *Budget
	// Entries are appended to their buckets' ledgers. For Create, the buckets are new.
	Entries []BucketEntry
	// Receipt is stored under the command's key. It is nil for Create, where the budget serves as the receipt.
	Receipt *BudgetReceipt
	// Grants, if not nil, replaces the wallet's grants.
	Grants []Grant
	// Lapsed replaces the wallet's lapsed credits if Grants is not nil.
	Lapsed []Grant
	// Wallet, if not nil, replaces the wallet's state. Grants is then set too.
	Wallet *WalletState
	// Grant, if not nil, replaces BudgetView.Grant.
	Grant *BudgetReceipt
	// Lots, if not nil, is applied instead of Entries, Grants, Lapsed and Wallet.
	Lots *WalletChanges

	// prolonged is the amount of the unspent and allocated credits whose expiry changes.
	prolonged int64
}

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
		if r := b.checkCurrency(c); r != nil {
			return BudgetDecision{Rejection: r}
		}
		if r := b.checkTransfer(c); r != nil {
			return BudgetDecision{Rejection: r}
		}
		if c.Op == OpFund {
			return fund(v, c)
		}
		return defund(v, c)
	case OpFreeze:
		return switchState(v, c, EntryFreeze, BudgetFrozen, BudgetOpen)
	case OpUnfreeze:
		return switchState(v, c, EntryUnfreeze, BudgetOpen, BudgetFrozen)
	case OpClose:
		if c.Terms != nil {
			return mergeWallet(v, c)
		}
		return closeWallet(v, c, switchState(v, c, EntryClose, BudgetClosed, BudgetOpen, BudgetFrozen))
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
	case OpVoidGrant, OpUpdateGrant, OpSetPlan, OpEndPlan:
		return decideOnGrants(v, c)
	case OpTransferCredits:
		return transferCredits(v, c)
	case OpBreakage:
		return v.credits().expire(v, c)
	default:
		return BudgetDecision{Rejection: Invalid("operation", c.Op.String(), "a command on a budget", "is not a budget command")}
	}
}

// checkCurrency rejects a command whose currency differs from the budget's.
func (b *Budget) checkCurrency(c *Command) *Rejection {
	if c.Currency == b.Currency {
		return nil
	}
	return &Rejection{Code: CurrencyMismatch, Field: "currency", Value: c.Currency, Limit: b.Currency, Message: "is not the currency of " + b.label()}
}

func replayBudget(v *BudgetView, c *Command, rc *BudgetReceipt) BudgetDecision {
	if fields := diffFields(c.Op, rc.Request, c.Canonical()); fields != nil {
		return BudgetDecision{Rejection: &Rejection{
			Code: IdempotencyConflict, Field: "idempotency_key", Value: Excerpt(c.ID), Fields: fields,
			Message: fmt.Sprintf("was first used for %s of budget %s with different values for %s%s", rc.Op, rc.Budget,
				strings.Join(fields, ", "), describeValues(rc.Op, rc.Request, fields)),
		}}
	}
	if v.Budget == nil {
		return BudgetDecision{Rejection: &Rejection{Code: Corrupt, Message: fmt.Sprintf("budget %s has a receipt but no row", rc.Budget)}}
	}
	original := *v.Budget
	original.State = rc.State
	if rc.Epoch.Number != 0 {
		original.Epoch = rc.Epoch
	}
	if rc.Policy.MaxLifetime != 0 { // skip receipts of earlier releases, which have no policy
		original.Policy, original.Limits, original.Version = rc.Policy, rc.Limits, rc.Version
	}
	res := Result{Budget: rc.Budget, Definition: &original, Totals: rc.Totals, Grants: rc.Grants, Outcome: Outcome{Amount: rc.Removed}, Replayed: true}
	if len(rc.Plans) > 0 {
		res.Wallet = &WalletState{Plans: rc.Plans}
	}
	return BudgetDecision{Result: res}
}

func create(v *BudgetView, c *Command) BudgetDecision {
	request := c.Canonical()
	if b := v.Budget; b != nil {
		if fields := diffFields(OpCreate, b.Definition, request); fields != nil {
			return BudgetDecision{Rejection: &Rejection{
				Code: IdempotencyConflict, Field: "budget", Value: b.ID.String(), Fields: fields,
				State: b.State.String(), Message: fmt.Sprintf("exists with different values for %s%s",
					strings.Join(fields, ", "), describeValues(OpCreate, b.Definition, fields)),
			}}
		}
		original := *b
		original.State, original.Policy, original.Limits, original.Version = BudgetOpen, c.Policy, c.Limits, 0
		original.Epoch = firstEpoch(c.Buckets, b.Epoch.ByOrder)
		return BudgetDecision{Result: Result{Budget: b.ID, Definition: &original, Replayed: true}}
	}
	if r := checkActiveCurrency("currency", c.Currency); r != nil {
		return BudgetDecision{Rejection: r}
	}
	b := &Budget{
		ID: c.Budget, Kind: c.Kind, Currency: c.Currency, State: BudgetOpen, Policy: c.Policy, Limits: c.Limits,
		Epoch: firstEpoch(c.Buckets, v.Format >= byOrderFormat), Created: v.Now, Definition: request,
	}
	r := checkSink(b, v.Sink)
	if r == nil {
		r = b.checkRegionChange("")
	}
	if r == nil {
		r = checkLimitList(c.Limits, v.Limits, c.Currency)
	}
	if r != nil {
		return BudgetDecision{Rejection: r}
	}
	entry := BucketEntry{Bucket: BucketID{Budget: b.ID}, Entry: Entry{Seq: 1, Type: EntryCreate, Correlation: c.Correlation}}
	return BudgetDecision{Result: Result{Budget: b.ID, Definition: b}, Budget: b, Entries: []BucketEntry{entry}}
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

// fund spreads the amount evenly over the buckets, giving the remainder to the first ones. A transfer from another
// region is accepted even by a closed budget, because the money has already left the sender.
func fund(v *BudgetView, c *Command) BudgetDecision {
	if _, isTransfer := TransferOf(c.ID); v.Budget.State == BudgetClosed && !isTransfer {
		return illegalBudgetState(v.Budget, c, "OPEN or FROZEN")
	}
	if c.hasGrantTerms() || v.Budget.Kind == KindWallet {
		return grant(v, c)
	}
	n := int64(v.Budget.Buckets())
	shares := make([]int64, len(v.Buckets))
	for i := range n {
		shares[i] = c.Amount / n
		if i < c.Amount%n {
			shares[i]++
		}
	}
	return applyShares(v, c, EntryFund, shares, 1)
}

func defund(v *BudgetView, c *Command) BudgetDecision {
	available := make([]int64, len(v.Buckets))
	total := int64(0)
	for i, b := range v.Buckets {
		available[i] = b.Available - b.ExpiredCredits(v.Now)
		total += available[i] // cannot overflow; see MaxSum
	}
	if c.Amount > total {
		return BudgetDecision{Rejection: &Rejection{
			Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(max(0, total)),
			Requested: c.Amount, Available: total, Message: "exceeds what " + v.Budget.label() + " has available",
		}}
	}
	if v.Budget.Kind == KindWallet {
		return v.credits().defund(v, c)
	}
	return applyShares(v, c, EntryDefund, Apportion(c.Amount, available), -1)
}

// applyShares writes an entry for each bucket that has a nonzero share. It adds the shares to the buckets if sign is 1,
// and subtracts them if sign is -1.
func applyShares(v *BudgetView, c *Command, t EntryType, shares []int64, sign int64) BudgetDecision {
	var d BudgetDecision
	var totals Balances
	for i, b := range v.Buckets {
		after := b.Balances
		if s := shares[i] * sign; s != 0 {
			var r *Rejection
			delta := Balances{Funded: s, Available: s}
			if after, r = apply(b, delta, v.Budget.Policy.Floor()); r != nil {
				if r.Code == AmountOverflow {
					r.Value = itoa(c.Amount) // report the requested amount, not the bucket's share
				}
				return BudgetDecision{Rejection: r}
			}
			d.Entries = append(d.Entries, BucketEntry{Bucket: b.ID, Entry: Entry{
				Seq: b.Seq + 1, Type: t, Delta: delta, After: after, Cause: c.ID, Correlation: c.Correlation,
			}})
		}
		var ok bool
		if totals, ok = totals.Add(after); !ok {
			return BudgetDecision{Rejection: &Rejection{
				Code: AmountOverflow, Field: "amount_minor", Value: itoa(c.Amount),
				Limit: "9223372036854775807 minor units in total", Message: "makes the total of " + v.Budget.label() + " overflow",
			}}
		}
	}
	d.finish(v, c, v.Budget, totals)
	return d
}

// finish builds the result and the receipt, given the budget as the command leaves it. If that budget is the same
// pointer as v.Budget, the definition is unchanged. Otherwise it is stored as a new version.
func (d *BudgetDecision) finish(v *BudgetView, c *Command, updated *Budget, totals Balances) {
	previous := ""
	if updated != v.Budget {
		previous, updated.Changed = updated.Changed, c.ID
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
	b := *v.Budget
	legal, allowedNames := false, ""
	for _, s := range from {
		legal = legal || b.State == s
		if allowedNames != "" {
			allowedNames += " or "
		}
		allowedNames += s.String()
	}
	if !legal {
		return illegalBudgetState(v.Budget, c, allowedNames)
	}
	b.State = to
	return appendMarker(v, c, t, &b)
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
