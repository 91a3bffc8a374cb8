package views

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxStatementDays is the most days on a page. Each costs one search of the wallet's blocks.
const maxStatementDays = 100

// StatementDay is what has changed a wallet on one calendar day.
type StatementDay struct {
	// Date is the day, such as 2026-04-15.
	Date string
	// Opening and Closing are the balances at its two ends.
	Opening, Closing ledger.Balances
	// Expired is what was written off, less what was restored. It is set for [StatementQuery.WithExpired].
	Expired int64
}

// StatementByDay is like [Views.QueryStatement], but lists the days of a time zone instead of rows, from the wallet's
// creation on. It always covers the archive, and its opening and closing balances are those of a statement by job.
func (s *Views) StatementByDay(ctx context.Context, q StatementQuery, zone *time.Location, p db.Page) (*Statement, string, error) {
	view, err := s.beginStatement(ctx, &q)
	if err != nil {
		return nil, "", err
	}

	var wallet *ledger.Budget
	var head *ledger.Bucket
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		wallet, head, err = s.readWallet(r, q.Wallet)
		return err
	})
	if err != nil {
		return nil, "", err
	}
	view.Wallet = *wallet

	days := dayPage{s: s, q: &q, calendar: ledger.Limit{Per: ledger.PerDay, Zone: zone.String()}, end: view.Cutoff}
	created, _ := days.calendar.Window(view.Wallet.Created)
	days.start = ledger.Later(q.From.Truncate(time.Millisecond), created)
	if view.Snapshot { // an entry's time may be slightly ahead of the clock
		days.end = ledger.Later(days.end, head.Time)
	}
	if err := days.open(p); err != nil {
		return nil, "", err
	}
	if days.end.Before(days.start) { // the period ends before the wallet's first day
		return view, "", nil
	}

	ends := days.take()
	times := slices.Concat([]time.Time{days.start.Add(-time.Millisecond)}, ends, []time.Time{days.end})
	positions, err := s.Positions(ctx, []ledger.Bucket{*head}, times)
	if err != nil {
		return nil, "", err
	}

	at := positions[0]
	view.Cutoff = days.end
	view.Opening, view.Closing = withoutHolds(at[0].Balances), withoutHolds(at[len(at)-1].Balances)

	for i := 1; i < len(ends); i++ {
		view.Days = append(view.Days, StatementDay{Date: ends[i].In(zone).Format(time.DateOnly), Opening: at[i].Balances, Closing: at[i+1].Balances})
	}
	if q.WithExpired {
		if err := s.addExpired(ctx, head.ID, view.Days, at[1:]); err != nil {
			return nil, "", err
		}
	}
	if q.NewestFirst {
		slices.Reverse(view.Days)
	}
	return view, days.token(), nil
}

// addExpired sets Expired of ascending days, each of which lies between two of the positions. Balances do not tell an expiry
// from a withdrawal, so it reads the entries.
func (s *Views) addExpired(ctx context.Context, id ledger.BucketID, days []StatementDay, at []Position) error {
	var spans []Span
	var active []*StatementDay
	for i := range days {
		if at[i].Seq < at[i+1].Seq {
			spans = append(spans, Span{Bucket: id, From: at[i], To: at[i+1]})
			active = append(active, &days[i])
		}
	}

	return s.ScanSpans(ctx, spans, func(i int, scan BlockScanner) error {
		return scan(func(b *ledger.Block) error {
			for j := range b.Entries {
				active[i].Expired += report.Expired(&b.Entries[j])
			}
			return nil
		})
	})
}

// dayPage selects the days of one page.
type dayPage struct {
	s        *Views
	q        *StatementQuery
	calendar ledger.Limit
	size     int
	// start and end are the first and last milliseconds of the period, and next lies in the day that is listed next.
	start, end, next time.Time
}

func (d *dayPage) listName() string { return d.q.listName() + "/days/" + d.calendar.Zone }

func (d *dayPage) prefix() schema.Key {
	return d.s.keys.Table(schema.TableBlock).Bucket(ledger.BucketID{Budget: d.q.Wallet})
}

func (d *dayPage) finished() bool { return d.next.Before(d.start) || d.next.After(d.end) }

func (d *dayPage) open(p db.Page) error {
	key, size, err := d.s.db.ParsePage(p, d.listName(), d.prefix().All())
	d.size, d.next = min(size, maxStatementDays), d.start
	if d.q.NewestFirst {
		d.next = d.end
	}
	if key == nil {
		return err
	}

	k := d.s.keys.Read(key, schema.TableBlock)
	k.Bucket()
	d.next, d.end = time.UnixMilli(int64(k.Uint())).UTC(), time.UnixMilli(int64(k.Uint())).UTC()
	if k.End() != nil || d.finished() {
		return db.BadToken(p.Token)
	}
	return nil
}

// take returns the millisecond before the page's earliest day, and the last millisecond of each day, ascending.
func (d *dayPage) take() (ends []time.Time) {
	earliest := d.end
	for len(ends) < d.size && !d.finished() {
		first, following := d.calendar.Window(d.next)
		earliest = slices.MinFunc([]time.Time{earliest, first}, time.Time.Compare)
		ends = append(ends, slices.MinFunc([]time.Time{following.Add(-time.Millisecond), d.end}, time.Time.Compare))

		d.next = following
		if d.q.NewestFirst {
			d.next = first.Add(-time.Millisecond)
		}
	}

	ends = append(ends, ledger.Later(earliest, d.start).Add(-time.Millisecond))
	slices.SortFunc(ends, time.Time.Compare)
	return ends
}

func (d *dayPage) token() string {
	if d.finished() {
		return ""
	}
	return d.s.db.PageToken(d.listName(), d.prefix().Uint(uint64(d.next.UnixMilli())).Uint(uint64(d.end.UnixMilli())))
}
