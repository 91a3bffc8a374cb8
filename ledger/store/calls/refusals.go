package calls

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MaxRefusals is the maximum number of rejections that RefusalsOf returns.
const MaxRefusals = 50

// Refusal records one rejection of a customer's order. A Refusal with an empty Customer instead counts a budget's
// rejections.
type Refusal struct {
	schema.RefusalKey
	// Calls holds the count, the times and the explanation. Its key is unused.
	Calls schema.Calls
}

// AddRefusals merges up to MaxAdded rejections into the log. It drops counts for budgets that do not exist.
func (c *Calls) AddRefusals(ctx context.Context, refusals []Refusal) error {
	return c.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		budgetReads, countReads := make([]kv.Value, len(refusals)), make([]kv.Value, len(refusals))
		for i := range refusals {
			if r := &refusals[i]; r.Customer == "" {
				budgetReads[i], countReads[i] = tx.Snapshot().Get(c.keys.Budget(r.Budget)), tx.Get(c.keys.RefusalCount(&r.RefusalKey))
			}
		}
		ring, err := c.writePosition(tx)
		if err != nil {
			return err
		}
		merged := map[schema.RefusalKey]*schema.Calls{} // rejections of different coupon codes can have the same key
		for i := range refusals {
			r := &refusals[i]
			if r.Customer != "" {
				key, row := c.keys.Refusal(ring.Generation, &r.RefusalKey, r.Calls.First), schema.EncodeCalls(&r.Calls)
				tx.Set(key, row)
				ring.Bytes += uint64(len(key) + len(row))
			} else if merged[r.RefusalKey] == nil {
				if merged[r.RefusalKey], err = mergeCounts(refusals, r.RefusalKey, budgetReads[i], countReads[i], a.MayHaveCommitted); err != nil {
					return err
				}
			}
		}
		for k, count := range merged {
			if count != nil {
				tx.Set(c.keys.RefusalCount(&k), schema.EncodeCalls(count))
			}
		}
		tx.Set(c.keys.CallRing(), schema.EncodeCallRing(ring))
		return nil
	})
}

// mergeCounts returns the stored count for key k plus the counts of the refusals with that key. It returns nil if the
// key's budget does not exist.
func mergeCounts(refusals []Refusal, k schema.RefusalKey, budgetRead, countRead kv.Value, isRetry bool) (*schema.Calls, error) {
	if _, exists, err := budgetRead.Wait(); err != nil || !exists {
		return nil, err
	}
	raw, _, err := countRead.Wait()
	if err != nil {
		return nil, err
	}
	count, err := schema.DecodeCalls(schema.CallKey{}, raw)
	if err != nil { // absent or corrupt
		count = schema.Calls{}
	}
	var delta schema.Calls
	for i := range refusals {
		if refusals[i].RefusalKey == k {
			delta.Join(&refusals[i].Calls)
		}
	}
	if !isRetry || !count.Last.Equal(delta.Last) { // do not count twice if an earlier attempt of this transaction committed
		count.Join(&delta)
	}
	return &count, nil
}

// AddressKey returns what stands for the customer in the rejections that are filed under an e-mail address, or "" if the
// attribute is no address. It has a control character, which no customer's ID has.
func AddressKey(a ledger.Attribute) string {
	mayBeAddress := a.Name == "email" || a.Name == ledger.CustomerAttribute
	if !mayBeAddress || !strings.Contains(a.Value, "@") {
		return ""
	}
	return a.Name + "\n" + schema.Folded(a.Value)
}

// IsAddressKey reports whether the customer of a rejection is a result of [AddressKey].
func IsAddressKey(customer string) bool { return strings.Contains(customer, "\n") }

// RefusalsOf returns a customer's latest rejections, newest first.
func (c *Calls) RefusalsOf(ctx context.Context, tenant, customer string) ([]Refusal, error) {
	newestFirst := kv.RangeOptions{Limit: MaxRefusals, Reverse: true}
	rows, err := c.read(ctx, newestFirst, func(generation uint64) schema.Key { return c.keys.RefusalsOf(generation, tenant, customer) })
	all := decodeRefusals(rows, c.keys.ReadRefusal)
	slices.SortStableFunc(all, func(a, b Refusal) int { return b.Calls.First.Compare(a.Calls.First) })
	return all[:min(len(all), MaxRefusals)], err
}

// RefusalCounts returns the number of a budget's rejections for each reason and cause.
func (c *Calls) RefusalCounts(ctx context.Context, b ledger.BudgetID) (counts []Refusal, err error) {
	err = c.db.Read(ctx, func(r kv.Reader) error {
		rows, _, err := r.Range(c.keys.RefusalCounts(b).All(), kv.RangeOptions{Limit: maxRead}).Wait()
		counts = decodeRefusals(rows, c.keys.ReadRefusalCount)
		return err
	})
	return counts, err
}

// decodeRefusals decodes rows and skips the unreadable ones.
func decodeRefusals(rows []kv.KeyValue, readKey func([]byte) (schema.RefusalKey, error)) (all []Refusal) {
	for _, row := range rows {
		k, keyErr := readKey(row.Key)
		record, valueErr := schema.DecodeCalls(schema.CallKey{}, row.Value)
		if keyErr == nil && valueErr == nil {
			all = append(all, Refusal{k, record})
		}
	}
	return all
}

// DescribeLimits describes the limits that rejected an order, with their usage and reset times, as in "customer c-1 has
// used 1 of 1 allowed by limit once, which never resets".
func DescribeLimits(reached []ledger.LimitReached) string {
	sentences := make([]string, len(reached))
	for i, r := range reached {
		subject := "all orders together have"
		if len(r.Subject) > 0 {
			labels := make([]string, len(r.Subject))
			for j, a := range r.Subject {
				labels[j] = a.Name + " " + a.Value
			}
			subject = strings.Join(labels, ", ") + " has"
		}
		used := fmt.Sprintf("%d of %d", r.Max-r.Left, r.Max)
		if r.Currency != "" {
			used = money.Major(r.Max-r.Left, r.Currency) + " of " + money.Text(r.Max, r.Currency)
		}
		resets := "never resets"
		if !r.Renews.IsZero() {
			resets = "resets at " + r.Renews.UTC().Format("2006-01-02 15:04:05 UTC")
		}
		sentences[i] = fmt.Sprintf("%s used %s allowed by limit %s, which %s", subject, used, r.Limit, resets)
	}
	return strings.Join(sentences, "; ")
}
