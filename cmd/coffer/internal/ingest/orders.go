package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// maxBenefits is the server's limit on benefits per reconciled order.
const maxBenefits = 128

// Orders reads an order export from another system: a CSV file with one row per order, benefit or item. The file is
// read more than once, so it cannot be a pipe.
type Orders struct {
	Path string
	// Columns maps column keys to headings. Omitted keys use their default headings.
	Columns map[string]string
	// Paid and Cancelled list values of the state column, compared case-insensitively.
	Paid, Cancelled []string
	// Refunded lists the states of orders that were paid and refunded in full.
	Refunded []string
	// Open lists the states of orders that are not compared. If Open is nil, the usual ones apply. An unlisted state
	// is an error.
	Open []string
	// Currency applies if the file has no currency column.
	Currency string
	// DecimalComma declares that amounts use a decimal comma, as in 1.355,90.
	DecimalComma bool
	// IncludesGiftCards declares that the paid and refunded amounts include gift cards and store credit.
	IncludesGiftCards bool
	// ExcludesGiftCards declares the opposite. If neither is set, the amounts may or may not include them.
	ExcludesGiftCards bool
	// Warnings describes the hidden rows and the rounded amounts of a workbook. Read sets it.
	Warnings []string
	Dialect

	// Mapping is how Read has read the columns.
	Mapping table.Mapping

	headings headings
	numbers  *table.Numbers // set once the whole file has been validated
}

// OrdersSum summarizes an order file.
type OrdersSum struct {
	Orders int
	// Open is the number of open orders, which are not compared.
	Open int

	skipped *valueCounts // a pointer instead of a map, so that OrdersSum values can be compared with ==
}

// Skipped returns the counts of open orders by state and of non-data rows by kind.
func (s *OrdersSum) Skipped() map[string]int {
	if s.skipped == nil {
		return nil
	}
	return *s.skipped
}

// orderState classifies a value of the state column. If a state is listed in several classes, the class that comes
// first below applies.
type orderState int

const (
	orderUnknown orderState = iota
	orderPaid
	orderCancelled
	orderRefunded
	orderOpen
)

// defaultOpenStates applies if Orders.Open is nil.
var defaultOpenStates = []string{"new", "open", "created", "draft", "pending", "pending payment", "awaiting payment", "unpaid", "authorized", "processing", "on hold"}

// orderColumns lists each column key with its default heading. The first two are required.
var orderColumns = [...][2]string{
	{"order", "order_id"}, {"state", "state"}, {"paid", "paid"}, {"refunded", "refunded"}, {"benefit", "benefit_key"}, {"amount", "benefit"}, {"currency", "currency"},
}

// open reads the header.
func (f *Orders) open(in io.Reader) (*table.Reader, error) {
	opt := table.Options{BareQuotes: true, IsData: func(r *table.Row) bool { return r.Get("order") != "" && r.Get("state") != "" }}
	var keys []string
	for i, c := range orderColumns {
		column := table.Column{Key: c[0], Names: []string{c[1]}, Optional: i >= 2}
		if name, named := f.Columns[c[0]]; named {
			column = f.headings.column(c[0], name)
		}
		keys, opt.Columns = append(keys, c[0]), append(opt.Columns, column)
	}
	if err := checkKeys(f.Columns, keys); err != nil {
		return nil, err
	}
	t, err := f.format().Open(in, opt)
	switch {
	case err != nil:
		return nil, err
	case t.Has("paid") != t.Has("refunded"):
		return nil, errors.New("the file has only one of the columns paid and refunded, but both are required; specify the other with --column")
	case t.Has("benefit") && !t.Has("amount"):
		return nil, errors.New("the file has a benefit key column but no amount column; specify it with --column amount=NAME")
	case (t.Has("paid") || t.Has("amount")) && !t.Has("currency") && f.Currency == "":
		return nil, errors.New("the file has amounts but no currency column; specify it with --column currency=NAME, or pass --currency")
	}
	return t, nil
}

// Read validates the whole file and then calls visit, which may be nil, for each order. All bytes read from the file
// are also written to the progress writer.
func (f *Orders) Read(progress io.Writer, visit func(*cofferv1.OrderLine) error) (*OrdersSum, error) {
	if f.numbers == nil || visit == nil {
		if err := checkLength(f.Path, f.Dialect); err != nil {
			return nil, err
		}

		numbers := table.NewNumbers(f.DecimalComma, f.DecimalPoint)
		none := func(*cofferv1.OrderLine) error { return nil }
		sum, err := f.read(progress, &numbers, none)
		if errors.Is(err, table.ErrAmbiguous) { // retry with the formats inferred by the first pass
			sum, err = f.read(progress, &numbers, none)
		}
		if err != nil {
			return sum, err
		}
		if f.numbers = &numbers; visit == nil {
			return sum, nil
		}
	}
	return f.read(progress, f.numbers, visit)
}

