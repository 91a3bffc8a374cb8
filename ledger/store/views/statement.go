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
	v, err := s.Budget(ctx, id)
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

// Statement returns a page of a wallet's statement for the inclusive range from..cutoff: the entries that moved funds
// with their running balance, and the opening and closing balances of the whole statement. A zero from means the
// beginning.
//
// A statement with a cutoff is final, like a Replay. With a zero cutoff it is a snapshot: the first page fixes the
// end, and the page token carries it to later pages.
func (s *Views) Statement(ctx context.Context, id ledger.BudgetID, from, cutoff time.Time, p db.Page) (*Statement, string, error) {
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
	list := fmt.Sprintf("statement/%s/%s/%d/%d", id.Tenant, id, schema.UnixMilli(from), schema.UnixMilli(cutoff))
	rest, size, err := s.db.OpenPage(p, list, s.keys.Table(schema.TableBlock).Bucket(bucket).All())
	if err != nil {
		return nil, "", err
	}
	var view *Statement
	var next string
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		st := &statementReader{s: s, r: r, list: list, size: size, view: &Statement{Grants: map[uint64][]ledger.Grant{}, From: from.UTC(), Cutoff: cutoff.UTC(), Snapshot: cutoff.IsZero()}}
		if cutoff.IsZero() {
			st.view.Cutoff = now.Truncate(time.Millisecond)
		}
		if p.Token != "" {
			k := s.keys.Read(rest.Begin[:len(rest.Begin)-1], schema.TableBlock)
			k.Bucket()
			if st.next, st.last = k.Uint(), k.Uint(); k.End() != nil {
				return db.BadToken(p.Token)
			}
		}
		if next, err = st.run(bucket, from, cutoff); err == nil {
			err = st.loadGrants()
		}
		view = st.view
		return err
	})
	return view, next, err
}

// statementReader reads one page of a statement in one transaction. next is the sequence number of the next entry to
// read, and last that of the statement's last entry.
type statementReader struct {
	s          *Views
	r          kv.Reader
	list       string
	size       int
	next, last uint64
	view       *Statement
	hasGrants  bool // the wallet has or had grants
}

func (st *statementReader) run(bucket ledger.BucketID, from, cutoff time.Time) (next string, err error) {
	def, row := st.r.Get(st.s.keys.Budget(bucket.Budget)), st.r.Get(st.s.keys.Bucket(bucket))
	b, err := BudgetIn(def, bucket.Budget)
	if err != nil {
		return "", err
	}
	if st.view.Wallet = *b; b.Kind != ledger.KindWallet {
		return "", notAWallet(b)
	}
	v, err := db.Wanted(row, "bucket "+bucket.String())
	if err != nil {
		return "", err
	}
	head, err := schema.DecodeBucket(bucket, v)
	if err != nil {
		return "", schema.Corrupt("bucket "+bucket.String(), err)
	}
	st.hasGrants = head.Grants != nil
	begin, err := st.s.Begin(st.r, bucket)
	if err != nil {
		return "", err
	}
	if err := checkNotArchived(&begin, from, cutoff); err != nil {
		return "", err
	}
	first := begin.Seq + 1
	if from.IsZero() && begin.Seq > 0 {
		st.view.From = begin.Until.UTC() // earlier entries are in the archive
	}
	if !from.IsZero() {
		if first, err = st.s.FirstSince(st.r, bucket, head.Seq, from.UnixMilli()); err != nil {
			return "", err
		}
	}
	if st.last == 0 {
		st.last, st.next = head.Seq, first
		if !cutoff.IsZero() {
			after, err := st.s.FirstSince(st.r, bucket, head.Seq, cutoff.UnixMilli()+1)
			if err != nil {
				return "", err
			}
			st.last = after - 1
		}
	}
	if st.next <= begin.Seq {
		return "", &ledger.Rejection{
			Code: ledger.Gone, Field: "page_token", Limit: "from " + begin.Until.Format(time.RFC3339Nano) + " on",
			Message: "refers to entries that were archived after the previous page; start again from the first page",
		}
	}
	if st.view.Opening, err = st.s.balancesAt(st.r, bucket, first-1, &begin); err != nil {
		return "", err
	}
	if st.view.Closing, err = st.s.balancesAt(st.r, bucket, st.last, &begin); err != nil {
		return "", err
	}
	return st.rows(bucket)
}

// checkNotArchived rejects a from or cutoff in the archived period. A zero from means the oldest entry in the store.
func checkNotArchived(b *schema.Begin, from, cutoff time.Time) error {
	for _, f := range [...]struct {
		name string
		at   time.Time
	}{{"from_time", from}, {"cutoff_time", cutoff}} {
		if !f.at.IsZero() && f.at.Before(b.Until) {
			return &ledger.Rejection{
				Code: ledger.Gone, Field: f.name, Value: f.at.UTC().Format(time.RFC3339Nano), Limit: "from " + b.Until.Format(time.RFC3339Nano) + " on",
				Message: "is in a period whose entries are in the archive",
			}
		}
	}
	return nil
}

// balancesAt returns a bucket's balances after entry seq, or its starting balances if seq precedes the stored
// entries.
func (s *Views) balancesAt(r kv.Reader, bucket ledger.BucketID, seq uint64, begin *schema.Begin) (ledger.Balances, error) {
	if seq <= begin.Seq {
		return begin.Balances, nil
	}
	b, err := s.blockWith(r, bucket, seq)
	if err != nil {
		return ledger.Balances{}, err
	}
	return b.Entries[seq-b.First].After, nil
}

// rows reads the page's entries, omitting those that move no funds, such as extensions and freezes.
func (st *statementReader) rows(bucket ledger.BucketID) (next string, err error) {
	for scanned := 0; st.next <= st.last && st.next > 0; {
		b, err := st.s.blockWith(st.r, bucket, st.next)
		if err != nil {
			return "", err
		}
		for _, en := range b.Entries[st.next-b.First:] {
			if en.Seq > st.last {
				return "", nil
			}
			if en.Delta != (ledger.Balances{}) {
				if len(st.view.Rows) == st.size {
					return st.token(bucket), nil
				}
				st.view.Rows = append(st.view.Rows, Entry{Entry: en, Bucket: bucket, Time: b.Time})
			}
			st.next++
			scanned++
		}
		if scanned >= maxListScan && st.next <= st.last {
			return st.token(bucket), nil
		}
	}
	return "", nil
}

func (st *statementReader) token(bucket ledger.BucketID) string {
	return st.s.db.PageToken(st.list, st.s.keys.Block(bucket, st.next).Uint(st.last))
}

// Job returns the reservation of a wallet charge.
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
