package ingest

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// notProvided is the placeholder for a missing reference.
const notProvided = "NOTPROVIDED"

// bankEntryKinds maps the ISO 20022 sub-family codes of bank-initiated entries to descriptions.
var bankEntryKinds = map[string]string{"CHRG": "bank charge", "FEES": "bank charge", "COMM": "bank charge", "INTR": "interest", "TAXE": "tax"}

// camtTx is one transaction of an entry. The location of its amount depends on the schema version.
type camtTx struct {
	EndToEnd     string     `xml:"Refs>EndToEndId"`
	Side         string     `xml:"CdtDbtInd"`        // CRDT or DBIT; if empty, the entry's side applies
	Servicer     string     `xml:"Refs>AcctSvcrRef"` // the bank's reference
	Amount       camtAmount `xml:"Amt"`
	LegacyAmount camtAmount `xml:"AmtDtls>TxAmt>Amt"`    // the amount in older schema versions
	Instructed   camtAmount `xml:"AmtDtls>InstdAmt>Amt"` // the amount before a conversion
	// Creditor holds the structured references that the payee gave to the payer.
	Creditor []string  `xml:"RmtInf>Strd>CdtrRefInf>Ref"`
	Return   *struct{} `xml:"RtrInf"` // not nil if the transaction returns an earlier payment
	line     int
}

// camtEntry is the state of the entry being parsed.
type camtEntry struct {
	number, line int
	ref          string // the entry reference (NtryRef), or else the bank's reference
	amount       camtAmount
	minor        int64 // amount in minor units
	isDebit      bool
	hasSide      bool // the entry has a valid credit/debit indicator
	reversal     bool
	servicer     string // the bank's reference (AcctSvcrRef)
	status       string // empty if the entry is booked
	bankKind     string // for a bank-initiated entry, its description in bankEntryKinds
	day          time.Time
	first        *camtTx // the first transaction, while addTx defers it
	txCount      int
	sum          int64  // net amount of the transactions so far, in minor units
	problem      string // why the transactions cannot be booked, if known
}

// bankReference returns an id for the entry that is unique across statements, or "". Purely numeric entry references
// are not used, because their numbering restarts in each statement.
func (e *camtEntry) bankReference() string {
	if e.servicer == "" && strings.Trim(e.ref, "0123456789 ") != "" {
		return strings.TrimSpace(e.ref)
	}
	return strings.TrimSpace(e.servicer)
}

func (c *camtParser) parseEntry() error {
	c.entries++
	e := &camtEntry{number: c.entries, line: c.line()}
	if err := c.children(func(x xml.StartElement) error { return c.parseField(e, x) }); err != nil {
		return err
	}
	if e.status != "" {
		c.sum.ignore("entry with status " + e.status)
		return nil
	}
	if e.isDebit {
		c.net -= e.minor
	} else {
		c.net += e.minor
	}
	return c.finish(e)
}

// parseField parses one child element of an entry.
func (c *camtParser) parseField(e *camtEntry, x xml.StartElement) error {
	decodeText := func(into *string) error { return c.d.DecodeElement(into, &x) }
	switch x.Name.Local {
	case "NtryRef":
		return decodeText(&e.ref)
	case "AcctSvcrRef":
		err := decodeText(&e.servicer)
		e.ref = cmp.Or(e.ref, e.servicer)
		return err
	case "Amt":
		if err := c.d.DecodeElement(&e.amount, &x); err != nil {
			return err
		}
		var err error
		if e.minor, err = e.amount.minor(); err != nil {
			return fmt.Errorf("line %d: entry %.40q: %w", c.line(), e.ref, err)
		}
		return nil
	case "CdtDbtInd":
		var side string
		err := decodeText(&side)
		side = strings.TrimSpace(side)
		e.isDebit, e.hasSide = side == "DBIT", side == "DBIT" || side == "CRDT"
		return err
	case "RvslInd":
		return c.d.DecodeElement(&e.reversal, &x)
	case "BkTxCd":
		var code struct {
			Kind string `xml:"Domn>Fmly>SubFmlyCd"`
		}
		err := c.d.DecodeElement(&code, &x)
		e.bankKind = bankEntryKinds[strings.TrimSpace(code.Kind)]
		return err
	case "Sts":
		return c.parseStatus(e, &x)
	case "BookgDt", "ValDt": // booking date or value date; whichever comes first in the file is used
		if !e.day.IsZero() {
			return c.d.Skip()
		}
		var d camtDate
		if err := c.d.DecodeElement(&d, &x); err != nil {
			return err
		}
		var err error
		e.day, err = c.day(d.Dt + d.DtTm)
		return err
	case "NtryDtls":
		return c.parseDetails(e)
	}
	return c.d.Skip()
}

// parseStatus parses the entry's status, which later schema versions wrap in a child element.
func (c *camtParser) parseStatus(e *camtEntry, x *xml.StartElement) error {
	var s struct {
		Text      string `xml:",chardata"`
		Cd, Prtry string
	}
	if err := c.d.DecodeElement(&s, x); err != nil {
		return err
	}
	switch code := strings.TrimSpace(s.Text + s.Cd + s.Prtry); code {
	case "BOOK":
	case "PDNG", "INFO", "FUTR":
		e.status = code
	default:
		return fmt.Errorf("line %d: entry %.40q has the unknown status %.40q (allowed: BOOK, PDNG, INFO, FUTR)", c.line(), e.ref, code)
	}
	return nil
}

