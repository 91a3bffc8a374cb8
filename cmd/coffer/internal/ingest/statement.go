package ingest

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Statement reads a payment channel's statement in ISO 20022 camt.053 or CSV format, optionally in a gzip or zip file.
// The whole file is validated before the first booking is emitted, so an invalid file books nothing. The file is
// therefore read more than once, and cannot be a pipe.
type Statement struct {
	Path string
	// Layout describes the columns of a CSV file.
	Layout Layout
	// From and To, if set, override the period in the file.
	From, To time.Time

	checked      bool // Check has validated the file
	valueFormats valueFormats
	unclear      map[int]bool // numbers of the entries whose transactions do not add up
}

// StatementSum summarizes a statement.
type StatementSum struct {
	// ID is the fingerprint of the file's content.
	ID string
	// From and To are the declared period, or else the dates of the first and last booking.
	From, To time.Time
	// Bookings counts the bookings, and Ignored counts the rows and entries of other types.
	Bookings, Ignored int
	// Skipped counts the ignored rows by type, as well as title, comment and summary rows.
	Skipped map[string]int
	// Warnings describes the doubt, and the hidden rows and the rounded amounts of a workbook.
	Warnings []string
	// Doubt is nil unless the first check of the file has found rows that may not be payments.
	Doubt *Doubt
	// Came and WentBack are the total amounts received and returned, in minor units by currency.
	Came, WentBack map[string]int64
	// Unclear counts the entries that may belong to a payment but cannot be booked. Problems describes
	// the first MaxShown of them.
	Unclear  int
	Problems []Reject
	// Partial is set if pages of the statement are missing. The absence of a payment from a partial statement proves
	// nothing.
	Partial bool
	// Columns is how the columns of a CSV file were read.
	Columns table.Mapping
}

// Booking is a statement booking with its line number.
type Booking struct {
	*cofferv1.StatementBooking
	Line int
	// Otherwise is a fallback: the same booking with an alternative payment id, or nil. The caller tries it if the
	// first id matches no payment.
	Otherwise *cofferv1.StatementBooking
}

// booking is a parsed booking that has no occurrence number yet. That number distinguishes identical bookings.
type booking struct {
	*cofferv1.StatementBooking
	line    int
	day     time.Time
	otherID string // alternative payment id, for Booking.Otherwise
}

// codeUnclear is the code for an entry or row that may belong to a payment but cannot be booked.
const codeUnclear = "UNCLEAR_ENTRY"

// Read validates the whole file and then calls visit, which may be nil, for each booking. All bytes read from the
// file are also written to the progress writer.
func (f *Statement) Read(progress io.Writer, visit func(line int, b *cofferv1.StatementBooking) error) (*StatementSum, error) {
	if !f.checked || visit == nil {
		if sum, err := f.Check(progress, nil); err != nil || visit == nil {
			return sum, err
		}
	}
	return f.read(progress, func(b Booking) error { return visit(b.Line, b.StatementBooking) })
}

// Each calls visit for each booking. Unlike Read, it provides Booking.Otherwise.
func (f *Statement) Each(visit func(Booking) error) (err error) {
	if !f.checked {
		_, err = f.Check(io.Discard, nil)
	}
	if err == nil {
		_, err = f.read(io.Discard, visit)
	}
	return err
}

// Check validates the whole file and returns its summary. If payments is not nil, Check fills it with the number of
// bookings by PaymentHash.
func (f *Statement) Check(progress io.Writer, payments map[uint64]uint32) (*StatementSum, error) {
	dates, err := table.NewDates(f.Layout.DateOrder)
	if err != nil {
		return nil, err
	}
	if err := checkLength(f.Path, f.Layout.Dialect); err != nil {
		return nil, err
	}
	f.valueFormats, f.unclear = valueFormats{table.NewNumbers(f.Layout.DecimalComma, f.Layout.DecimalPoint), dates, map[int]bool{}}, nil
	count := func(b Booking) error {
		if payments != nil && b.PaymentId != "" {
			payments[PaymentHash(b.PaymentId)]++
		}
		return nil
	}
	sum, err := f.read(progress, count)
	hasNewFormats := errors.Is(err, table.ErrAmbiguous) || len(f.valueFormats.booksNo) > 0
	if hasNewFormats || err == nil && len(f.unclear) > 0 { // repeat with the formats and unclear entries found by the first pass
		clear(payments)
		sum, err = f.read(progress, count)
	}
	f.checked = err == nil
	return sum, err
}

// PaymentHash returns the key under which Check counts a payment's bookings.
func PaymentHash(id string) uint64 { return ledger.Hash64(0, id) }

// Recognize returns the name of the built-in layout that matches the file's columns. If none does, it returns the
// name of a layout with only one missing column, or "".
func (f *Statement) Recognize() (closest string) {
	for _, name := range slices.Sorted(maps.Keys(Layouts)) {
		l := Layouts[name]
		l.Encoding = f.Layout.Encoding
		in, err := os.Open(f.Path)
		if err != nil {
			return ""
		}
		_, err = l.format().Open(in, l.options())
		if _ = in.Close(); err == nil {
			return name
		}
		if missing := new(table.MissingError); errors.As(err, &missing) && len(missing.Missing) == 1 {
			closest = name
		}
	}
	return closest
}

