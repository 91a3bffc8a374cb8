package views

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// findBounds sets the wallet, the statement's first and last entries, and its opening and closing balances.
func (st *statementReader) findBounds(ctx context.Context) error {
	var begin schema.Begin
	err := st.s.db.Read(ctx, func(r kv.Reader) (err error) {
		begin, err = st.findStoredBounds(r)
		return err
	})
	if err != nil {
		return err
	}

	st.archived = begin.Seq
	if err := st.adjustForArchive(ctx, &begin); err != nil {
		return err
	}

	if !st.resumed {
		st.next = st.first
		if st.q.NewestFirst {
			st.next = st.last
		}
	}
	return nil
}

// adjustForArchive extends the statement into the archive, or else says that it omits those entries.
func (st *statementReader) adjustForArchive(ctx context.Context, begin *schema.Begin) error {
	if begin.Seq == 0 {
		return nil
	}

	if st.q.WithArchive {
		if err := st.findArchivedOpening(ctx, begin); err != nil {
			return err
		}
		return st.findArchivedClosing(ctx, begin)
	}

	if st.resumed && st.next <= begin.Seq {
		return archivedMeanwhile(begin)
	}
	if st.q.From.IsZero() {
		st.view.From, st.view.ArchiveOmitted = begin.Until.UTC(), true
	}
	return nil
}

// findStoredBounds finds the bounds among the stored entries, and returns where those begin. A bound in the archived period
// is set to that beginning.
func (st *statementReader) findStoredBounds(r kv.Reader) (schema.Begin, error) {
	wallet, head, err := st.s.readWallet(r, st.q.Wallet)
	if err != nil {
		return schema.Begin{}, err
	}
	st.view.Wallet = *wallet

	search, err := st.s.newSearch(r, st.bucket, head.Seq)
	if err != nil {
		return schema.Begin{}, err
	}
	if !st.q.WithArchive {
		if err := checkNotArchived(&search.begin, st.q.From, st.q.Cutoff); err != nil {
			return schema.Begin{}, err
		}
	}

	return search.begin, db.Steps(r,
		func(r kv.Reader) error { return st.findOpening(r, search) },
		func(r kv.Reader) error { return st.findClosing(r, search, head) },
	)
}

func (st *statementReader) findOpening(r kv.Reader, search *timeSearch) (err error) {
	st.first = search.begin.Seq + 1
	if !st.q.From.IsZero() {
		st.first, err = search.firstSince(r, st.q.From.UnixMilli())
		if err != nil {
			return err
		}
	}

	st.view.Opening, err = search.balancesAfter(r, st.first-1)
	return err
}

func (st *statementReader) findClosing(r kv.Reader, search *timeSearch, head *ledger.Bucket) (err error) {
	switch {
	case st.resumed: // the token has the last entry
	case st.view.Snapshot:
		st.last = head.Seq
	default:
		end, err := search.firstSince(r, st.q.Cutoff.UnixMilli()+1)
		if err != nil {
			return err
		}
		st.last = end - 1
	}

	st.view.Closing = head.Balances
	if st.last != head.Seq {
		st.view.Closing, err = search.balancesAfter(r, st.last)
	}
	return err
}

// findArchivedOpening corrects the first entry and the opening balances if the period starts among the archived entries.
func (st *statementReader) findArchivedOpening(ctx context.Context, begin *schema.Begin) error {
	from := st.q.From.Truncate(time.Millisecond)
	startsInArchive := st.first == begin.Seq+1 && !from.After(begin.Time)
	if !startsInArchive {
		return nil
	}

	opening, err := st.archivedPosition(ctx, from.Add(-time.Millisecond))
	if err != nil {
		return err
	}

	st.first, st.view.Opening = opening.Seq+1, opening.Balances
	return nil
}

// findArchivedClosing is like findArchivedOpening for the end of the period.
func (st *statementReader) findArchivedClosing(ctx context.Context, begin *schema.Begin) error {
	if st.resumed {
		return st.loadArchivedClosing(ctx, begin)
	}

	endsInArchive := !st.view.Snapshot && st.last == begin.Seq && st.q.Cutoff.Before(begin.Time)
	if !endsInArchive {
		return nil
	}

	closing, err := st.archivedPosition(ctx, st.q.Cutoff)
	if err != nil {
		return err
	}

	st.last, st.view.Closing = closing.Seq, closing.Balances
	return nil
}

// loadArchivedClosing sets the closing balances if only the archive has those after the token's last entry.
func (st *statementReader) loadArchivedClosing(ctx context.Context, begin *schema.Begin) error {
	if st.last >= begin.Seq {
		return nil
	}

	last := Entry{Entry: ledger.Entry{Seq: st.last}, Bucket: st.bucket}
	if err := st.archive.loadEntry(ctx, &last); err != nil {
		return err
	}

	st.view.Closing = last.After
	return nil
}

// archivedPosition returns the wallet's position at a time before its last archived entry.
func (st *statementReader) archivedPosition(ctx context.Context, at time.Time) (Position, error) {
	found := make([]Position, 1)
	if at.Unix() < 0 { // the period has no start
		return found[0], nil
	}

	err := st.archive.positions(ctx, st.bucket, []time.Time{at}, found)
	return found[0], err
}

// checkNotArchived rejects a statement whose start time or cutoff lies in the archived period. Zero times are accepted.
func checkNotArchived(begin *schema.Begin, from, cutoff time.Time) error {
	for _, f := range [...]struct {
		name string
		at   time.Time
	}{{"from_time", from}, {"cutoff_time", cutoff}} {
		if !f.at.IsZero() && f.at.Before(begin.Until) {
			return &ledger.Rejection{
				Code: ledger.Gone, Field: f.name, Value: f.at.UTC().Format(time.RFC3339Nano), Limit: "from " + begin.Until.Format(time.RFC3339Nano) + " on",
				Message: "is in a period whose entries are in the archive", Instead: "set include_archive to true, or leave out --no-archive",
			}
		}
	}
	return nil
}

func archivedMeanwhile(begin *schema.Begin) error {
	return &ledger.Rejection{
		Code: ledger.Gone, Field: "page_token", Limit: "from " + begin.Until.Format(time.RFC3339Nano) + " on",
		Message: "refers to entries that were archived after the previous page; start again from the first page",
	}
}
