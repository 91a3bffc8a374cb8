//go:build long

package explorer

import "github.com/coffer-ledger/coffer/node/internal/explorer/model"

// The benefit keys.
const couponKey, cardKey, extraKey = 0, 1, 2

// entry is a benefit under its key.
type entry struct {
	key int
	model.Item
}

func lenient(n int8) entry { return entry{couponKey, model.Item{Source: model.Lenient, Amount: n}} }
func single(n int8) entry  { return entry{couponKey, model.Item{Source: model.Single, Amount: n}} }
func strict(n int8) entry  { return entry{couponKey, model.Item{Source: model.Strict, Amount: n}} }
func card(n int8) entry    { return entry{cardKey, model.Item{Source: model.Card, Amount: n}} }

var shipping = entry{extraKey, model.Item{Source: model.Shipping, Amount: 1}}

func extra(e entry) entry { e.key = extraKey; return e }
func upTo(e entry) entry  { e.UpTo = true; return e }

// hold is the next revision.
func hold(entries ...entry) model.Event {
	e := model.Event{Kind: model.Hold}
	for _, b := range entries {
		e.Cart.Items[b.key] = b.Item
	}
	return e
}

// again repeats the HoldOrder of a revision.
func again(revision int8) model.Event { return model.Event{Kind: model.Hold, Revision: revision} }

// skipping leaves out one revision number before a hold.
func skipping(e model.Event) model.Event         { e.Revision = -1; return e }
func net(e model.Event) model.Event              { e.Cart.Net = true; return e }
func total(n int8, e model.Event) model.Event    { e.Cart.Total = n; return e }
func address(n int8, e model.Event) model.Event  { e.Cart.Address = n; return e }
func customer(n int8, e model.Event) model.Event { e.Cart.Customer = n; return e }
func notSent(e model.Event) model.Event          { e.Waits = true; return e }

func commit(payment, revision int8) model.Event {
	return model.Event{Kind: model.Commit, Payment: payment, Revision: revision}
}

func paid(payment, revision int8) model.Event {
	return model.Event{Kind: model.CommitPaid, Payment: payment, Revision: revision}
}

// word is a fact.
func word(payment, revision int8, r model.Result) model.Event {
	return model.Event{Kind: model.Fact, Payment: payment, Revision: revision, Result: r}
}

func succeeded(payment, revision int8) model.Event { return word(payment, revision, model.Succeeded) }

func start(payment, revision int8) model.Event {
	return model.Event{Kind: model.Start, Payment: payment, Revision: revision}
}

func report(payment int8, r model.Result) model.Event {
	return model.Event{Kind: model.Report, Payment: payment, Result: r}
}

func refund(key int8) model.Event { return model.Event{Kind: model.Refund, Key: key} }

func chargeback(p int8) model.Event { return model.Event{Kind: model.Chargeback, Payment: p} }

func take(s model.Source, amount int8) model.Event {
	return model.Event{Kind: model.Take, Source: s, Amount: amount}
}

func giveBack(s model.Source) model.Event { return model.Event{Kind: model.Return, Source: s} }
func revoke(s model.Source) model.Event   { return model.Event{Kind: model.Revoke, Source: s} }
func check(s model.Source) model.Event    { return model.Event{Kind: model.Check, Source: s} }

var (
	release     = model.Event{Kind: model.Release}
	expire      = model.Event{Kind: model.Expire}
	outlive     = model.Event{Kind: model.Outlive}
	expireGrant = model.Event{Kind: model.ExpireGrant}
	repair      = model.Event{Kind: model.Repair}
)
