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

// StatementQuery selects a wallet's statement.
type StatementQuery struct {
	Wallet ledger.BudgetID
	// From and Cutoff are the ends of the period, both included. Either may be zero.
	From, Cutoff time.Time
	// ByCharge gives each charge or order one row, with its net cost in the period. Holds are not costs, so the Available
	// amount of every balance then includes held credits.
	ByCharge    bool
	NewestFirst bool
	// WithArchive covers archived entries too. Otherwise the statement starts after them, and a time among them is
	// rejected with GONE.
	WithArchive bool
	// WithExpired has a statement by day read all entries of its days, to tell what has expired.
	WithExpired bool
}

// Statement returns a page of a wallet's statement for a period, both ends included. The page lists the entries that
// moved funds, with their running balance, and has the opening and closing balances of the whole statement. If the
// start time is zero, the statement starts at the oldest entry in the store.
//
// A statement with a cutoff is final: reading it again gives the same result. With a zero cutoff it is a snapshot: the
// first page fixes the end, and the page token carries it to later pages.
func (s *Views) Statement(ctx context.Context, id ledger.BudgetID, from, cutoff time.Time, p db.Page) (*Statement, string, error) {
	return s.QueryStatement(ctx, StatementQuery{Wallet: id, From: from, Cutoff: cutoff}, p)
}

// QueryStatement is like [Views.Statement], with more choices. A page reads its own entries and their charges, and one
// search for each end of the period that is given. An unreadable archive file yields GONE.
func (s *Views) QueryStatement(ctx context.Context, q StatementQuery, p db.Page) (*Statement, string, error) {
	view, err := s.beginStatement(ctx, &q)
	if err != nil {
		return nil, "", err
	}

	st := s.newStatementReader(q, q.listName())
	st.view = view
	defer st.archive.Close()

	if err := st.openPage(p); err != nil {
		return nil, "", err
	}
	if err := st.findBounds(ctx); err != nil {
		return nil, "", err
	}
	if err := st.readRows(ctx); err != nil {
		return nil, "", err
	}
	if err := st.describeRows(ctx); err != nil {
		return nil, "", err
	}
	return view, st.token(), nil
}

// beginStatement validates the period and makes its cutoff final. It returns a statement with only the period.
func (s *Views) beginStatement(ctx context.Context, q *StatementQuery) (*Statement, error) {
	view := &Statement{From: q.From.UTC(), Cutoff: q.Cutoff.UTC(), Snapshot: q.Cutoff.IsZero()}
	if view.Snapshot {
		view.Cutoff = s.db.Clock().UTC()
	}
	if q.From.After(view.Cutoff) {
		return nil, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "from_time", Value: view.From.Format(time.RFC3339Nano),
			Limit: "up to the cutoff, " + view.Cutoff.Format(time.RFC3339Nano), Message: "is after the cutoff",
		}
	}

	if view.Snapshot {
		view.Cutoff = view.Cutoff.Truncate(time.Millisecond)
		return view, nil
	}
	return view, s.Finalize(ctx, q.Wallet, q.Cutoff)
}

// listName returns the name to which the query's page tokens are bound.
func (q *StatementQuery) listName() string {
	name := fmt.Sprintf("statement/%s/%s/%d/%d", q.Wallet.Tenant, q.Wallet, schema.UnixMilli(q.From), schema.UnixMilli(q.Cutoff))
	if q.ByCharge {
		name += "/jobs"
	}
	if q.NewestFirst {
		name += "/newest"
	}
	if q.WithArchive {
		name += "/archive"
	}
	return name
}

// readWallet returns a wallet and its bucket as they are stored, without the renewals and expiries that are due.
func (s *Views) readWallet(r kv.Reader, id ledger.BudgetID) (*ledger.Budget, *ledger.Bucket, error) {
	bucket := ledger.BucketID{Budget: id}
	budgetRow, bucketRow := r.Get(s.keys.Budget(id)), r.Get(s.keys.Bucket(bucket))

	b, err := AwaitBudget(budgetRow, id)
	if err != nil {
		return nil, nil, err
	}
	if b.Kind != ledger.KindWallet {
		return nil, nil, notAWallet(b)
	}

	raw, err := db.RequireRow(bucketRow, "bucket "+bucket.String())
	if err != nil {
		return nil, nil, err
	}
	head, err := schema.DecodeBucket(bucket, raw)
	return b, &head, schema.CorruptIf("bucket "+bucket.String(), err)
}

// statementReader reads one page of a statement. Entries are identified by their sequence numbers. They never change, so
// the steps need not share a transaction.
type statementReader struct {
	s       *Views
	q       StatementQuery
	bucket  ledger.BucketID
	archive *Reading
	view    *Statement
	// list is the name to which page tokens are bound.
	list string

	statementPage
	// resumed is set after the first page. The token then gives next, last and net.
	resumed bool
	// archived is the last entry that is known to have left the store.
	archived uint64
	// net is the sum of the rows so far, including earlier pages. Only a statement by job needs it.
	net int64
}

// newStatementReader returns a reader without a view. The caller closes its archive.
func (s *Views) newStatementReader(q StatementQuery, list string) *statementReader {
	return &statementReader{s: s, q: q, bucket: ledger.BucketID{Budget: q.Wallet}, list: list, archive: s.ReadArchive()}
}

func (st *statementReader) openPage(p db.Page) error {
	key, size, err := st.s.db.ParsePage(p, st.list, st.s.keys.Table(schema.TableBlock).Bucket(st.bucket).All())
	st.size, st.resumed = size, key != nil
	if !st.resumed {
		return err
	}

	k := st.s.keys.Read(key, schema.TableBlock)
	k.Bucket()
	st.next, st.last = k.Uint(), k.Uint()
	if st.q.ByCharge {
		st.net = int64(k.Uint())
	}
	if k.End() != nil {
		return db.BadToken(p.Token)
	}
	return nil
}

// token returns the token of the next page, or "" after the last.
func (st *statementReader) token() string {
	if st.finished() {
		return ""
	}

	k := st.s.keys.Block(st.bucket, st.next).Uint(st.last)
	if st.q.ByCharge {
		k = k.Uint(uint64(st.net))
	}
	return st.s.db.PageToken(st.list, k)
}

// Charge returns the reservation of a wallet charge. The argument job is the charge's ID; it is unrelated to queue tasks.
func (s *Views) Charge(ctx context.Context, tenant, job string) (*ledger.Reservation, error) {
	res, err := s.Reservation(ctx, ledger.ChargeKey(tenant, job))
	var r *ledger.Rejection
	if errors.As(err, &r) && r.Code == ledger.ReservationNotFound {
		return nil, &ledger.Rejection{
			Code: ledger.ReservationNotFound, Field: "job_id", Value: fmt.Sprintf("%.40q", job), Message: "has no charge and no hold",
		}
	}
	return res, err
}
