package importer

import "fmt"

// A total that is taken for a card creates as much money as the whole file holds. No list has every label, so a row is also
// judged by its amount, and by how it differs from the other rows.

// verdict says whether a row is a total.
type verdict int

const (
	isRecord       verdict = iota
	mayBeTotal             // it stops the import, and counts towards later totals
	ambiguousTotal         // it stops the import, and may end the rows that it adds up
	isTotal                // it is skipped with a warning
)

// candidate is a row with the evidence for its being a total.
type candidate struct {
	line         int
	id, currency string
	amount       int64
	// cell names the amount's cell in a workbook.
	cell  string
	shape shape

	// odd is set if the ID is unlike the others, and named if it has a word for a total. sparse is set if the row lacks a
	// cell that the others have.
	odd, named, sparse bool
	// amongSerials is set if the file has IDs with digits, beside which a label stands out.
	amongSerials bool
	// formula is set if the amount is a formula that adds up its column.
	formula bool
	// sums is the number of other rows that add up to the amount, or 0.
	sums int
	// ofTwo is set if the file has only one other row.
	ofTwo bool
	// nearSum is set if the amount is close enough to the sum of the other rows to be an older one.
	nearSum bool
	// equalsRest is set if the amount is the sum of several rows that are all the others, or a whole section. nearRest is
	// set for the first or last row if it has the largest amount, which could be an older or a partial sum of the others.
	equalsRest, nearRest bool
	// atEdge is set for the first and the last row, and exceeds if no other row has as much.
	atEdge, exceeds bool
	// labelled is set if the table's reader skips the row for its label alone.
	labelled bool
	// belowTotal is set if only rows with odd IDs lie between a total and the end of the file.
	belowTotal bool
	// summarizes is set if the row is above or below the usual rows, and has their number or the sum of a group of them.
	summarizes bool
	// isCode is set if the ID is a code. A wallet or a customer is far more often named by a word.
	isCode bool
	// short is set if the ID has digits like the others, but at most half their length.
	short bool
}

func (c *candidate) isLabel() bool { return c.shape == phrase || c.shape == word }

func (c *candidate) standsOut() bool { return c.odd && c.isLabel() && c.amongSerials }

// isClearLabel reports whether a row stands out by more than its lack of digits.
func (c *candidate) isClearLabel() bool {
	return c.standsOut() && (c.shape == phrase || c.isCode && c.sparse)
}

// look grades how much a row, apart from its amount, looks like a total.
type look int

const (
	usualRow    look = iota // GC-3, between other cards
	exposedRow              // GC-3 as the last row, or TOTAL-10
	unusualRow              // OFFEN, or 31.12.2026
	weakLabel               // Noch offen
	strongLabel             // Razem, or Noch offen with empty cells
	totalLabel              // Total outstanding
)

// arithmetic grades how much an amount looks like a total.
type arithmetic int

const (
	unrelated arithmetic = iota
	repeated             // the amount of one other row
	plausible            // as an outdated or partial sum, a count or an average
	equalsSum
	computed // by a formula over its column
)

// verdicts is the rule: the more a row looks like a total, the less its amount has to show.
var verdicts = [...][computed + 1]verdict{
	// The columns are unrelated, repeated, plausible, equalsSum and computed.
	usualRow:    {isRecord, isRecord, isRecord, isRecord, ambiguousTotal},
	exposedRow:  {isRecord, isRecord, isRecord, mayBeTotal, ambiguousTotal},
	unusualRow:  {isRecord, mayBeTotal, mayBeTotal, ambiguousTotal, isTotal},
	weakLabel:   {mayBeTotal, mayBeTotal, ambiguousTotal, ambiguousTotal, isTotal},
	strongLabel: {mayBeTotal, ambiguousTotal, ambiguousTotal, isTotal, isTotal},
	totalLabel:  {ambiguousTotal, ambiguousTotal, ambiguousTotal, isTotal, isTotal},
}