func (c *camtParser) parseDetails(e *camtEntry) error {
	return c.children(func(x xml.StartElement) error {
		if x.Name.Local != "TxDtls" {
			return c.d.Skip()
		}
		tx := &camtTx{line: c.line()}
		if err := c.d.DecodeElement(tx, &x); err != nil {
			return err
		}
		return c.addTx(e, tx)
	})
}

// addTx adds a transaction to an entry. It defers the first transaction until it knows whether others follow, because
// a sole transaction is booked with the entry's amount instead of its own.
func (c *camtParser) addTx(e *camtEntry, tx *camtTx) error {
	if e.txCount++; e.txCount == 1 {
		e.first = tx
		return nil
	}
	if first := e.first; first != nil {
		e.first = nil
		if err := c.bookTx(e, first); err != nil {
			return err
		}
	}
	return c.bookTx(e, tx)
}

// bookTx books one of several transactions of an entry with its own amount, and adds that amount to e.sum.
func (c *camtParser) bookTx(e *camtEntry, tx *camtTx) error {
	a := tx.Amount
	if a.Text == "" {
		a = tx.LegacyAmount
	}
	switch {
	case a.Text == "":
		e.problem = "one of its transactions has no amount"
		return nil
	case a.Currency != e.amount.Currency:
		e.problem = "one of its transactions is in " + a.Currency
		return nil
	}
	minor, err := a.minor()
	if err != nil {
		return fmt.Errorf("line %d: a transaction of entry %.40q: %w", tx.line, e.ref, err)
	}
	if isDebit := tx.isDebit(e); isDebit == e.isDebit {
		e.sum += minor
	} else {
		e.sum -= minor
	}
	return c.book(e, tx, minor)
}

// isDebit reports whether the transaction is a debit. A transaction's side may differ from its entry's side, because
// one entry can net payments against refunds.
func (tx *camtTx) isDebit(e *camtEntry) bool {
	if side := strings.TrimSpace(tx.Side); side != "" {
		return side == "DBIT"
	}
	return e.isDebit
}

// references returns up to two candidates for the payment id. The creditor reference of an ordinary debit belongs to
// a supplier and is ignored.
func (tx *camtTx) references(e *camtEntry) (id, other string) {
	if id = strings.TrimSpace(tx.EndToEnd); strings.EqualFold(id, notProvided) {
		id = ""
	}
	if len(tx.Creditor) == 1 && (!tx.isDebit(e) || e.reversal || tx.Return != nil) {
		other = strings.TrimSpace(tx.Creditor[0])
	}
	if id == "" || id == other {
		return other, ""
	}
	return id, other
}

// finish books an entry's sole transaction, or checks that its transactions add up to its amount.
func (c *camtParser) finish(e *camtEntry) error {
	if e.txCount <= 1 {
		tx := e.first
		if tx == nil {
			tx = &camtTx{line: e.line}
		}
		return c.book(e, tx, e.minor)
	}
	if e.sum != e.minor && e.problem == "" {
		e.problem = fmt.Sprintf("its transactions add up to %s", terminal.Money(e.sum, e.amount.Currency))
	}
	if e.problem != "" {
		if c.firstPass {
			c.unclear[e.number] = true
		}
		c.sum.addUnclear(Reject{
			Line: e.line, Reason: fmt.Sprintf("entry %.40q is %s, and %s: none of them is booked", e.ref, terminal.Money(e.minor, e.amount.Currency), e.problem),
		})
	}
	return nil
}

// book emits a transaction as a booking, unless the first pass found its entry to be unclear.
func (c *camtParser) book(e *camtEntry, tx *camtTx, minor int64) error {
	id, other := tx.references(e)
	switch {
	case c.unclear[e.number] || e.status != "":
		return nil
	case e.day.IsZero():
		return fmt.Errorf("line %d: entry %.40q has no booking date", e.line, e.ref)
	case !e.hasSide || e.amount.Currency == "":
		return fmt.Errorf("line %d: entry %.40q requires an amount (Amt) and CRDT or DBIT (CdtDbtInd)", e.line, e.ref)
	case minor == 0, id == "" && e.bankKind != "":
		c.sum.ignore(cmp.Or(e.bankKind, "zero amount"))
		c.sum.extendPeriod(e.day, e.day)
		return nil
	}
	b := booking{
		StatementBooking: &cofferv1.StatementBooking{
			PaymentId: id, ChannelReference: cmp.Or(tx.Servicer, e.bankReference()), AmountMinor: minor, Currency: e.amount.Currency, Returned: tx.isDebit(e),
		},
		line: tx.line, day: e.day, otherID: other,
	}
	original := cmp.Or(tx.Instructed, tx.Amount, tx.LegacyAmount)
	if n, err := original.minor(); err == nil && original.Currency != b.Currency {
		b.OriginalAmountMinor, b.OriginalCurrency = n, original.Currency
	}
	return c.emit(b)
}
