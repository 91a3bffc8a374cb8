package views

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
)

const (
	// A page of totals ends once it has read totalledPages times its size in charges, or has as many totals, and after
	// maxTotalledEntries that were read one by one, or maxTotalledParts.
	totalledPages      = 10
	maxTotalledEntries = totalledPages * maxListScan
	maxTotalledParts   = 2000
)

// StatementTotal is what the charges and orders with one value of an attribute have spent, less refunds.
type StatementTotal struct {
	// Date is the day, or "" if the totals are not by day.
	Date, Value  string
	Count, Spent int64
	Tokens       ledger.Tokens
}

// Grouping says by which attribute totals are divided, and which charges they leave out.
type Grouping = charges.Grouping

// StatementTotals returns a page of the sums of a statement by job, by the value of an attribute, and by day unless zone
// is nil. It uses the totals that the index keeps of a large wallet, unless by has a filter. The caller adds up all pages:
// a refund may be on another page than its charge.
func (s *Views) StatementTotals(
	ctx context.Context, q StatementQuery, by Grouping, zone *time.Location, p db.Page,
) (_ *Statement, next string, err error) {
	q.ByCharge = true
	list := q.listName() + "/totals"
	if by.Where.Name != "" {
		list += "/" + by.Where.Name + "=" + by.Where.Value
	}

	st := &totalsReader{
		statementReader: s.newStatementReader(q, list),
		by:              by,
		stored:          charges.Reader{DB: s.db, Wallet: q.Wallet, Attribute: by.By, Zone: zone},
		groups:          map[[2]string]int{},
	}
	defer st.archive.Close()

	if err := st.open(ctx, p); err != nil {
		return nil, "", err
	}
	if st.view, err = s.beginStatement(ctx, &q); err != nil {
		return nil, "", err
	}
	if err := st.findBounds(ctx); err != nil {
		return nil, "", err
	}
	if err := st.addParts(ctx); err != nil {
		return nil, "", err
	}

	// The total of a charge may have cancelled all that had one value.
	st.view.Totals = slices.DeleteFunc(st.view.Totals, func(t StatementTotal) bool {
		return charges.Line{Count: t.Count, Spent: t.Spent, Tokens: t.Tokens}.IsEmpty()
	})

	st.view.Opening, st.view.Closing = withoutHolds(st.view.Opening), withoutHolds(st.view.Closing)
	return st.view, st.token(), nil
}

// totalsReader reads one page of totals. It divides the statement into parts that are totalled, and gaps between them.
type totalsReader struct {
	*statementReader
	by     Grouping
	stored charges.Reader
	// hasParts is false if the statement is one gap.
	hasParts bool
	// groups holds the index of each of the view's totals, by date and value.
	groups map[[2]string]int
	// undated holds the lines that belong to the day of an earlier entry.
	undated []undatedLine
	// chargesRead counts the charges that were read one by one.
	chargesRead int
}

type undatedLine struct {
	charges.Line
	countedAt uint64
}

func (st *totalsReader) open(ctx context.Context, p db.Page) (err error) {
	if err := st.openPage(p); err != nil || st.by.Where.Name != "" {
		return err
	}

	st.hasParts, err = st.stored.HasTotals(ctx)
	return err
}

func (st *totalsReader) addParts(ctx context.Context) error {
	began := time.Now()
	deadline, hasDeadline := ctx.Deadline()
	for parts := 1; st.wantsMore(); parts++ {
		if err := st.addNext(ctx); err != nil {
			return err
		}
		if err := st.addUndated(ctx); err != nil {
			return err
		}

		outOfTime := hasDeadline && time.Since(began) > time.Until(deadline) // the archive may be slow
		hasSize := max(st.chargesRead, len(st.groups)) >= totalledPages*st.size
		st.full = outOfTime || hasSize || st.scanned >= maxTotalledEntries || parts == maxTotalledParts
	}
	return nil
}

// addNext adds the part or the gap at the next entry, and moves past it.
func (st *totalsReader) addNext(ctx context.Context) error {
	part, err := st.nextPart(ctx)
	if err != nil {
		return err
	}
	if part == nil {
		return st.addGap(ctx)
	}

	for _, l := range part.Lines {
		st.addLine(l, part.Date)
	}
	st.skip(part.Last - part.First + 1)
	return nil
}

