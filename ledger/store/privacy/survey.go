package privacy

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Bounds of the search for open business.
const (
	latestOrders = 100
	walletsPerTx = 64
)

// findOpenBusiness surveys the subject's latest orders and its wallets, using the indexes.
func (r *run) findOpenBusiness(ctx context.Context) error {
	tenant, subject := r.task.Tenant, r.subject()
	var keys []ledger.OrderKey
	err := r.db.Read(ctx, func(rd kv.Reader) error {
		keys = nil
		index := r.keys.With(tenant, subject)
		entries, _, err := rd.Range(index.All(), kv.RangeOptions{Limit: latestOrders, Reverse: true}).Wait()
		for _, entry := range entries {
			if key, _, err := schema.ReadIndexed(tenant, entry.Key[len(index):]); err == nil {
				keys = append(keys, key)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	latest, err := r.views.Locate(ctx, keys)
	if err != nil {
		return err
	}
	for _, res := range latest {
		if res != nil {
			r.survey(res)
		}
	}
	return r.checkWallets(ctx)
}

func (r *run) surveyRow(row kv.KeyValue) (*change, error) {
	res, err := hints.Decode(r.keys, row)
	if err == nil {
		r.survey(res)
	}
	return nil, err
}

// survey learns from a reservation, and returns the attempts to anonymize. For an erasure, those include a guest's
// attempts in an order that names the subject. busy is set if one of them is in progress.
func (r *run) survey(res *ledger.Reservation) (selected []*ledger.Attempt, busy bool) {
	named := !r.sweeps() && (r.names(res) || r.isGuest(res))
	for i := range res.Attempts {
		a := &res.Attempts[i]
		switch {
		case r.sweeps() && a.Created.Before(r.cutoff):
		case named && !namesAnother(a.Attributes, r.subjectIn(a)):
			r.learnFrom(a)
		default:
			continue
		}
		selected = append(selected, a)
		busy = busy || a.State == ledger.StateReserved || res.Fence != 0
	}

	if named || len(selected) > 0 {
		r.learnCounters(res)
	}
	if named && len(selected) > 0 {
		r.meet(res.Key)
	}
	if busy {
		for _, a := range selected {
			r.sweepAgainFrom(a.Created)
		}
		r.wait("order %s has an open hold", res.Key.Order)
	}
	return selected, busy
}

func (r *run) learnFrom(a *ledger.Attempt) {
	attributes := a.Attributes
	if former := a.FormerAttributes(); !namesAnother(former, r.subjectIn(a)) {
		attributes = slices.Concat(attributes, former)
	}
	for _, at := range attributes {
		r.learn(at)
	}
	if a.State != ledger.StateRejected { // which may have tried somebody else's gift card
		r.learnWallet(a.Leg.Bucket.Budget.String())
	}
	if a.Grant != nil {
		r.learnWallet(a.Grant.Wallet.String())
	}
}

// names reports whether any attempt has the subject's attribute, or was opened with it.
func (r *run) names(res *ledger.Reservation) bool {
	return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool {
		return slices.Contains(a.Attributes, r.subjectIn(&a)) || r.hasSubject(a.FormerAttributes())
	})
}

// subjectIn returns the subject's attribute as an attempt spells it. Beyond [NamesSame], another spelling is the subject's
// only if a limit has counted it as the same person, since the counter could not be erased otherwise.
func (r *run) subjectIn(a *ledger.Attempt) ledger.Attribute {
	subject := r.subject()
	index := slices.IndexFunc(a.Attributes, func(at ledger.Attribute) bool { return at.Name == subject.Name })
	if index < 0 {
		return subject
	}

	if NamesSame(a.Attributes[index], subject) {
		return a.Attributes[index]
	}

	isFolded := slices.ContainsFunc(a.Uses, func(u ledger.Use) bool { return u.Folds(a.Attributes[index]) && u.Of&(1<<index) != 0 })
	if isFolded && schema.Folded(a.Attributes[index].Value) == schema.Folded(subject.Value) {
		return a.Attributes[index]
	}
	return subject
}

func namesAnother(attributes []ledger.Attribute, subject ledger.Attribute) bool {
	value := ledger.AttributeValue(attributes, subject.Name)
	return value != "" && !NamesSame(ledger.Attribute{Name: subject.Name, Value: value}, subject)
}