// orderRows groups the rows of an order file into orders.
type orderRows struct {
	*Orders
	table   *table.Reader
	numbers *table.Numbers
	states  map[string]orderState
	visit   func(*cofferv1.OrderLine) error
	sum     OrdersSum
	unknown valueCounts         // number of orders in each unrecognized state
	seen    map[uint64]struct{} // hashes of the order IDs so far
	current *cofferv1.OrderLine // the latest order, which further rows may still extend
}

func (f *Orders) read(progress io.Writer, numbers *table.Numbers, visit func(*cofferv1.OrderLine) error) (*OrdersSum, error) {
	in, err := os.Open(f.Path)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	t, err := f.open(io.TeeReader(in, progress))
	if err != nil {
		return nil, err
	}
	f.Mapping = t.Mapping()
	open := f.Open
	if open == nil {
		open = defaultOpenStates
	}
	r := &orderRows{
		Orders: f, table: t, numbers: numbers, states: classify[orderState](f.Paid, f.Cancelled, f.Refunded, open), visit: visit,
		sum: OrdersSum{skipped: &valueCounts{}}, unknown: valueCounts{}, seen: map[uint64]struct{}{},
	}
	switch err = eachRow(t, f.numbers == nil, r.add); {
	case err != nil:
	case r.current == nil:
		err = errors.New("it has no orders")
	case len(r.unknown) > 0:
		err = fmt.Errorf("it has orders in unknown states: %v; classify them with --paid, --refunded, --cancelled or --open", r.unknown)
	default:
		err = visit(r.current)
	}
	maps.Copy(*r.sum.skipped, t.Skipped)
	f.Warnings = t.Warnings()
	return &r.sum, err
}

// add adds a row to the current order or starts a new order.
func (r *orderRows) add(row *table.Row) error {
	id, state, cur := row.Get("order"), row.Get("state"), r.current
	own := func(key string) string { // a merged cell counts in its first row
		if row.Cell(key).IsCopy() {
			return ""
		}
		return row.Get(key)
	}

	if cur != nil && id == cur.OrderId && own("state")+own("paid")+own("refunded") == "" { // another item of the same order
		if own("amount") == "" {
			if cur.State != cofferv1.OrderState_ORDER_STATE_PAID {
				return nil
			}
			return r.requireBenefitAmount(row)
		}
		benefits, err := r.benefits(row, cur.Currency)
		return cmp.Or(err, r.appendBenefits(row, benefits))
	}
	line, err := r.parseOrder(row)
	switch {
	case err != nil:
		return err
	case cur != nil && id == cur.OrderId:
		if cur.State != line.State || cur.GetPaidMinor() != line.GetPaidMinor() || cur.GetRefundedMinor() != line.GetRefundedMinor() {
			return row.Annotate("order", fmt.Errorf("order %.60q has a different state or amounts than on the previous line", id))
		}
		return r.appendBenefits(row, line.Benefits)
	}
	hash := ledger.Hash64(0, id)
	if _, duplicate := r.seen[hash]; duplicate {
		return row.Annotate("order", fmt.Errorf("order %.60q appears on non-adjacent lines; sort the file by order", id))
	}
	r.seen[hash], r.current = struct{}{}, line
	if r.sum.Orders++; r.states[table.Fold(state)] == orderUnknown {
		r.unknown.add(state)
	}
	if line.State == 0 {
		r.sum.Open++
		r.sum.skipped.add("state " + cmp.Or(state, `""`))
	}
	if cur == nil {
		return nil
	}
	return r.visit(cur)
}

func (r *orderRows) appendBenefits(row *table.Row, benefits []*cofferv1.OrderBenefit) error {
	if r.current.Benefits = append(r.current.Benefits, benefits...); len(r.current.Benefits) > maxBenefits {
		return row.Annotate("order", fmt.Errorf("order %.60q has more than %d benefits", r.current.OrderId, maxBenefits))
	}
	return nil
}

