package model

import "slices"

// Kind is the kind of an event.
type Kind string

// Events on a wallet.
const (
	Grant    Kind = "grant"
	SetPlan  Kind = "set plan"
	EndPlan  Kind = "end plan"
	Defund   Kind = "defund"
	Forfeit  Kind = "forfeit"
	Schedule Kind = "schedule"
	// BillOverage starts an overage grant now.
	BillOverage Kind = "bill overage"
	// Cancel voids the latest scheduled grant before its start, or undoes that void.
	Cancel     Kind = "cancel"
	Merge      Kind = "merge"
	Transfer   Kind = "transfer"
	ExtendCard Kind = "extend card"
	Spend      Kind = "charge"
	// Deliver charges for work that is done.
	Deliver Kind = "charge delivered"
	// TotalUnheld is a total that opens its charge.
	TotalUnheld Kind = "total without a hold"
	Hold        Kind = "hold"
	Pay         Kind = "pay order"
	Reserve     Kind = "hold order"
)

// Events on a lot.
const (
	Void         Kind = "void"
	VoidUnspent  Kind = "void unspent"
	VoidPart     Kind = "void part"
	VoidIntoDebt Kind = "void part into debt"
	UndoVoid     Kind = "undo void"
	UndoPart     Kind = "undo partial void"
	Extend       Kind = "extend"
	VoidToTotal  Kind = "void to a total"
	// Renew is a grant that replaces the lot's.
	Renew Kind = "renew"
)

// Events on a charge.
const (
	Settle  Kind = "settle"
	Total   Kind = "total"
	Release Kind = "release"
	Expire  Kind = "expire"
	Fail    Kind = "fail"
	Reclaim Kind = "reclaim"
	Refund  Kind = "refund"
	Undo    Kind = "undo"
)

// PassDay is the passing of time.
const PassDay Kind = "next day"

// Opens reports whether the event starts a charge.
func (k Kind) Opens() bool {
	return k == Spend || k == Deliver || k == TotalUnheld || k == Hold || k == Pay || k == Reserve
}

// Event is a command, or the passing of time.
type Event struct {
	Kind Kind
	// Wallet, Charge and Return are indexes, and Lot is a number.
	Wallet, Lot, Charge, Return int
	// Rollover is also what a renewal may carry over.
	Amount, Rollover int
	// Forgive is for a void that reaches spent credits, and Overage for a scheduled grant.
	Forgive, Overage bool
	// Price, unless 0, is what the amount of a grant or a plan sells for.
	Price int
	// Usage is what a charge or a settlement states.
	Usage Usage
	// Stage is that of a total.
	Stage Stage
	// A running plan can change at once, with a slightly later anchor, and in another time zone.
	Immediate, Late, Abroad bool
	// Terms are those of a grant, a plan or an extension. Restricted also marks a charge that such credits may pay for.
	Terms
}

// rules change a state by an event, and report whether it is accepted.
var rules = map[Kind]func(*State, Event) bool{
	Grant: (*State).grant, SetPlan: (*State).setPlan, EndPlan: (*State).endPlan, PassDay: (*State).passDay,
	Defund: (*State).defund, Merge: (*State).merge, ExtendCard: (*State).extendCard, Extend: (*State).extend,
	Void: (*State).void, VoidUnspent: (*State).void, VoidPart: (*State).voidPart, Transfer: (*State).transfer,
	VoidIntoDebt: (*State).voidIntoDebt, UndoVoid: (*State).undoVoid, UndoPart: (*State).undoPart,
	Forfeit: (*State).defund, Schedule: (*State).schedule, Cancel: (*State).cancel,
	Renew: (*State).replace, BillOverage: (*State).billOverage, VoidToTotal: (*State).voidToTotal,
	Spend: (*State).open, Hold: (*State).open, Pay: (*State).open, Reserve: (*State).open, Deliver: (*State).deliver,
	Release: (*State).returnAll, Expire: (*State).returnAll, Fail: (*State).returnAll,
	Settle: (*State).settle, Reclaim: (*State).reclaim, Refund: (*State).refund, Undo: (*State).undoRefund,
	Total: (*State).total, TotalUnheld: (*State).totalUnheld,
}

