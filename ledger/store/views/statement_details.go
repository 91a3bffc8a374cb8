package views

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// entriesPerLookup is the size of an archive file whose scan costs about as much as looking up one order.
const entriesPerLookup = 1024

// describeRows adds what only the reservations know: their attributes and usage, and the grants that paid.
func (st *statementReader) describeRows(ctx context.Context) error {
	attempts, err := st.readAttempts(ctx)
	if err != nil {
		return err
	}
	if st.q.ByCharge {
		st.groupByCharge(attempts)
	}

	v := st.view
	v.Grants, v.Attributes = map[uint64][]ledger.Grant{}, map[uint64][]ledger.Attribute{}
	v.Usage = map[uint64]ledger.ModelUsage{}
	for i := range v.Rows {
		seq := v.Rows[i].Seq
		if a := attempts[seq]; a != nil {
			v.Attributes[seq] = a.Attributes
			v.Grants[seq] = st.grantsOf(a, seq)
			v.Usage[seq] = st.usageOf(a, seq)
		}
	}
	return nil
}

func (st *statementReader) usageOf(a *ledger.Attempt, seq uint64) ledger.ModelUsage {
	if st.q.ByCharge {
		return a.UsageIn(st.first, st.last)
	}
	return a.UsageIn(seq, seq)
}

// readAttempts returns the attempt behind each of the page's entries, by sequence number. An archived one is nil unless
// the statement covers the archive.
func (st *statementReader) readAttempts(ctx context.Context) (map[uint64]*ledger.Attempt, error) {
	var rows []*Entry
	var keys []ledger.OrderKey
	for i := range st.view.Rows {
		if en := &st.view.Rows[i]; en.Order != "" {
			rows = append(rows, en)
			keys = append(keys, ledger.OrderKey{Tenant: st.q.Wallet.Tenant, Order: en.Order, Benefit: en.Benefit})
		}
	}
	if len(rows) == 0 {
		return nil, nil
	}

	reservations, err := st.s.Locate(ctx, keys)
	if err == nil && st.q.WithArchive {
		err = st.archive.fillStubs(ctx, reservations)
	}
	if err != nil {
		return nil, err
	}

	attempts := make(map[uint64]*ledger.Attempt, len(rows))
	for i, en := range rows {
		attempts[en.Seq] = reservations[i].Attempt(en.Attempt)
	}
	return attempts, nil
}

// fillStubs replaces the stubs among reservations with what the archive has.
func (a *Reading) fillStubs(ctx context.Context, reservations []*ledger.Reservation) error {
	var unprefixed schema.Keys
	byFile := map[uint64]stubs{}
	for _, res := range reservations {
		if res == nil || res.Archive == 0 {
			continue
		}
		if byFile[res.Archive] == nil {
			byFile[res.Archive] = stubs{}
		}
		key := string(unprefixed.Reservation(res.Key))
		byFile[res.Archive][key] = append(byFile[res.Archive][key], res)
	}

	for number, wanted := range byFile {
		file, err := a.record(ctx, number)
		if err != nil {
			return err
		}

		for _, prefix := range wanted.prefixes(file.Entries()) {
			if err := a.fillFrom(ctx, number, prefix, wanted); err != nil {
				return err
			}
		}
	}
	return nil
}

// stubs holds the stubs that refer to one archive file, by their key in it.
type stubs map[string][]*ledger.Reservation

// prefixes returns what to read of a file with the given number of entries.
func (s stubs) prefixes(entries uint64) (prefixes [][]byte) {
	if len(s) > 1 && uint64(len(s))*entriesPerLookup > entries {
		return [][]byte{new(schema.Keys).Table(schema.TableReservation)}
	}

	for key := range s {
		prefixes = append(prefixes, []byte(key))
	}
	return prefixes
}

func (a *Reading) fillFrom(ctx context.Context, number uint64, prefix []byte, wanted stubs) error {
	f, err := a.borrow(ctx, number)
	if err != nil {
		return err
	}

	for o, err := range f.Orders(ctx, prefix) {
		if err != nil {
			return fmt.Errorf("read file %d of the archive: %w", number, err)
		}

		for _, stub := range wanted[string(o.Key)] {
			res, _, err := archivedOrder(number, o)
			if err != nil {
				return err
			}
			*stub = *res
		}
	}
	return nil
}

// grantsOf returns what the row at entry seq took from each grant, or returned to it.
func (st *statementReader) grantsOf(a *ledger.Attempt, seq uint64) []ledger.Grant {
	if st.q.ByCharge {
		return netPayers(a, st.first, st.last)
	}

	for i := range a.Receipts {
		rc := &a.Receipts[i]
		coversSeveralEntries := rc.Adjustment != nil && rc.Adjustment.Entries > 1
		if rc.Outcome.Seq == seq && !coversSeveralEntries {
			return rc.Grants
		}
	}
	return nil
}