// parseOrder parses a row as a complete order.
func (r *orderRows) parseOrder(row *table.Row) (l *cofferv1.OrderLine, err error) {
	l = &cofferv1.OrderLine{OrderId: strings.Clone(row.Get("order")), Currency: currencyOf(row, r.Currency), IncludesWallets: r.IncludesGiftCards}
	if err := row.Cell("order").CheckID("order", r.KeepIDs); err != nil {
		return nil, row.Annotate("order", err)
	}
	if rej := ledger.CheckID("order_id", l.OrderId); rej != nil {
		return nil, row.Annotate("order", rej)
	}
	paid, paidErr := r.amount(row, "paid", l.Currency)
	refunded, refundedErr := r.amount(row, "refunded", l.Currency)
	l.Benefits, err = r.benefits(row, l.Currency)
	state := r.states[table.Fold(row.Get("state"))]
	if state == orderPaid || state == orderRefunded {
		err = cmp.Or(err, r.requireAmounts(row, state))
	}

	switch state {
	case orderRefunded:
		l.PayoutPending = refunded < paid

		// The server only checks whether the refund covers the payment. If the file has no amounts, use 1 for both.
		paid = max(paid, refunded, 1)
		refunded = cmp.Or(refunded, paid)
		l.FullyRefunded = refunded == paid
		fallthrough
	case orderPaid:
		l.State = cofferv1.OrderState_ORDER_STATE_PAID
	case orderCancelled:
		l.State = cofferv1.OrderState_ORDER_STATE_CANCELLED
	}
	if r.table.Has("paid") || state == orderRefunded {
		l.PaidMinor, l.RefundedMinor = &paid, &refunded
	}
	return l, cmp.Or(paidErr, refundedErr, err)
}

// requireAmounts rejects an empty cell where the state of a paid order says that money has moved. If 20.00 of 50.00 were
// refunded, an empty cell would count as 50.00 or as nothing, and a repair would move the benefits accordingly.
func (r *orderRows) requireAmounts(row *table.Row, state orderState) error {
	claim := fmt.Sprintf("is %.40q", row.Get("state"))
	if err := cmp.Or(r.requireCell(row, "paid", claim), r.requireBenefitAmount(row)); err != nil {
		return err
	}

	hasRefund := state == orderRefunded || strings.Contains(table.Fold(row.Get("state")), "refunded") // also partially_refunded
	if !hasRefund {
		return nil
	}
	return r.requireCell(row, "refunded", claim)
}

func (r *orderRows) requireBenefitAmount(row *table.Row) error {
	if row.Get("benefit") == "" {
		return nil
	}
	return r.requireCell(row, "amount", fmt.Sprintf("has the benefit %.40q", row.Get("benefit")))
}

// requireCell rejects an empty cell of a column that the file has. claim is what the row says about its order.
func (r *orderRows) requireCell(row *table.Row, column, claim string) error {
	if !r.table.Has(column) || row.Get(column) != "" {
		return nil
	}

	cell := strings.TrimSpace("cell " + row.Cell(column).Name())
	return row.Annotate(column, fmt.Errorf("order %.60q %s, but its %s in column %q is empty; enter the amount, or 0 if it is nothing",
		row.Get("order"), claim, cell, r.table.Header[r.table.Index(column)]))
}

// benefits returns a row's benefit. A benefit without a key is the order's total, which may be zero.
func (r *orderRows) benefits(row *table.Row, currency string) ([]*cofferv1.OrderBenefit, error) {
	if !r.table.Has("amount") {
		return nil, nil
	}
	if err := row.Cell("benefit").CheckID("benefit", r.KeepIDs); err != nil {
		return nil, row.Annotate("benefit", err)
	}
	minor, err := r.amount(row, "amount", currency)
	return []*cofferv1.OrderBenefit{{BenefitKey: strings.Clone(row.Get("benefit")), AmountMinor: minor}}, err
}

// amount returns the absolute value of a cell, because some files write refunds and discounts as negative.
func (r *orderRows) amount(row *table.Row, column, currency string) (int64, error) {
	// A benefit that is merged over the items of an order counts once.
	isCounted := column == "amount" && row.Cell(column).IsCopy() && row.Get("order") == r.current.GetOrderId()
	if row.Get(column) == "" || isCounted {
		return 0, nil
	}
	minor, err := r.numbers.Read("amount", row.Cell(column), currency, table.InMajorUnits)
	if err != nil {
		return 0, row.Annotate(column, err)
	}
	return max(minor, -minor), nil
}
