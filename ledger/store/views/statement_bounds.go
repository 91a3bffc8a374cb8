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
	switch {
	case begin.Seq == 0:
	case st.q.WithArchive:
		err = st.findArchivedBounds(ctx, &begin)
	case st.resumed && st.next <= begin.Seq:
		err = archivedMeanwhile(&begin)
	case st.q.From.IsZero():
		st.view.From, st.view.ArchiveOmitted = begin.Until.UTC(), true
	}

	switch {
	case st.resumed:
	case st.q.NewestFirst:
		st.next = st.last
	default:
		st.next = st.first
	}
	return err
}

// findStoredBounds takes a bound in the archived period for the beginning of the stored ledger, which it returns.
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
		if st.first, err = search.firstSince(r, st.q.From.UnixMilli()); err != nil {
			return err
		}
	}

	st.view.Opening, err = search.balancesAfter(r, st.first-1)
	return err
}

func (st *statementReader) findClosing(r kv.Reader, search *timeSearch, head *ledger.Bucket) (err error) {
	switch {
	case st.resumed:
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

// findArchivedBounds corrects the bounds that precede the last archived entry.
func (st *statementReader) findArchivedBounds(ctx context.Context, begin *schema.Begin) error {
	from := st.q.From.Truncate(time.Millisecond)
	if st.first == begin.Seq+1 && !from.After(begin.Time) {
		opening, err := st.archivedPosition(ctx, from.Add(-time.Millisecond))
		if err != nil {
			return err
		}
		st.first, st.view.Opening = opening.Seq+1, opening.Balances
	}

	switch {
	case st.resumed && st.last < begin.Seq:
		last := Entry{Entry: ledger.Entry{Seq: st.last}, Bucket: st.bucket}
		err := st.archive.loadEntry(ctx, &last)
		st.view.Closing = last.After
		return err
	case !st.resumed && !st.view.Snapshot && st.last == begin.Seq && st.q.Cutoff.Before(begin.Time):
		closing, err := st.archivedPosition(ctx, st.q.Cutoff)
		st.last, st.view.Closing = closing.Seq, closing.Balances
		return err
	}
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
				Message: "is in a period whose entries are in the archive", Instead: "set include_archive (--archive)",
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