func (c *candidate) verdict() verdict {
	if c.labelled {
		return isTotal
	}

	v := verdicts[c.look()][c.arithmetic()]

	// A row of 40 beside 10, 5 and 25 doubles what the file owes, whatever its ID. So nearly does one of 38 that stands out.
	doublesFile := c.equalsRest || c.nearRest && c.look() >= unusualRow
	if doublesFile {
		v = max(v, ambiguousTotal)
	}

	// A balance can equal a sum by chance, and its holder must not lose it.
	if v == isTotal && !c.formula && mayBeName(c.id, c.isCode) {
		return ambiguousTotal
	}
	return v
}

// isPlainTotal reports whether a row can hardly be anything but a total. KeepIDs does not accept such a row, because
// a file may need that option for its other rows, such as wallets that are e-mail addresses.
func (c *candidate) isPlainTotal() bool {
	onlySaysTotal := c.named && !mayBeName(c.id, false)

	// A row of 40 beside 10, 5 and 25 needs only an odd ID. One of 38 must say "Total", and one of 12 needs both.
	isExactTotal := c.equalsRest && (c.odd || onlySaysTotal)
	isCloseTotal := c.nearRest && onlySaysTotal
	isLabelledTotal := c.odd && onlySaysTotal
	return isExactTotal || isCloseTotal || isLabelledTotal
}

func (c *candidate) look() look {
	saysTotal := c.named && c.shape != serial
	isOddLabel := c.odd && c.isLabel()
	isOddPhrase := c.odd && c.shape == phrase

	// A customer's name is a phrase too, so a phrase needs a place where a name is not expected.
	isOutOfPlace := c.isCode && c.amongSerials || c.atEdge && c.sparse

	// A word for a total counts for more with each way in which its row differs from the others.
	differs := c.odd || c.sparse
	differsClearly := isOddPhrase || c.odd && c.sparse

	isBareLabelAmongCodes := isOddLabel && c.isCode && c.sparse
	isBareWord := c.sparse && (c.isLabel() || c.named)

	switch {
	case saysTotal && differsClearly:
		return totalLabel
	case saysTotal && differs, isBareLabelAmongCodes:
		return strongLabel
	case isOddPhrase && isOutOfPlace, c.isInSummary():
		return weakLabel
	case c.odd, saysTotal, isBareWord, periodLabel.MatchString(c.id):
		return unusualRow
	case c.atEdge, c.named, c.short:
		return exposedRow
	}
	return usualRow
}

func (c *candidate) arithmetic() arithmetic {
	// Two cards often have the same balance, so a match with one row needs a label. A phrase in a complete row
	// may be a name, so it counts only if that one row is the whole rest of the file.
	hasLabel := c.named || c.standsOut() && (c.sparse || c.shape == phrase && c.ofTwo)

	// Some card has the largest amount, and a sorted file has it at an edge, so that alone shows nothing.
	isLargestLabel := c.odd && c.isLabel() && c.atEdge && c.exceeds
	mayBeOutdated := isLargestLabel && (c.nearSum || c.sparse)

	switch {
	case c.formula:
		return computed
	case c.sums > 1, c.sums == 1 && hasLabel:
		return equalsSum
	case mayBeOutdated, c.isInSummary():
		return plausible
	case c.sums == 1 && c.standsOut():
		return repeated
	}
	return unrelated
}

// isInSummary reports whether a row is among the labelled figures above or below the records.
func (c *candidate) isInSummary() bool { return c.summarizes || c.belowTotal && c.isLabel() }

// describe names the row and the evidence. It shows no ID that may be a code.
func (c *candidate) describe() string {
	subject := "this row"
	if c.odd && c.id != "" && c.isLabel() {
		subject = fmt.Sprintf("%.60q", c.id)
	}

	amount := "its amount"
	if c.cell != "" {
		amount = "cell " + c.cell
	}

	switch {
	case c.formula:
		return subject + " looks like a total: " + amount + " adds up its column"
	case c.sums > 0, c.equalsRest:
		return subject + " looks like a total: " + amount + " equals the sum of other rows"
	case c.summarizes:
		return subject + " looks like a total: " + amount + " equals the sum or the number of other rows"
	case c.labelled:
		return subject + " looks like a total, but " + amount + " is not the sum of the other rows"
	case c.nearRest:
		return subject + " looks like a total: " + amount + " is close to the sum of the other rows"
	case c.cell != "":
		return subject + " looks like a total, with " + amount
	}
	return subject + " looks like a total"
}
