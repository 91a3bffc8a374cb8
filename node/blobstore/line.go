package blobstore

import (
	"encoding/json"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
)

// Values of the record column.
const (
	recordEntry = "entry"
	recordOrder = "order"
)

// line is a Parquet row: an entry, or an attempt of an order.
type line struct {
	columns
	addedColumns
	rawRow
}

// columns holds the public columns, documented in docs/operate/archive.md.
type columns struct {
	Record     string `parquet:"record,dict"`
	Tenant     string `parquet:"tenant,dict"`
	Budget     string `parquet:"budget,dict,optional"`
	Bucket     int32  `parquet:"bucket"`
	Seq        int64  `parquet:"seq,optional"`
	Time       int64  `parquet:"time,timestamp(millisecond),optional"`
	Type       string `parquet:"type,dict,optional"`
	OrderID    string `parquet:"order_id,optional"`
	BenefitKey string `parquet:"benefit_key,dict,optional"`
	Attempt    int32  `parquet:"attempt,optional"`
	State      string `parquet:"state,dict,optional"`

	Currency       string `parquet:"currency,dict,optional"`
	FundedMinor    int64  `parquet:"funded_minor"`
	AvailableMinor int64  `parquet:"available_minor"`
	ReservedMinor  int64  `parquet:"reserved_minor"`
	CommittedMinor int64  `parquet:"committed_minor"`
	ReversedMinor  int64  `parquet:"reversed_minor"`

	Cause         string `parquet:"cause,optional"`
	CorrelationID string `parquet:"correlation_id,optional"`
	Attributes    string `parquet:"attributes,json,optional"`
}

// addedColumns holds the public columns that files written before release 0.4.0 lack. Earlier releases read columns by
// name and ignore these, so they need neither a new file format nor the store's format gate.
type addedColumns struct {
	CodeID string `parquet:"code_id,optional"`
	Actor  string `parquet:"actor,dict,optional"`
}

// rawRow holds a raw store row. It is set only in the last line derived from that row.
type rawRow struct {
	Key   []byte `parquet:"stored_key,optional"`
	Value []byte `parquet:"stored_value,optional"`
	// More holds the other store rows that are archived with an order.
	More []pair `parquet:"stored_more,list"`
}

type pair struct {
	Key   []byte `parquet:"key"`
	Value []byte `parquet:"value"`
}

func (s *rawRow) size() int {
	n := len(s.Key) + len(s.Value)
	for i := range s.More {
		n += len(s.More[i].Key) + len(s.More[i].Value)
	}
	return n
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// linesOfBlock appends a line for each entry of a block.
func linesOfBlock(dst []line, currency string, row archive.Row, b *ledger.Block) []line {
	for i := range b.Entries {
		e := &b.Entries[i]
		dst = append(dst, line{columns: columns{
			Record: recordEntry, Tenant: b.Bucket.Budget.Tenant, Budget: b.Bucket.Budget.String(), Bucket: int32(b.Bucket.Index), Seq: int64(e.Seq),
			Time: millis(b.Time), Type: e.Type.String(), OrderID: e.Order, BenefitKey: e.Benefit, Attempt: int32(e.Attempt),
			Currency: currency, FundedMinor: e.Delta.Funded, AvailableMinor: e.Delta.Available, ReservedMinor: e.Delta.Reserved,
			CommittedMinor: e.Delta.Committed, ReversedMinor: e.Delta.Reversed, Cause: e.Cause, CorrelationID: e.Correlation,
		}, addedColumns: addedColumns{CodeID: e.CodeID, Actor: e.Actor}})
	}
	last := &dst[len(dst)-1]
	last.Key, last.Value = row.Key, row.Value
	return dst
}

// linesOfOrder appends a line for each attempt of an order.
func linesOfOrder(dst []line, o *archive.Order, res *ledger.Reservation) []line {
	base := columns{Record: recordOrder, Tenant: res.Key.Tenant, OrderID: res.Key.Order, BenefitKey: res.Key.Benefit}
	if len(res.Attempts) == 0 {
		dst = append(dst, line{columns: base})
	}
	for i := range res.Attempts {
		a := &res.Attempts[i]
		l := base
		l.Budget, l.Bucket, l.Currency = a.Leg.Bucket.Budget.String(), int32(a.Leg.Bucket.Index), a.Leg.Currency
		l.Time, l.Attempt, l.State, l.CorrelationID = millis(a.Created), int32(a.Number), a.State.String(), a.Correlation
		l.Attributes = attributesJSON(a.Attributes)
		dst = append(dst, line{columns: l})
	}
	last := &dst[len(dst)-1]
	last.Key, last.Value = o.Key, o.Value
	for _, m := range o.More {
		last.More = append(last.More, pair(m))
	}
	return dst
}

// attributesJSON encodes attributes as a JSON object with sorted keys, or returns "" if there are none.
func attributesJSON(attrs []ledger.Attribute) string {
	if len(attrs) == 0 {
		return ""
	}
	m := make(map[string]string, len(attrs))
	for _, a := range attrs {
		m[a.Name] = a.Value
	}
	text, _ := json.Marshal(m) // cannot fail for strings
	return string(text)
}
