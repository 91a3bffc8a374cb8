package reconciler

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A checkout commits in several buckets, whose partitions different nodes may follow. Only its last commit causes a
// comparison. That comes a grace period later, and so sees the others too. The same goes for the expiries of a cart.

// entryID identifies a ledger entry.
type entryID struct {
	bucket ledger.BucketID
	seq    uint64
}

// addOrders adds the orders that the entries of blocks make due.
func (p *Part) addOrders(blocks []*ledger.Block) {
	p.causes = map[Key][]entryID{}
	for _, b := range blocks {
		for i := range b.Entries {
			en := &b.Entries[i]
			if !needsComparison(en) {
				continue
			}

			k := Key{b.Bucket.Budget.Tenant, en.Order}
			if p.causes[k] == nil {
				p.Orders = append(p.Orders, k)
			}
			p.causes[k] = append(p.causes[k], entryID{b.Bucket, en.Seq})
		}
	}
}

// Look returns the options with which [Reconciler.Orders] omits those of p's orders that another part compares.
func (p *Part) Look(grace time.Duration) Look {
	if grace == 0 { // the other part might be compared between two commits with the same time
		return Look{}
	}
	return Look{Grace: grace, causes: p.causes}
}

// readReservations issues the read of an order's reservations, unless dueOrders has.
func (r *Reconciler) readReservations(tx kv.Reader, opts Look, k Key) kv.Rows {
	if rows, ok := opts.reservations[k]; ok {
		return rows
	}
	return tx.Range(r.keys.OrderPrefix(k.Tenant, k.Order).All(), kv.RangeOptions{Limit: maxBenefits + 1})
}

// dueOrders returns the orders that no later commit will compare, and options that reuse its reads within tx.
func (r *Reconciler) dueOrders(tx kv.Reader, opts Look, orders []Key) (due []Key, _ Look, _ error) {
	if opts.causes == nil {
		return orders, opts, nil
	}

	opts.reservations = make(map[Key]kv.Rows, len(orders))
	opts.inline = make(map[Key]bool, len(orders))
	for _, k := range orders {
		opts.reservations[k] = r.readReservations(tx, opts, k)
	}

	for _, k := range orders {
		rows, _, err := opts.reservations[k].Wait()
		if err != nil {
			return nil, opts, err
		}

		benefits := r.decodeBenefits(rows)
		opts.inline[k] = slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool { return res.InlineOrder != "" })

		earlier := earlierCommits(benefits)
		isDue := func(cause entryID) bool { return !slices.Contains(earlier, cause) }
		if slices.ContainsFunc(opts.causes[k], isDue) {
			due = append(due, k)
		}
	}
	return due, opts, nil
}

// decodeBenefits omits charges, and unreadable rows, which the comparison reports.
func (r *Reconciler) decodeBenefits(rows []kv.KeyValue) (benefits []*ledger.Reservation) {
	for _, row := range rows {
		res, err := r.keys.DecodeReservationRow(row)
		if err == nil && !res.Key.IsCharge() {
			benefits = append(benefits, res)
		}
	}
	return benefits
}

// earlierCommits returns the entries of all of an order's commits and expiries but the last. The order of the benefits
// breaks ties.
func earlierCommits(benefits []*ledger.Reservation) (earlier []entryID) {
	var commits []*ledger.Outcome
	for _, res := range benefits {
		commits = appendCommits(commits, res)
	}

	slices.SortStableFunc(commits, func(a, b *ledger.Outcome) int { return a.At.Compare(b.At) })
	for _, c := range commits[:max(0, len(commits)-1)] {
		earlier = append(earlier, entryID{c.Bucket, c.Seq})
	}
	return earlier
}

// appendCommits appends the outcomes of a reservation's commits and expiries that have written an entry.
func appendCommits(commits []*ledger.Outcome, res *ledger.Reservation) []*ledger.Outcome {
	for i := range res.Attempts {
		for j := range res.Attempts[i].Receipts {
			receipt := &res.Attempts[i].Receipts[j]
			accepted := !receipt.Void && receipt.Rejection == ""
			settles := receipt.Op == ledger.OpCommit || receipt.Op == ledger.OpExpire
			if settles && accepted && receipt.Outcome.Seq != 0 {
				commits = append(commits, &receipt.Outcome)
			}
		}
	}
	return commits
}