// AdoptUnits completes a layout whose columns were named one by one. Amounts are in minor units if their heading says
// so, or a built-in layout for the file does. That layout also supplies the report's headers and footers, and its types.
func (f *Statement) AdoptUnits() {
	if table.NamesMinorUnits(f.Layout.Columns["amount"] + f.Layout.Columns["credit"]) {
		f.Layout.MinorUnits = true
	}
	known := Layouts[f.Recognize()]
	if !known.MinorUnits || table.Fold(known.Columns["amount"]) != table.Fold(f.Layout.Columns["amount"]) {
		return
	}

	l := &f.Layout
	l.MinorUnits, l.hundredths, l.skipRows = true, known.hundredths, known.skipRows
	if l.Columns["type"] != "" {
		return
	}

	l.Columns["type"], l.Columns["side"] = known.Columns["type"], cmp.Or(l.Columns["side"], known.Columns["side"])
	l.headings = headings{known.headings.names, []string{"type", "side"}}
	l.Paid, l.Returned, l.Reversed, l.Review, l.Ignored = known.Paid, known.Returned, known.Reversed, known.Review, known.Ignored
	l.purchases = known.purchases
}

func (f *Statement) read(progress io.Writer, visit func(Booking) error) (*StatementSum, error) {
	in, err := os.Open(f.Path)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	content, err := f.Layout.format().Unpack(io.TeeReader(in, progress))
	if err != nil {
		return nil, err
	}
	fingerprint := sha256.New()
	text, err := f.Layout.format().Decode(io.TeeReader(content, fingerprint))
	if err != nil {
		return nil, err
	}
	sum := &StatementSum{Came: map[string]int64{}, WentBack: map[string]int64{}, Skipped: map[string]int{}}
	occurrences := map[uint64]uint32{}
	err = f.parse(text, sum, func(b booking) error { return sum.add(b, occurrences, visit) })
	if !f.From.IsZero() {
		sum.From = f.From
	}
	if !f.To.IsZero() {
		sum.To = f.To
	}
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF) || err != nil && strings.Contains(err.Error(), "unexpected EOF"):
		return nil, fmt.Errorf("it is truncated: %w", err)
	case err != nil:
		return nil, err
	case sum.Unclear == 0 && (sum.From.IsZero() || sum.To.IsZero()):
		return nil, errors.New("it has no payment bookings and declares no period; if nothing was booked, set the period with --from and --to")
	}
	sum.ID = hex.EncodeToString(fingerprint.Sum(nil)[:16])
	return sum, nil
}

// parse parses the whole input as XML or as a table.
func (f *Statement) parse(text *bufio.Reader, sum *StatementSum, emit func(booking) error) (err error) {
	head := headOf(text)
	if isXML(head) {
		f.unclear, err = readCAMT(text, f.unclear, sum, emit)
		return err
	}
	if err := f.Layout.check(); err != nil {
		if len(bytes.TrimSpace(head)) == 0 {
			return table.ErrEmpty
		}
		if other := table.Identify(string(head)); other != nil {
			return other
		}
		return err
	}
	return readColumns(text, &f.Layout, &f.valueFormats, !f.checked, sum, emit)
}

func headOf(text *bufio.Reader) []byte {
	head, _ := text.Peek(4 << 10) // a read error is reported later, by the parser
	return head
}

func isXML(head []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(head), []byte("<")) }

// add adds a booking to the totals, assigns its occurrence number and passes it to visit. The occurrences map counts
// the identical bookings so far, by hash.
func (s *StatementSum) add(b booking, occurrences map[uint64]uint32, visit func(Booking) error) error {
	direction := "came"
	sums := s.Came
	if b.Returned {
		direction, sums = "back", s.WentBack
	}
	total := sums[b.Currency] + b.AmountMinor
	if total < 0 {
		return fmt.Errorf("line %d: the sum of all amounts is too large", b.line)
	}
	if s.Bookings++; s.Bookings > maxLines {
		return fmt.Errorf("it has more than %d bookings; split it", maxLines)
	}
	sums[b.Currency] = total
	s.extendPeriod(b.day, b.day)
	b.Date = b.day.Format(time.DateOnly)
	number := func(m *cofferv1.StatementBooking) {
		// The keys of consecutive days are consecutive.
		key := ledger.Hash64(uint64(b.AmountMinor), direction, m.PaymentId, b.RefundId, b.ChannelReference, b.Currency)
		key += uint64(b.day.Unix() / (24 * 60 * 60))
		occurrences[key]++

		m.Occurrence = occurrences[key]
		for day := range uint64(2*payment.MaxShiftDays + 1) {
			m.NearbyOccurrence += occurrences[key-payment.MaxShiftDays+day]
		}
	}
	number(b.StatementBooking)
	out := Booking{StatementBooking: b.StatementBooking, Line: b.line}
	if b.otherID != "" {
		out.Otherwise = &cofferv1.StatementBooking{
			PaymentId: b.otherID, ChannelReference: b.ChannelReference, AmountMinor: b.AmountMinor, Currency: b.Currency, Returned: b.Returned, Date: b.Date,
			OriginalAmountMinor: b.OriginalAmountMinor, OriginalCurrency: b.OriginalCurrency,
		}
		number(out.Otherwise)
	}
	return visit(out)
}

// ignore counts a row or an entry of a known type that is not booked.
func (s *StatementSum) ignore(kind string) {
	s.Ignored++
	s.Skipped[strings.Clone(kind)]++
}

func (s *StatementSum) addUnclear(problem Reject) {
	if s.Unclear++; len(s.Problems) < MaxShown {
		problem.Code = codeUnclear
		s.Problems = append(s.Problems, problem)
	}
}

func (s *StatementSum) extendPeriod(from, to time.Time) {
	p := period{s.From, s.To}
	p.add(from, to)
	s.From, s.To = p.from, p.to
}

// period is a range of days. A zero time means that the bound is unknown.
type period struct{ from, to time.Time }

func (p *period) add(from, to time.Time) {
	if !from.IsZero() && (p.from.IsZero() || from.Before(p.from)) {
		p.from = from
	}
	if to.After(p.to) {
		p.to = to
	}
}
