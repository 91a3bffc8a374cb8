package explorer

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
)

// Bounds on what a search creates by command.
const (
	maxLots    = 3
	maxCharges = 3
)

// scenario is a search over some of the events. In its events, Ends counts from the current day, and 0 means never.
type scenario struct {
	name          string
	policy        model.Policy
	setup, events []model.Event
	depth         int
}

func event(kind model.Kind, amount int) model.Event { return model.Event{Kind: kind, Amount: amount} }

func granting(amount int, terms model.Terms) model.Event {
	return model.Event{Kind: model.Grant, Amount: amount, Terms: terms}
}

func using(e model.Event, name string, tokens int) model.Event {
	e.Usage = model.Usage{Model: name, Tokens: tokens, Cost: 7 * tokens}
	return e
}

func total(stage model.Stage, amount int) model.Event {
	return model.Event{Kind: model.Total, Stage: stage, Amount: amount}
}

func inSecond(e model.Event) model.Event {
	e.Wallet = 1
	return e
}

var (
	plain      = granting(1, model.Terms{})
	trial      = granting(2, model.Terms{Ends: 1, Free: true})
	pack       = granting(1, model.Terms{Ends: 2})
	lastResort = granting(1, model.Terms{Ends: 1, Priority: 1})
	restricted = granting(1, model.Terms{Restricted: true})
	freePlan   = model.Event{Kind: model.SetPlan, Amount: 2, Rollover: 1, Terms: model.Terms{Free: true}}
	paidPlan   = model.Event{Kind: model.SetPlan, Amount: 1, Rollover: 2}
	latePlan   = model.Event{Kind: model.SetPlan, Amount: 2, Rollover: 2, Late: true}
	planAbroad = model.Event{Kind: model.SetPlan, Amount: 2, Rollover: 1, Abroad: true}
	upgrade    = model.Event{Kind: model.SetPlan, Amount: 3, Rollover: 1, Immediate: true}
	extend     = model.Event{Kind: model.Extend, Terms: model.Terms{Ends: 3}}
	extendCard = model.Event{Kind: model.ExtendCard, Terms: model.Terms{Ends: 2}}
	special    = model.Event{Kind: model.Spend, Amount: 2, Terms: model.Terms{Restricted: true}}

	charge1, charge2   = event(model.Spend, 1), event(model.Spend, 2)
	hold1, hold2       = event(model.Hold, 1), event(model.Hold, 2)
	settle1, settle2   = event(model.Settle, 1), event(model.Settle, 2)
	pay2, reserve2     = event(model.Pay, 2), event(model.Reserve, 2)
	refund1, undo      = event(model.Refund, 1), event(model.Undo, 0)
	fail, reclaim      = event(model.Fail, 0), event(model.Reclaim, 0)
	release, expire    = event(model.Release, 0), event(model.Expire, 0)
	void, voidPart     = event(model.Void, 0), event(model.VoidPart, 1)
	voidUnspent        = event(model.VoidUnspent, 0)
	voidIntoDebt       = event(model.VoidIntoDebt, 1)
	undoVoid, undoPart = event(model.UndoVoid, 0), event(model.UndoPart, 1)
	transfer           = event(model.Transfer, 1)
	defund, merge      = event(model.Defund, 1), event(model.Merge, 0)
	endPlan, nextDay   = event(model.EndPlan, 0), event(model.PassDay, 0)

	forgive      = model.Event{Kind: model.Void, Forgive: true}
	forgivePart  = model.Event{Kind: model.VoidIntoDebt, Amount: 1, Forgive: true}
	forgiveTotal = model.Event{Kind: model.VoidToTotal, Amount: 1, Forgive: true}
	voidTotal    = event(model.VoidToTotal, 2)
	renew        = model.Event{Kind: model.Renew, Amount: 2, Rollover: 1, Terms: model.Terms{Ends: 3}}
	renewForGood = model.Event{Kind: model.Renew, Amount: 1, Rollover: 3}
	overage      = model.Event{Kind: model.BillOverage, Amount: 2, Price: 7}

	// billing holds the events of a subscription, its refunds and its overage.
	billing = events{
		forgive, forgivePart, forgiveTotal, voidTotal, renew, renewForGood, overage,
		{Kind: model.Renew, Amount: 1, Rollover: 4, Terms: model.Terms{Ends: 2, Free: true}},
		granting(3, model.Terms{Ends: 2, Restricted: true}), granting(4, model.Terms{Ends: 3}),
	}

	// metering holds the events that state a usage, or charge for delivered work.
	metering = events{
		using(event(model.Deliver, 0), "free", 1), using(event(model.Deliver, 2), "large", 10), event(model.Deliver, 3),
		using(charge1, "small", 100), using(settle1, "small", 1000), using(event(model.Settle, 4), "large", 10_000),
	}

	// totalling holds the totals of a charge, at each stage.
	totalling = events{
		using(total(model.Running, 1), "small", 1), total(model.Running, 3),
		total(model.Ended, 0), using(total(model.Ended, 1), "small", 10), using(total(model.Ended, 4), "large", 100),
		total(model.Final, 0), using(total(model.Final, 2), "small", 1000), using(total(model.Final, 5), "large", 10_000),
	}
	unheld = using(model.Event{Kind: model.TotalUnheld, Stage: model.Ended, Amount: 3}, "large", 100_000)

	lenient = model.Policy{Overdraft: 3, DebtCap: 4}
	strict  = model.Policy{DebtCap: 1, SettleIntoDebt: true}
	graced  = model.Policy{Overdraft: 1, DebtCap: 2, Grace: 1}

	everything = events{
		plain, trial, pack, lastResort, restricted, freePlan, paidPlan, endPlan, extend, extendCard, void, voidPart, voidUnspent, defund, merge,
		charge1, special, hold2, pay2, reserve2, settle1, settle2, refund1, undo, fail, reclaim, release, expire, nextDay, transfer,
		latePlan, planAbroad, upgrade, voidIntoDebt, undoVoid, undoPart,
	}
)

