package store

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxPastUsage bounds a record's uses and amount, so that millions of records cannot overflow a counter.
const maxPastUsage = 1_000_000_000_000

// PastUsage is a use of a code, of limits or of both in another system.
type PastUsage struct {
	// ID identifies the use within its code or limit. Code is a code's text, or empty.
	ID, Code   string
	Limits     []string
	Attributes []ledger.Attribute
	// Time selects the period of each limit.
	Time time.Time
	// Amount counts in limits on money, and Uses everywhere else.
	Uses, Amount int64
	Currency     string
}

func (u *PastUsage) check(now time.Time) *ledger.Rejection {
	switch {
	case u.Code == "" && len(u.Limits) == 0, len(u.Limits) > ledger.MaxLimits:
		allowed := fmt.Sprintf("up to %d, and at least one without a code", ledger.MaxLimits)
		return ledger.Invalid("limits", fmt.Sprint(len(u.Limits)), allowed, "is out of range")
	case u.Uses < 0 || u.Uses > maxPastUsage:
		return ledger.Invalid("uses", fmt.Sprint(u.Uses), fmt.Sprint("0 to ", int64(maxPastUsage)), "is out of range")
	case u.Amount < 0 || u.Amount > maxPastUsage:
		return ledger.Invalid("amount_minor", fmt.Sprint(u.Amount), fmt.Sprint("0 to ", int64(maxPastUsage)), "is out of range")
	case u.Time.After(now.Add(24 * time.Hour)): // a local date may be ahead of UTC
		return ledger.Invalid("use_time", u.Time.Format(time.RFC3339), "a past time", "is in the future")
	}
	return cmp.Or(ledger.CheckID("usage_id", u.ID), ledger.CheckAttributes(u.Attributes))
}

// pastCount is the value that a record gives one counter. total, if not nil, is the sum that includes it.
type pastCount struct {
	row, total *usage.Past
	value      int64
	isMoney    bool
}

func (m *importer) planUsage(r kv.Reader, u *PastUsage) (importStep, error) {
	if rej := u.check(m.now); rej != nil {
		return nil, rej
	}
	counts, err := db.Gather(r, u.Limits, func(r kv.Reader, name string) (pastCount, error) {
		return m.limitCount(r, u, name)
	})
	if err != nil {
		return nil, err
	}

	skipped := false
	if u.Code != "" {
		count, err := m.codeCount(r, u)
		skipped = m.req.SkipUnknownCodes && errors.Is(err, &ledger.Rejection{Code: ledger.CodeNotFound})
		if err != nil && !skipped {
			return nil, err
		}
		counts = append(counts, count)
	}

	return func(out *Imported) error {
		out.RecordID, out.UnknownCode = u.ID, skipped
		return m.importUsage(u, counts, out)
	}, nil
}

func (m *importer) codeCount(r kv.Reader, u *PastUsage) (pastCount, error) {
	id, code, err := m.readCode(r, u.Code)
	if err != nil {
		return pastCount{}, err
	}
	if code == nil || code.State == coupon.Pending {
		return pastCount{}, &ledger.Rejection{
			Code: ledger.CodeNotFound, Field: "code", Value: coupon.Mask(u.Code), Message: "does not exist",
			Instead: "import the codes first",
		}
	}
	// A guest's use counts under the empty name, which no customer has.
	name := ledger.AttributeValue(u.Attributes, ledger.CustomerAttribute)
	customer := []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: name}}
	use, _ := ledger.CustomerCodeUse(id, customer)
	use.Fold = code.Fold
	row := m.usage.Past(code.Budget, &use, customer, u.ID)
	return pastCount{row: row, total: m.pastTotal(code.Budget, id, code.Kind), value: u.Uses}, nil
}

// limitCount returns a count without a row if the limit exempts the subject.
func (m *importer) limitCount(r kv.Reader, u *PastUsage, name string) (count pastCount, _ error) {
	if rej := ledger.CheckID("limits", name); rej != nil {
		return count, rej
	}
	l, err := limits.Find(r.Get(m.s.keys.Limit(m.req.Tenant, name)), m.req.Tenant, name)
	switch {
	case err != nil:
		return count, err
	case l.Per != ledger.PerLifetime && u.Time.Unix() <= 0:
		return count, ledger.Invalid("use_time", "", "a time after 1970", "is missing: limit "+name+" has periods")
	case l.Currency == "":
		count.value = u.Uses
	case l.Currency == u.Currency:
		count.value, count.isMoney = u.Amount, true
	default:
		return count, &ledger.Rejection{
			Code: ledger.CurrencyMismatch, Field: "limit", Value: name, Message: "counts " + l.Currency,
			Instead: "give the amount of the use in that currency",
		}
	}
	l.Paused, l.Starts, l.Ends = false, time.Time{}, time.Time{} // the record says that the use counts
	views, rej := ledger.ViewOf([]*ledger.Limit{l}, u.Attributes, u.Time)
	if rej != nil {
		return count, rej
	}
	if len(views) > 0 {
		count.row = m.usage.Past(ledger.BudgetID{Tenant: m.req.Tenant}, &views[0].Use, u.Attributes, u.ID)
	}
	return count, nil
}

func (m *importer) importUsage(u *PastUsage, counts []pastCount, out *Imported) error {
	var changes []pastCount
	for _, c := range counts {
		for _, row := range []*usage.Past{c.row, c.total} {
			if row == nil {
				continue
			}
			if err := row.Wait(); err != nil {
				return err
			}
		}
		if c.row == nil {
			continue
		}

		c.value = m.keptCount(c, out)
		if c.row.Value.Stated != c.value || c.row.Moves() {
			changes = append(changes, c)
			out.noteCustomer(c.row.Value.Subject, ledger.AttributeValue(u.Attributes, ledger.CustomerAttribute))
			out.Replaced = out.Replaced || c.row.Exists
		}
	}
	if out.Replaced && !m.req.Update {
		return needsUpdate("usage_id", u.ID, importedBefore)
	}
	for _, c := range changes {
		if c.total != nil {
			total := c.total.Value
			total.Listed += c.value - c.row.Value.Stated
			c.total.Replace(total)
		}
		c.row.Replace(schema.PastUse{Stated: c.value})
	}
	out.Changed = len(changes) > 0
	return nil
}

// keptCount returns the value of a count, given what the record does not state.
func (m *importer) keptCount(c pastCount, out *Imported) int64 {
	stored := c.row.Value.Stated
	switch {
	case c.isMoney, !c.row.Exists, c.value == 0: // no uses withdraw the earlier record, whatever its count
		return c.value
	case m.keeps("state") && stored == 0:
		out.noteKept("state")
	case m.keeps("uses") && stored > c.value:
		out.noteKept("uses")
	default:
		return c.value
	}
	return stored
}
