package ingest

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Limits for camt files. Entries and their transactions are streamed; all other elements are read into memory.
const (
	maxElementBytes = table.MaxLineBytes
	maxDepth        = 32 // nesting depth outside a statement
	maxPages        = 99_999
)

// camtParser is a streaming parser for BankToCustomerStatement (ISO 20022, camt.053). It streams because a single entry may
// contain any number of transactions.
type camtParser struct {
	d         *xml.Decoder
	in        *limitReader
	sum       *StatementSum
	emit      func(booking) error
	firstPass bool         // this is the first pass over the file, which fills the map named unclear
	unclear   map[int]bool // numbers of the entries whose transactions do not add up
	entries   int          // number of entries read so far, in all statements
	dates     table.Dates
	// net is the sum of the current statement's booked entries. balances holds its stated balances by code.
	net                 int64
	balances            map[string]int64
	currency            string                      // of the balances
	unfinished          map[camtAccount]*camtTotals // the statements that continue on a later page
	declaredPeriod      period                      // the period that the statements declare
	openingPeriod       period                      // starts the day after the earliest PRCD (previous closing) balance; has no end
	closingPeriod       period                      // spans the dates of the closing balances (CLBD)
	hasUndeclaredPeriod bool                        // some statement declares no period
	messagePages, pages pagination                  // page numbers of messages and of statements
}

// limitReader fails once its remaining byte allowance is used up.
type limitReader struct {
	r         io.Reader
	remaining int
}

var errLongElement = fmt.Errorf("an element is longer than %d bytes", maxElementBytes)

func (a *limitReader) Read(p []byte) (int, error) {
	if a.remaining < 0 {
		return 0, errLongElement
	}
	n, err := a.r.Read(p)
	a.remaining -= n
	return n, err
}

// pagination tracks the page numbers in a file, which may contain several consecutive messages.
type pagination struct {
	last    int  // last page seen of an unfinished statement, or 0
	missing bool // a page was skipped
	split   bool // the current statement spans several pages
}

func (p *pagination) read(d *xml.Decoder, e *xml.StartElement) error {
	var page struct {
		PgNb      int
		LastPgInd bool
	}
	if err := d.DecodeElement(&page, e); err != nil || page.PgNb > maxPages {
		return errors.Join(errors.New("its page number cannot be read"), err)
	}
	p.missing = p.missing || max(page.PgNb, 1) != p.last+1
	p.split, p.last = page.PgNb > 1 || !page.LastPgInd, max(page.PgNb, 1)
	if page.LastPgInd {
		p.last = 0
	}
	return nil
}

// partial reports whether a page was skipped or the last page has not been seen.
func (p *pagination) partial() bool { return p.missing || p.last > 0 }

// camtAmount is an amount with its currency.
type camtAmount struct {
	Text     string `xml:",chardata"`
	Currency string `xml:"Ccy,attr"`
}

// minor converts the xs:decimal amount to minor units. Zeros beyond the currency's precision are ignored.
func (a *camtAmount) minor() (int64, error) {
	if rej := ledger.CheckUnit("currency", a.Currency); rej != nil {
		return 0, fmt.Errorf("currency %.40q is not a currency code (allowed: ISO 4217, such as EUR)", a.Currency)
	}
	text := strings.TrimPrefix(strings.TrimSpace(a.Text), "+")
	if whole, decimals, ok := strings.Cut(text, "."); ok && text != "." {
		for len(decimals) > ledger.Digits(a.Currency) && strings.HasSuffix(decimals, "0") {
			decimals = decimals[:len(decimals)-1]
		}
		if text = whole; whole == "" {
			text = "0"
		}
		if decimals != "" {
			text += "." + decimals
		}
	}
	return terminal.ParseMajor("amount", text, a.Currency)
}

// camtDate is a date, or a date with a time.
type camtDate struct{ Dt, DtTm string }

// readCAMT parses a camt.053 file and returns the numbers of its unclear entries, whose transactions do not add up.
// The argument unclear must be nil on the first pass over a file, and the first pass's result on later passes.
func readCAMT(text io.Reader, unclear map[int]bool, sum *StatementSum, emit func(booking) error) (map[int]bool, error) {
	c := &camtParser{in: &limitReader{r: text}, sum: sum, emit: emit, firstPass: unclear == nil, unclear: unclear}
	c.d, c.unfinished = xml.NewDecoder(c.in), map[camtAccount]*camtTotals{}
	c.d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // the input is already UTF-8
	if c.firstPass {
		c.unclear = map[int]bool{}
	}
	switch err := c.parseDocument(); {
	case errors.Is(err, errLongElement):
		return nil, fmt.Errorf("line %d: %w", c.line(), err)
	case err != nil && strings.Contains(err.Error(), "invalid UTF-8"):
		return nil, fmt.Errorf("%w; %s", err, table.EncodingAdvice)
	case err != nil:
		return nil, err
	}
	switch {
	case !c.hasUndeclaredPeriod: // every statement declares its period, which overrides the dates of the bookings
		sum.From, sum.To = c.declaredPeriod.from, c.declaredPeriod.to
	case sum.To.IsZero():
		sum.extendPeriod(c.closingPeriod.from, c.closingPeriod.to)
	}
	sum.extendPeriod(c.declaredPeriod.from, c.declaredPeriod.to)
	sum.extendPeriod(c.openingPeriod.from, time.Time{})
	sum.Partial = c.messagePages.partial() || c.pages.partial()
	return c.unclear, nil
}

