package casefile

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// WalletHistory is the kind of case in which a wallet may have forgotten a void, an extension or an expiry that a
// refund or a late success depends on.
const WalletHistory Kind = 112

// OfWalletHistory returns the WalletHistory case that a decision on the view v calls for, or nil. after is the attempt
// that the decision stores.
func OfWalletHistory(v *ledger.View, after *ledger.Attempt) []Case {
	if v.Bucket == nil || v.Budget.Kind != ledger.KindWallet {
		return nil
	}
	before := v.Row.Attempt(after.Number)
	if before == nil || v.Bucket.Lots == nil || !v.Bucket.PrecedesLots(before) { // lots forget nothing
		return nil
	}
	var format string
	amount := taken(after) - taken(before)
	switch {
	case amount < 0 && forgotAmendment(v.Bucket, before):
		amount, format = -amount, "%s returned under the original terms of grants that may have been voided or extended"
	case amount > 0 && forgotLapse(v.Bucket, before):
		format = "%s was taken again from the current balance, though the credits first returned may have expired unspent"
	default:
		return nil
	}
	const advice = "; check the wallet's statement, and grant or take back any difference"
	k := v.Row.Key
	return []Case{{
		Tenant: k.Tenant, Kind: WalletHistory, Subject: SubjectOf(k, after.Number), Order: k.Order, Budget: v.Budget.ID,
		Amount: amount, Currency: v.Budget.Currency,
		Evidence: fmt.Sprintf(format+advice, money.Text(amount, v.Budget.Currency)),
	}}
}

func taken(a *ledger.Attempt) int64 { return a.Leg.Held + a.Leg.Committed - a.Leg.Reversed }

// forgotAmendment reports whether the wallet may have evicted the amendment of a grant that paid for a. Only the
// amendments of its current grants, at most ledger.MaxGrants, can be older than an evicted one.
func forgotAmendment(b *ledger.Bucket, a *ledger.Attempt) bool {
	if b.Wallet == nil || len(b.Wallet.Amendments) < ledger.MaxAmendments {
		return false
	}
	return !b.Wallet.Amendments[ledger.MaxGrants].At.Before(a.Created) &&
		anyGrant(a, func(g ledger.Grant) bool { return b.Amendment(g.Seq) == nil })
}

// forgotLapse reports whether the wallet may have evicted the lapse of credits that a has returned.
func forgotLapse(b *ledger.Bucket, a *ledger.Attempt) bool {
	if len(b.Lapsed) < ledger.MaxLapsed {
		return false
	}
	oldest := slices.IndexFunc(b.Lapsed, func(l ledger.Grant) bool { return !l.Expires.IsZero() })
	return anyGrant(a, func(g ledger.Grant) bool {
		same := func(o ledger.Grant) bool { return o.Seq == g.Seq }
		known := slices.ContainsFunc(b.Lapsed, same) || slices.ContainsFunc(b.Grants, same)
		return g.Amount < 0 && !known && (oldest < 0 || !b.Lapsed[oldest].Expires.Before(g.Expires))
	})
}

func anyGrant(a *ledger.Attempt, match func(ledger.Grant) bool) bool {
	return slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return slices.ContainsFunc(r.Grants, match) })
}