// Apply returns the state after one of the events that Targets returns, and whether the event is accepted. It does not
// modify s.
func (s *State) Apply(e Event) (*State, bool) {
	next := s.clone()
	next.age = len(s.Lots)
	if !rules[e.Kind](next, e) {
		return s.afterRefusal(e), false
	}

	next.repay()
	next.age = 0
	return next, true
}

// Targets returns a copy of e for each lot, charge or return to which it applies. The rules may still refuse it.
func (s *State) Targets(e Event) (events []Event) {
	add := func(applies bool) {
		if applies {
			events = append(events, e)
		}
	}

	w := &s.Wallets[e.Wallet]
	switch e.Kind {
	case Void, VoidUnspent, VoidPart, VoidIntoDebt, UndoVoid, UndoPart, Extend, VoidToTotal, Renew:
		for e.Lot = 1; e.Lot <= len(s.Lots); e.Lot++ {
			add(s.lot(e.Lot).Parent == 0 && !s.lot(e.Lot).Pardon && s.concerns(e))
		}
	case Settle, Total, Release, Expire, Fail, Reclaim, Refund:
		for e.Charge = range s.Charges {
			add(s.takes(&s.Charges[e.Charge], e))
		}
	case Undo:
		for e.Charge = range s.Charges {
			for e.Return = range s.Charges[e.Charge].Returns {
				add(s.Charges[e.Charge].Returns[e.Return].Refund != 0)
			}
		}
	case SetPlan: // a wallet has one plan in its life
		started := slices.ContainsFunc(s.Lots, func(l Lot) bool { return l.OfPlan && l.Granted == e.Wallet })
		add(!w.Merged && (w.Plan.Running || !started && !e.Late))
	case Cancel:
		add(!w.Merged && len(w.Scheduled) > 0)
	case EndPlan:
		add(w.Plan.Running)
	default:
		add(e.Kind == PassDay || !w.Merged)
	}
	return events
}

// concerns reports whether an event is worth trying on its grant.
func (s *State) concerns(e Event) bool {
	reduced := func(n int) bool { return s.lot(n).Part.Amount > 0 }
	switch e.Kind {
	case VoidPart, Extend: // the name of a period also stands for what has rolled over into it
		return !s.lot(e.Lot).OfPlan
	case Renew: // after a merge, a renewal may miss a spent lot, which then keeps its own end
		return !s.lot(e.Lot).OfPlan && !s.Wallets[0].Merged && !s.Wallets[1].Merged
	case VoidToTotal:
		return e.Amount <= s.lot(e.Lot).Sale.Credits
	case UndoVoid:
		return s.lot(e.Lot).Voided || s.lot(e.Lot).UndoneAt > 0
	case UndoPart:
		return slices.ContainsFunc(s.family(e.Lot), reduced)
	default:
		return true
	}
}

// takes reports whether a charge is in a phase for the event.
func (s *State) takes(c *Charge, e Event) bool {
	switch e.Kind {
	case Settle:
		return c.Phase == Held || c.Phase == Released
	case Total:
		wouldExtend := e.Stage == Running && c.Phase == Held && c.Day < s.Today // the model's holds end with their day
		return !c.Order && c.Phase != Failed && c.Phase != Unpaid && !wouldExtend
	case Release:
		return c.Phase == Held
	case Expire:
		return c.Phase == Held && c.Day < s.Today
	case Fail:
		return c.Phase == Charged && !c.Order && len(c.Units) > 0
	case Reclaim:
		return c.Phase == Released || c.Phase == Failed || c.Phase == Unpaid || c.Rest > 0
	default:
		return c.Phase != Held && len(c.Units) >= e.Amount
	}
}