func (st *totalsReader) nextPart(ctx context.Context) (*charges.Part, error) {
	if !st.hasParts {
		return nil, nil
	}
	if st.q.NewestFirst {
		return st.stored.Longest(ctx, st.next, st.first)
	}
	return st.stored.Longest(ctx, st.next, st.last)
}

func (st *totalsReader) skip(entries uint64) {
	if st.q.NewestFirst {
		st.next -= entries
	} else {
		st.next += entries
	}
}

// skipGap moves to the next part, and returns the entries that it has passed. It passes at most a hold and a settlement
// for each row of a page.
func (st *totalsReader) skipGap(ctx context.Context) (first, last uint64, err error) {
	first, last = st.next, st.next
	for range 2 * st.size {
		first, last = min(first, st.next), max(last, st.next)
		st.skip(1)
		if st.finished() {
			break
		}

		part, err := st.nextPart(ctx)
		if err != nil || part != nil {
			return first, last, err
		}
	}
	return first, last, nil
}

// addGap reads the entries up to the next part one by one, as a statement of their own.
func (st *totalsReader) addGap(ctx context.Context) error {
	first, last, err := st.skipGap(ctx)
	if err != nil {
		return err
	}

	gap := *st.statementReader
	gap.q.NewestFirst, gap.view = false, &Statement{}
	gap.statementPage = statementPage{first: first, last: last, next: first, size: int(last - first + 1)}
	if err := gap.readRows(ctx); err != nil {
		return err
	}
	attempts, err := gap.readAttempts(ctx)
	if err != nil {
		return err
	}

	for i := range gap.rows {
		en := &gap.rows[i]
		if en.Order == "" {
			continue
		}

		for _, l := range st.by.LinesAt(&en.Entry, attempts[en.Seq], first, last) {
			st.addLine(l, st.stored.Date(en.Time))
		}
	}

	st.scanned += gap.scanned
	st.chargesRead += len(gap.rows)
	return nil
}

// addLine adds a line whose own entries are on the given day. A charge counts with its net cost on the day of its first
// entry in the statement: 30 on Monday and a refund of 10 on Tuesday make 20 on Monday.
func (st *totalsReader) addLine(l charges.Line, date string) {
	l, countedAt := l.Since(st.first)
	if countedAt != 0 && st.stored.Zone != nil {
		st.undated = append(st.undated, undatedLine{l, countedAt})
		return
	}
	st.addTotal(l, date)
}

func (st *totalsReader) addTotal(l charges.Line, date string) {
	key := [2]string{date, l.Value}
	if _, ok := st.groups[key]; !ok {
		st.groups[key] = len(st.view.Totals)
		st.view.Totals = append(st.view.Totals, StatementTotal{Date: date, Value: l.Value})
	}

	total := &st.view.Totals[st.groups[key]]
	total.Count += l.Count
	total.Spent += l.Spent
	total.Tokens = total.Tokens.Plus(l.Tokens)
}

// addUndated looks up the days of the undated lines, and adds the lines.
func (st *totalsReader) addUndated(ctx context.Context) error {
	dates, err := db.ReadEach(ctx, st.s.db, st.undated, searchesPerTx, st.storedDate)
	if err != nil {
		return err
	}

	for i, l := range st.undated {
		if dates[i] == "" {
			b, err := st.archive.blockAt(ctx, place{st.bucket, l.countedAt})
			if err != nil {
				return err
			}
			dates[i] = st.stored.Date(b.Time)
		}
		st.addTotal(l.Line, dates[i])
	}

	st.chargesRead += len(st.undated)
	st.undated = nil
	return nil
}

// storedDate returns the day of the entry at which a line counts, or "" if only the archive knows it.
func (st *totalsReader) storedDate(r kv.Reader, l undatedLine) (string, error) {
	if l.countedAt <= st.archived {
		return st.stored.DateOf(r, l.countedAt, st.first)
	}

	b, err := st.s.awaitBlock(st.s.LastBlock(r, st.bucket, l.countedAt), l.countedAt)
	if b == nil {
		return "", err
	}
	return st.stored.Date(b.Time), nil
}
