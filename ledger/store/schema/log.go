package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// TableLog holds the changes of paid orders and of codes (format 10). Its rows never change, and outlast the archiving of
// their order.
const TableLog = "d"

// Sub-tables of TableLog.
const (
	logOfOrders = iota
	logOfOrdersByTime
	logOfCodes
)

// OrderLog is the table of the changes of paid orders.
var OrderLog = &Table[order.LogEntry]{
	Name: "log entry of order", Layout: layout[order.LogEntry](TableLog, logOfOrders, logTenant, logOrder, logTime, logNumber),
	Identify: func(e *order.LogEntry) (string, string) { return e.Tenant, e.Order },
	Encode:   EncodeOrderLog,
	decode: func(_ *Keys, e *order.LogEntry, row kv.KeyValue) (*order.LogEntry, error) {
		return decodeOrderLog(*e, row.Value)
	},
}

// OrderLogByTime indexes a tenant's entries by time.
var OrderLogByTime = OrderLog.index(Index[order.LogEntry]{
	Name: "time index", Effect: "the export of sales omits it",
	Layout: layout[order.LogEntry](TableLog, logOfOrdersByTime, logTenant, logSpread, logTime, logOrder, logNumber),
})

func logTenant(e *order.LogEntry) *string  { return &e.Tenant }
func logOrder(e *order.LogEntry) *string   { return &e.Order }
func logTime(e *order.LogEntry) *time.Time { return &e.Time }

var logSpread = spreadBy(logOrder, func(*order.LogEntry) bool { return true })

var logNumber = element[order.LogEntry]{
	put: func(k Key, e *order.LogEntry) Key { return k.Uint(uint64(e.Number)) },
	get: func(k *KeyReader, e *order.LogEntry) { e.Number = uint32(k.Uint()) },
}

// EncodeOrderLog encodes an entry of an order's log.
func EncodeOrderLog(entry *order.LogEntry) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(entry.Acts)))
	for _, a := range entry.Acts {
		e.uvarint(uint64(a.Kind))
		e.str(a.By)
		e.svarint(a.Amount)
		e.str(a.Currency)
		e.str(a.Payment)
		e.time(a.From)
		e.time(a.To)
	}
	e.sale(stubSale, entry.Before)
	e.sale(loggedChange, entry.Change)
	return e
}

func decodeOrderLog(entry order.LogEntry, v []byte) (*order.LogEntry, error) {
	d := newDec(v)
	for range d.bounded(order.MaxActs) {
		entry.Acts = append(entry.Acts, order.Act{
			Kind: order.ActKind(d.bounded(uint64(order.CreditVoided))), By: d.str(),
			Amount: d.svarint(), Currency: d.str(), Payment: d.str(), From: d.time(), To: d.time(),
		})
	}
	entry.Before, entry.Change = d.sale(stubSale), d.sale(loggedChange)
	return &entry, d.end()
}

// CodeLog is the table of what people have done to codes and batches.
var CodeLog = &Table[coupon.Act]{
	Name: "log entry of code",
	Layout: layout[coupon.Act](TableLog, logOfCodes,
		func(a *coupon.Act) *string { return &a.Tenant }, func(a *coupon.Act) *string { return &a.Code },
		func(a *coupon.Act) *time.Time { return &a.Time }, actNumber),
	Identify: func(a *coupon.Act) (string, string) { return a.Tenant, a.Code },
	Encode:   EncodeCodeLog,
	decode: func(_ *Keys, a *coupon.Act, row kv.KeyValue) (*coupon.Act, error) {
		return decodeCodeLog(*a, row.Value)
	},
}

var actNumber = element[coupon.Act]{
	put: func(k Key, a *coupon.Act) Key { return k.Uint(a.Number) },
	get: func(k *KeyReader, a *coupon.Act) { a.Number = k.Uint() },
}

// EncodeCodeLog encodes an entry of a code's log.
func EncodeCodeLog(a *coupon.Act) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(a.Kind))
	e.str(a.By)
	return e
}

func decodeCodeLog(a coupon.Act, v []byte) (*coupon.Act, error) {
	d := newDec(v)
	a.Kind, a.By = coupon.ActKind(d.bounded(uint64(coupon.ActBatchCancelled))), d.str()
	return &a, d.end()
}