// parseDocument reads all statements of the file.
func (c *camtParser) parseDocument() error {
	found := false
	for depth := 0; ; {
		t, err := c.token()
		switch {
		case errors.Is(err, io.EOF) && !found:
			return errors.New("it is XML or HTML without a camt.053 statement (BkToCstmrStmt)")
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		if _, end := t.(xml.EndElement); end {
			depth--
		}
		e, ok := t.(xml.StartElement)
		switch {
		case !ok:
		case e.Name.Local == "Document" && e.Name.Space != "" && !strings.Contains(e.Name.Space, "camt.053"):
			err = fmt.Errorf("its message type is %.80q (allowed: camt.053, such as urn:iso:std:iso:20022:tech:xsd:camt.053.001.08)", e.Name.Space)
		case e.Name.Local == "MsgPgntn":
			if c.messagePages.last == 0 && c.pages.last == 0 {
				clear(c.unfinished) // those ended before the last page of their message
			}
			err = c.messagePages.read(c.d, &e)
		case e.Name.Local == "Stmt":
			found, err = true, c.parseStatement()
		case depth >= maxDepth:
			err = fmt.Errorf("line %d: elements are nested more than %d deep", c.line(), maxDepth)
		default:
			depth++
		}
		if err != nil {
			return err
		}
	}
}

// token returns the next token and resets the read limit, so that the token and its content can use maxElementBytes.
func (c *camtParser) token() (xml.Token, error) {
	c.in.remaining = maxElementBytes
	return c.d.Token()
}

// children calls visit for each child of the current element. visit must consume the whole child.
func (c *camtParser) children(visit func(e xml.StartElement) error) error {
	for {
		t, err := c.token()
		if err != nil {
			return err
		}
		switch e := t.(type) {
		case xml.EndElement:
			return nil
		case xml.StartElement:
			if err := visit(e); err != nil {
				return err
			}
		}
	}
}

func (c *camtParser) parseStatement() error {
	c.net, c.balances, c.pages.split = 0, map[string]int64{}, false
	hasPeriod := false
	var account camtAccount
	err := c.children(func(e xml.StartElement) error {
		switch e.Name.Local {
		case "StmtPgntn":
			return c.pages.read(c.d, &e)
		case "Acct":
			return c.d.DecodeElement(&account, &e)
		case "FrToDt":
			hasPeriod = true
			return c.parsePeriod(&e)
		case "Bal":
			return c.parseBalance(&e)
		case "Ntry":
			return c.parseEntry()
		}
		return c.d.Skip()
	})
	c.hasUndeclaredPeriod = c.hasUndeclaredPeriod || !hasPeriod
	if err != nil {
		return err
	}
	return c.checkBalances(account)
}

func (c *camtParser) line() int {
	line, _ := c.d.InputPos()
	return line
}

func (c *camtParser) day(s string) (time.Time, error) {
	day, err := c.dates.Day(s)
	if err != nil {
		return day, fmt.Errorf("line %d: %w", c.line(), err)
	}
	return day, nil
}

// parsePeriod records the period that the statement declares. A period that ends at 00:00:00 does not include
// the day that starts at that time.
func (c *camtParser) parsePeriod(e *xml.StartElement) error {
	var p struct{ FrDtTm, ToDtTm string }
	if err := c.d.DecodeElement(&p, e); err != nil {
		return err
	}
	first, err := c.day(p.FrDtTm)
	if err != nil {
		return err
	}
	last, err := c.day(p.ToDtTm)
	if err != nil {
		return err
	}
	if strings.Contains(p.ToDtTm, "T00:00:00") && last.After(first) {
		last = last.AddDate(0, 0, -1)
	}
	c.declaredPeriod.add(first, last)
	return nil
}

// parseBalance records a balance. If it is the previous statement's closing balance (PRCD), this statement's period
// starts on the day after the balance's date. The period then also covers days without bookings, such as a weekend.
func (c *camtParser) parseBalance(e *xml.StartElement) error {
	var b struct {
		Code   string     `xml:"Tp>CdOrPrtry>Cd"`
		Day    camtDate   `xml:"Dt"`
		Amount camtAmount `xml:"Amt"`
		Side   string     `xml:"CdtDbtInd"`
	}
	if err := c.d.DecodeElement(&b, e); err != nil {
		return err
	}
	code := strings.TrimSpace(b.Code)
	if code != "OPBD" && code != "PRCD" && code != "CLBD" { // opening, previously closed, closing
		return nil
	}
	minor, err := b.Amount.minor()
	if err != nil {
		return fmt.Errorf("line %d: balance %s: %w", c.line(), code, err)
	}
	if strings.TrimSpace(b.Side) == "DBIT" {
		minor = -minor
	}
	c.balances[code], c.currency = minor, b.Amount.Currency
	if code == "OPBD" || b.Day == (camtDate{}) {
		return nil
	}
	day, err := c.day(b.Day.Dt + b.Day.DtTm)
	if code == "CLBD" {
		c.closingPeriod.add(day, day)
	} else {
		c.openingPeriod.add(day.AddDate(0, 0, 1), time.Time{})
	}
	return err
}
