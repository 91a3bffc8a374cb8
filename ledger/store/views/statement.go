package views

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Wallet returns a consistent snapshot of a wallet. It rejects other kinds of budget.
func (s *Views) Wallet(ctx context.Context, id ledger.BudgetID) (*Budget, error) {
	v, err := s.budget(ctx, id, allGrants)
	if err != nil {
		return nil, err
	}
	if v.Kind != ledger.KindWallet {
		return nil, notAWallet(&v.Budget)
	}
	return v, nil
}

func notAWallet(b *ledger.Budget) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.BudgetKindMismatch, Field: "wallet", Value: b.ID.String(), Limit: "a budget of kind WALLET",
		Message: "is of kind " + b.Kind.String(),
	}
}

// Statement returns a page of a wallet's statement for a period, both ends included. The page lists the entries that
// moved funds, with their running balance, and has the opening and closing balances of the whole statement. If the
// start time is zero, the statement starts at the oldest entry in the store.
//
// A statement with a cutoff is final: reading it again gives the same result. With a zero cutoff it is a snapshot: the
// first page fixes the end, and the page token carries it to later pages.
func (s *Views) Statement(ctx context.Context, id ledger.BudgetID, from, cutoff time.Time, p db.Page) (*Statement, string, error) {
	return s.statement(ctx, id, from, cutoff, p, false)
}

func (s *Views) statement(ctx context.Context, id ledger.BudgetID, from, cutoff time.Time, p db.Page, byJob bool) (*Statement, string, error) {
	now := s.db.Clock().UTC()
	end := cutoff
	if end.IsZero() {
		end = now
	}
	if from.After(end) {
		return nil, "", &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "from_time", Value: from.UTC().Format(time.RFC3339Nano),
			Limit: "up to the cutoff, " + end.UTC().Format(time.RFC3339Nano), Message: "is after the cutoff",
		}
	}
	if !cutoff.IsZero() {
		if err := s.Finalize(ctx, id, cutoff); err != nil {
			return nil, "", err
		}
	}
	bucket := ledger.BucketID{Budget: id}
	listName := fmt.Sprintf("statement/%s/%s/%d/%d", id.Tenant, id, schema.UnixMilli(from), schema.UnixMilli(cutoff))
	if byJob {
		listName += "/jobs"
	}
	rest, size, err := s.db.OpenPage(p, listName, s.keys.Table(schema.TableBlock).Bucket(bucket).All())
	if err != nil {
		return nil, "", err
	}
	var view *Statement
	var next string
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		st := &statementReader{s: s, r: r, listName: listName, size: size, byJob: byJob, view: &Statement{From: from.UTC(), Cutoff: cutoff.UTC(), Snapshot: cutoff.IsZero()}}
		if cutoff.IsZero() {
			st.view.Cutoff = now.Truncate(time.Millisecond)
		}
		if p.Token != "" {
			k := s.keys.Read(rest.Begin[:len(rest.Begin)-1], schema.TableBlock)
			k.Bucket()
			if st.next, st.last = k.Uint(), k.Uint(); byJob {
				st.net = int64(k.Uint())
			}
			if k.End() != nil {
				return db.BadToken(p.Token)
			}
		}
		more, err := st.run(bucket, from, cutoff)
		if err == nil {
			err = st.describeRows()
		}
		if view, next = st.view, ""; more {
			next = st.token(bucket)
		}
		return err
	})
	return view, next, err
}

// statementReader reads one page of a statement in one transaction. Entries are identified by their sequence numbers.
type statementReader struct {
	s        *Views
	r        kv.Reader
	listName string // page tokens are bound to this name
	size     int    // the page size
	next     uint64 // the next entry to read
	last     uint64 // the statement's last entry
	view     *Statement
	// byJob selects one row per charge. The fields after it are used only in that mode.
	byJob bool
	first uint64 // the statement's first entry
	net   int64  // the sum of the rows so far, including earlier pages
}

// run fills in st.view with the wallet, the opening and closing balances and the page's rows. It reports whether more
// rows follow.
func (st *statementReader) run(bucket ledger.BucketID, from, cutoff time.Time) (more bool, err error) {
	budgetRow, row := st.r.Get(st.s.keys.Budget(bucket.Budget)), st.r.Get(st.s.keys.Bucket(bucket))
	b, err := AwaitBudget(budgetRow, bucket.Budget)
	if err != nil {
		return false, err
	}
	if st.view.Wallet = *b; b.Kind != ledger.KindWallet {
		return false, notAWallet(b)
	}
	v, err := db.RequireRow(row, "bucket "+bucket.String())
	if err != nil {
		return false, err
	}
	head, err := schema.DecodeBucket(bucket, v)
	if err != nil {
		return false, schema.Corrupt("bucket "+bucket.String(), err)
	}
	search, err := st.s.newSearch(st.r, bucket, head.Seq)
	if err != nil {
		return false, err
	}
	first, err := st.findBounds(search, from, cutoff)
	if err != nil {
		return false, err
	}
	st.first = first
	err = db.Steps(st.r,
		func(r kv.Reader) (err error) { st.view.Opening, err = search.balancesAfter(r, first-1); return err },
		func(r kv.Reader) (err error) { st.view.Closing, err = search.balancesAfter(r, st.last); return err },
		func(r kv.Reader) (err error) { more, err = st.readRows(r, bucket); return err },
	)
	return more, err
}

