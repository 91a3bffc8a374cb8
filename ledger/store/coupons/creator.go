package coupons

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A code spends its wallet, so a service must not get one for a card that somebody else has issued. This file holds
// the rules for requests with a [coupon.Request.Creator].

const (
	// maxCreatorCodes is the most codes that a service can give a wallet. It leaves room to replace the card.
	maxCreatorCodes = 32
	// maxCreateDuration is how long before a code's creation its call may have begun, and maxCreateActivities the number
	// of logged calls in that time that are searched for it.
	maxCreateDuration   = time.Minute
	maxCreateActivities = 5000
	// createAction is the call's name in the activity log.
	createAction = "CouponService/CreateCode"
)

// admitCreator decides a service's request for a code that is not stored under its own key. It returns the code of an
// earlier try, nil if the service may create one, or a rejection. names are all of the service's names.
func (s *Store) admitCreator(tx kv.Tx, req coupon.Request, names []string, secret *coupon.Secret) (*coupon.Code, error) {
	entries, _, err := tx.Range(s.keys.CodesOf(req.Budget, coupon.GiftCard).All(), kv.RangeOptions{Limit: maxCreatorCodes}).Wait()
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	codes, err := schema.Codes.ResolveAll(s.keys, tx, entries)
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		if own := generatedFor(name, codes, req, secret); own != nil {
			return own, nil
		}
	}
	if len(codes) == maxCreatorCodes || slices.ContainsFunc(codes, isStopped) {
		return nil, hasCode(req.Budget)
	}

	earlier := generatedFor("", codes, req, secret) // in release 0.3.0, all callers shared their keys
	proven, err := s.createdWallet(tx.Snapshot(), names, req.Budget)
	if err == nil && !proven && earlier != nil {
		proven, err = s.createdCode(tx.Snapshot(), names, earlier)
	}
	if err != nil {
		return nil, err
	}

	if !proven {
		return nil, hasCode(req.Budget)
	}
	return earlier, nil
}

// isStopped reports whether a code was revoked, replaced or paused. A service can do none of these, and a new code would
// overrule the person who did.
func isStopped(c coupon.Code) bool { return c.State == coupon.Revoked || c.Paused }

// generatedFor returns the code that req generated when creator sent it, or nil.
func generatedFor(creator string, codes []coupon.Code, req coupon.Request, secret *coupon.Secret) *coupon.Code {
	req.Creator = creator
	id, _, _ := req.Identify(secret) // the caller has validated req

	for i := range codes {
		if codes[i].ID == id {
			return &codes[i]
		}
	}
	return nil
}

// createdWallet reports whether the wallet's first entry is still in the store, and has one of names as its actor.
func (s *Store) createdWallet(r kv.Reader, names []string, wallet ledger.BudgetID) (bool, error) {
	key := s.keys.Block(ledger.BucketID{Budget: wallet}, 1)
	raw, stored, err := r.Get(key).Wait()
	if err != nil || !stored {
		return false, err
	}

	block, err := s.keys.DecodeBlock(key, raw)
	if err != nil {
		return false, err
	}
	return slices.Contains(names, block.Entries[0].Actor), nil
}

// createdCode reports whether the activity log proves that the caller with these names created c. The log names the wallet
// but not the code, so the caller must be the only one who asked for a code of that wallet at the time.
func (s *Store) createdCode(r kv.Reader, names []string, c *coupon.Code) (bool, error) {
	window := kv.Range{
		Begin: schema.Activities.Prefix(s.keys, c.Budget.Tenant, c.Created.Add(-maxCreateDuration)),
		End:   schema.Activities.Prefix(s.keys, c.Budget.Tenant, c.Created).All().End,
	}
	rows, more, err := r.Range(window, kv.RangeOptions{Limit: maxCreateActivities}).Wait()
	if err != nil || more {
		return false, err
	}

	askers := map[string]bool{}
	for _, row := range rows {
		a, err := schema.Activities.Decode(s.keys, row)
		if err != nil {
			return false, err
		}
		if mayHaveCreatedCode(a, c.Budget) {
			askers[a.Actor] = true
		}
	}
	return len(askers) == 1 && slices.ContainsFunc(names, func(name string) bool { return askers[name] }), nil
}

// mayHaveCreatedCode reports whether a call asked for a code of the wallet, and was not plainly refused.
func mayHaveCreatedCode(a *report.Activity, wallet ledger.BudgetID) bool {
	outcomes := []string{report.Succeeded, report.Unfinished, string(ledger.OutcomeUnknown), string(ledger.Internal)}
	if a.Action != createAction || !slices.Contains(outcomes, a.Outcome) {
		return false
	}

	var subject map[string]string
	err := json.Unmarshal([]byte(a.Subject), &subject)
	return err == nil && subject["budget"] == wallet.String()
}

func hasCode(wallet ledger.BudgetID) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.CodeExists, Field: "budget", Value: wallet.String(), Message: "already has a code",
		Instead: "repeat the call that created it, or ask an operator to add another",
	}
}