type events = []model.Event

var scenarios = []scenario{
	{"order", lenient, nil, events{plain, trial, pack, lastResort, restricted, charge1, special, refund1, defund}, 4},
	{"debts", lenient, events{charge1, charge2}, events{plain, trial, pack, charge1, fail, reclaim, refund1, nextDay}, 4},
	{"undos", lenient, events{pack, pay2}, events{trial, plain, pay2, refund1, undo, nextDay}, 5},
	{"holds", strict, events{pack, plain}, events{trial, hold1, hold2, reserve2, settle1, settle2, release, expire, reclaim, nextDay}, 4},
	{"graces", graced, events{trial, pay2, nextDay}, events{charge1, fail, reclaim, refund1, undo, void, voidUnspent, extend, nextDay}, 4},
	{"voids", lenient, events{plain, pay2}, events{trial, charge1, fail, reclaim, refund1, undo, void, voidUnspent, voidPart, nextDay}, 4},
	{"undone voids", graced, events{trial, pay2, void}, events{plain, pack, refund1, undo, void, voidUnspent, undoVoid, nextDay}, 5},
	{"partial voids", lenient, events{trial, transfer, charge1}, events{pack, fail, reclaim, voidIntoDebt, undoPart, void, undoVoid, nextDay}, 4},
	{"plan changes", lenient, events{freePlan, charge1}, events{latePlan, planAbroad, upgrade, fail, void, undoVoid, nextDay}, 4},
	{"plans", lenient, events{freePlan, charge2}, events{paidPlan, endPlan, charge1, refund1, fail, reclaim, void, nextDay}, 4},
	{"merges", graced, events{trial, pay2}, events{inSecond(pack), inSecond(charge1), merge, refund1, undo, void, extend, nextDay}, 4},
	{"transfers", graced, events{trial, plain, transfer}, events{transfer, inSecond(transfer), inSecond(charge2), fail, void, merge, nextDay}, 4},
	{"cards", strict, events{trial}, events{plain, pay2, refund1, undo, extend, extendCard, voidPart, defund, nextDay}, 5},
	{"metering", strict, events{pack, hold1}, append(events{trial, release, fail, reclaim, refund1, nextDay}, metering...), 4},
	{"totals", strict, events{trial, plain, hold2}, append(events{pack, release, expire, reclaim, refund1, nextDay}, totalling...), 4},
	{"totals without a hold", graced, events{trial, unheld}, append(events{pack, reclaim, refund1, void, nextDay}, totalling[3:]...), 3},
	{"renewals", graced, events{trial, hold1}, events{renew, renewForGood, charge2, release, fail, void, voidPart, extend, nextDay}, 4},
	{"refunds", lenient, events{trial, charge2}, events{plain, forgive, forgiveTotal, voidTotal, undoVoid, undoPart, fail, reclaim}, 4},
	{"overage", lenient, events{charge2}, events{overage, hold1, release, fail, reclaim, void, forgive, pack}, 4},
	{"everything", graced, events{trial, pay2}, everything, 3},
}

// targets returns the events that one of a scenario stands for in the state s.
func targets(s *model.State, e model.Event) events {
	if e.Ends != 0 {
		e.Ends += s.Today
	}
	e.Ends = cmp.Or(e.Ends, model.Never)
	return s.Targets(e)
}

// enabled returns the scenario's events in the state s.
func (sc *scenario) enabled(s *model.State) (all events) {
	for _, e := range sc.events {
		grants := e.Kind == model.Grant || e.Kind == model.Renew || e.Kind == model.BillOverage
		full := grants && len(s.Lots) >= maxLots || e.Kind.Opens() && len(s.Charges) >= maxCharges
		if !full {
			all = append(all, targets(s, e)...)
		}
	}
	return all
}