// findBounds returns the statement's first entry. On the first page it also sets st.next and st.last.
func (st *statementReader) findBounds(search *timeSearch, from, cutoff time.Time) (first uint64, err error) {
	begin := &search.begin
	if err := checkNotArchived(begin, from, cutoff); err != nil {
		return 0, err
	}
	if from.IsZero() && begin.Seq > 0 {
		st.view.From = begin.Until.UTC() // earlier entries are in the archive
	}
	first, end := begin.Seq+1, search.head+1
	err = db.Steps(st.r, func(r kv.Reader) (err error) {
		if !from.IsZero() {
			first, err = search.firstSince(r, from.UnixMilli())
		}
		return err
	}, func(r kv.Reader) (err error) {
		if st.last == 0 && !cutoff.IsZero() {
			end, err = search.firstSince(r, cutoff.UnixMilli()+1)
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	if st.last == 0 {
		st.next, st.last = first, end-1
	}
	if st.next <= begin.Seq {
		return 0, &ledger.Rejection{
			Code: ledger.Gone, Field: "page_token", Limit: "from " + begin.Until.Format(time.RFC3339Nano) + " on",
			Message: "refers to entries that were archived after the previous page; start again from the first page",
		}
	}
	return first, nil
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
				Message: "is in a period whose entries are in the archive",
			}
		}
	}
	return nil
}

// readRows reads the page's entries, omitting those that move no funds, such as extensions and freezes. It
// reports whether more entries follow.
func (st *statementReader) readRows(r kv.Reader, bucket ledger.BucketID) (more bool, err error) {
	if st.next > st.last {
		return false, nil
	}
	firstBlock := st.s.LastBlock(r, bucket, st.next)
	rest := kv.Range{Begin: kv.After(st.s.keys.Block(bucket, st.next)), End: kv.After(st.s.keys.Block(bucket, st.last))}
	scanned := 0
	for row, err := range blockRows(r, firstBlock, rest, st.size+1) {
		if err != nil {
			return false, err
		}
		b, err := st.s.keys.ReadBlock(row.Key, row.Value)
		if err != nil {
			return false, schema.Corrupt("ledger block", err)
		}
		if st.next-b.First >= uint64(len(b.Entries)) {
			break
		}
		for _, en := range b.Entries[st.next-b.First:] {
			if st.startsRow(&en) {
				if len(st.view.Rows) == st.size {
					return true, nil
				}
				st.view.Rows = append(st.view.Rows, Entry{Entry: en, Bucket: bucket, Time: b.Time})
			}
			scanned++
			if st.next++; st.next > st.last {
				return false, nil
			}
		}
		if scanned >= maxListScan {
			return true, nil
		}
	}
	return false, missingEntry(bucket, st.next)
}

// describeRows adds what only the reservations know: their attributes, and the grants that paid.
func (st *statementReader) describeRows() error {
	attempts, err := st.readAttempts()
	if err != nil {
		return err
	}
	if st.byJob {
		st.groupByJob(attempts)
	}

	v := st.view
	v.Grants, v.Attributes = map[uint64][]ledger.Grant{}, map[uint64][]ledger.Attribute{}
	for i := range v.Rows {
		seq := v.Rows[i].Seq
		if a := attempts[seq]; a != nil {
			v.Attributes[seq] = a.Attributes
			v.Grants[seq] = st.grantsOf(a, seq)
		}
	}
	return nil
}

// readAttempts returns the attempt behind each of the page's entries, by sequence number. An archived one is nil.
func (st *statementReader) readAttempts() (map[uint64]*ledger.Attempt, error) {
	var rows []*Entry
	var keys []ledger.OrderKey
	for i := range st.view.Rows {
		if en := &st.view.Rows[i]; en.Order != "" {
			rows = append(rows, en)
			keys = append(keys, ledger.OrderKey{Tenant: st.view.Wallet.ID.Tenant, Order: en.Order, Benefit: en.Benefit})
		}
	}

	reservations, err := st.s.ReservationsIn(st.r, keys)
	if err != nil {
		return nil, err
	}

	attempts := make(map[uint64]*ledger.Attempt, len(rows))
	for i, en := range rows {
		attempts[en.Seq] = reservations[i].Attempt(en.Attempt)
	}
	return attempts, nil
}

// grantsOf returns what the row at entry seq took from each grant, or returned to it.
func (st *statementReader) grantsOf(a *ledger.Attempt, seq uint64) []ledger.Grant {
	if st.byJob {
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

func (st *statementReader) token(bucket ledger.BucketID) string {
	k := st.s.keys.Block(bucket, st.next).Uint(st.last)
	if st.byJob {
		k = k.Uint(uint64(st.net))
	}
	return st.s.db.PageToken(st.listName, k)
}

// Job returns the reservation of a wallet charge. The argument job is the charge's ID; it is unrelated to queue tasks.
func (s *Views) Job(ctx context.Context, tenant, job string) (*ledger.Reservation, error) {
	res, err := s.Reservation(ctx, ledger.JobKey(tenant, job))
	var r *ledger.Rejection
	if errors.As(err, &r) && r.Code == ledger.ReservationNotFound {
		return nil, &ledger.Rejection{
			Code: ledger.ReservationNotFound, Field: "job_id", Value: fmt.Sprintf("%.40q", job), Message: "has no charge and no hold",
		}
	}
	return res, err
}
