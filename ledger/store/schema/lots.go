package schema

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableLot holds the lots and debts that do not fit into their wallet's row (format 5). A lot's ID is the wallet that
// created it, its number and its period.
//
//	w, tenant, funder, key, 0, lot ID          lot with unspent credits, under its owner
//	w, tenant, funder, key, 1, lot ID          lot without, under the wallet that created it
//	w, tenant, funder, key, 2, grant, lot ID   link from the name of a grant; its value repeats the ID
//	w, tenant, funder, key, 3, level, index    page of debts
const TableLot = "w"

const (
	queuedLots = iota
	spentLots
	lotLinks
	debtPages
)

func (s *Keys) lotsOf(wallet ledger.BudgetID, sub uint64) Key {
	return s.Table(TableLot).Budget(wallet).Uint(sub)
}

func (k Key) lotID(id lots.ID) Key { return k.Str(id.Wallet).Uint(id.Number).Uint(uint64(id.Period)) }

// QueuedLots returns the key prefix of the lots in a wallet's queue.
func (s *Keys) QueuedLots(wallet ledger.BudgetID) Key { return s.lotsOf(wallet, queuedLots) }

// SpentLots returns the key prefix of the stored lots without credits that a wallet has created.
func (s *Keys) SpentLots(wallet ledger.BudgetID) Key { return s.lotsOf(wallet, spentLots) }

// Lot returns the key of a lot.
func (s *Keys) Lot(tenant string, p lots.Place) Key {
	if p.Queue != "" {
		return s.QueuedLots(ledger.ParseBudget(tenant, p.Queue)).lotID(p.ID)
	}
	return s.SpentLots(ledger.ParseBudget(tenant, p.ID.Wallet)).lotID(p.ID)
}

// LotLinks returns the key prefix of a wallet's links with one name.
func (s *Keys) LotLinks(wallet ledger.BudgetID, name string) Key {
	return s.lotsOf(wallet, lotLinks).Str(name)
}

// LotLink returns the key of a link.
func (s *Keys) LotLink(tenant string, l lots.Link) Key {
	return s.LotLinks(ledger.ParseBudget(tenant, l.Wallet), l.Name).lotID(l.ID)
}

// DebtPage returns the key of a page of debts.
func (s *Keys) DebtPage(tenant string, id lots.PageID) Key {
	return s.lotsOf(ledger.ParseBudget(tenant, id.Wallet), debtPages).Uint(uint64(id.Level)).Uint(id.Index)
}

// EncodeLot encodes the row of a lot.
func EncodeLot(l *lots.Lot) []byte { return encodeLotRow(l, (*lotEnc).lot) }

// DecodeLot reverses EncodeLot.
func DecodeLot(v []byte) (*lots.Lot, error) {
	l, err := decodeLotRow(v, (*lotDec).lot)
	return &l, err
}

// DecodeLots decodes the rows of lots. Its error is a CORRUPT rejection.
func DecodeLots(rows []kv.KeyValue) (list []lots.Lot, err error) {
	list = make([]lots.Lot, len(rows))
	for i := 0; i < len(rows) && err == nil; i++ {
		list[i], err = decodeLotRow(rows[i].Value, (*lotDec).lot)
	}
	return list, CorruptIf("lot", err)
}

// EncodeLotLink encodes the row of a link.
func EncodeLotLink(id lots.ID) []byte { return encodeLotRow(id, (*lotEnc).id) }

// DecodeLotLink reverses EncodeLotLink.
func DecodeLotLink(v []byte) (lots.ID, error) { return decodeLotRow(v, (*lotDec).id) }

// EncodeDebtPage encodes a page of debts.
func EncodeDebtPage(page []*lots.Debt) []byte { return encodeLotRow(page, (*lotEnc).debts) }

// DecodeDebtPage reverses EncodeDebtPage.
func DecodeDebtPage(v []byte) ([]*lots.Debt, error) { return decodeLotRow(v, (*lotDec).debts) }

// LotRow is a row of TableLot: a lot, a page of debts, or else a link.
type LotRow struct {
	Wallet ledger.BudgetID
	Lot    *lots.Lot
	PageID lots.PageID
	Page   []*lots.Debt
}

// DecodeLotRow decodes any row of TableLot.
func (s *Keys) DecodeLotRow(raw kv.KeyValue) (row LotRow, err error) {
	key := s.Read(raw.Key, TableLot)
	row.Wallet = key.Budget()

	switch key.Uint() {
	case lotLinks:
		_, err = DecodeLotLink(raw.Value)
	case debtPages:
		row.PageID = lots.PageID{Wallet: row.Wallet.String(), Level: int(key.Uint()), Index: key.Uint()}
		row.Page, err = DecodeDebtPage(raw.Value)
	default:
		row.Lot, err = DecodeLot(raw.Value)
	}
	return row, cmp.Or(key.Err, err)
}

func encodeLotRow[T any](value T, write func(*lotEnc, T)) []byte {
	var e enc
	e.uvarint(CodecVersion)
	write(&lotEnc{enc: &e}, value)
	return e
}

func decodeLotRow[T any](v []byte, read func(*lotDec) T) (T, error) {
	d := newDec(v)
	value := read(&lotDec{dec: &d})
	return value, d.end()
}
