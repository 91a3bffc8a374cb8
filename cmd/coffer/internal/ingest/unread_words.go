package ingest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Unless its comment says otherwise, a pattern matches text that table.Fold has normalized.

// Headings.
var (
	typeHeading  = regexp.MustCompile(`type|kind|category|event|^(trans)?action$|operation|typ$|art$|vorgang|tipo|soort|类型`)
	sideHeading  = regexp.MustCompile(`^((transaction|entry)?type|kind|side|direction|[cd]r?/?[cd]r?|s/?h|收/?支)$|credit.*debit|debit.*credit|soll.*haben`)
	stateHeading = regexp.MustCompile(`status|state|reason|policy`)
	// paidHeading is that of a column of yes and no.
	paidHeading = regexp.MustCompile(`^(is)?(paid|captured|settled|cleared|booked|completed|successful|bezahlt)\??$`)
	// liveHeading and testHeading are those of columns of yes and no, too.
	liveHeading = regexp.MustCompile(`^(is)?(live|production)(mode)?\??$`)
	testHeading = regexp.MustCompile(`^(is)?(test|sandbox)(mode|payment|transaction)?\??$`)
	// cardHeading is that of a column in which "debit" is a kind of card.
	cardHeading = regexp.MustCompile(`card|funding|method|paymenttype`)

	// rowTypeHeading leaves out "Card type" and "Payment type", whose values vary harmlessly.
	rowTypeHeading = regexp.MustCompile(`^(` + rowWords + `)?(type|kind|typ|art|tipo|soort|类型)(code|name|description)?$|` +
		`^(` + rowWords + `)(category|eventcode)$|^(eventcode|operation|action|vorgang)$|^(tipo|type)(d[ei'’])?(trans|op[eé]ra|movim|mouve)`)

	// otherSubject matches a heading about something else than the row's own money.
	otherSubject = regexp.MustCompile(`cv[cv]|avs|3d|secure|check|verif|address|risk|fraud|review|order|fulfil|ship|deliver|product|item|` +
		`customer|account|subscription|refund|dispute|chargeback|payout|fee|tax|auth|note|comment|metadata|bestell|liefer|versand`)
)

const rowWords = `(balance)?transaction|trans|txn?|entry|record|row|line|booking|event|operation|activity|movement|reporting|` +
	`buchungs|transaktions|umsatz|vorgangs|transactie|交易|业务`

const returnWords = `refund|chargeback|(rück)?erstattung|rücklastschrift|rückzahlung|e?storno|remboursement|reembolso|devolución|` +
	`rimborso|terugbetaling|退款`

// statusSubject may stand before or after a status, as in "Umsatz vorgemerkt" and "Pending transaction".
const statusSubject = `(payment|transaction|transfer|umsatz|zahlung|buchung|paiement|opération|pago|pagamento|betaling)?`

// Values.
var (
	paymentType = regexp.MustCompile(`sale|payment|charge|captur|purchase|collection|credit|card|directdebit|^(paid|settled|c|cr|crdt|in|incoming|haben)$|` +
		`zahlung|gutschrift|lastschrift|kauf|vente|paiement|pago|pagamento|venda|venta|vendita|betaling|支付|收入`)

	returnName = regexp.MustCompile(`^(partial|full|payment|teil)?(` + returnWords + `)$`)
	returnType = regexp.MustCompile(returnWords + `|^(payment)?(return(ed)?|reversal|void|dispute|creditnote)$`)
	debitSide  = regexp.MustCompile(`^(d|dr|dbit|debit|out|outgoing|soll|支出)$`)
	// notAReturn matches money that comes in again, as in "chargeback reversal", and "non-refundable".
	notAReturn = regexp.MustCompile(`(refund|chargeback|dispute).*(revers|fail|won$)|revers.*(refund|chargeback)|refundable|^no.*refund`)

	returnedStatus = regexp.MustCompile(`^((fully)?refunded|reversed|chargedback|` + returnWords + `)$`)
	unpaidStatus   = regexp.MustCompile(`^` + statusSubject + `(pending|processing|inprogress|authori[sz]ed|uncaptured|unsettled|unpaid|notpaid|onhold|awaiting.*|` +
		`failed|failure|declined|denied|refused|rejected|cancell?ed|voided|expired|offen|ausstehend|vorgemerkt|fehlgeschlagen|abgelehnt|` +
		`enattente|échoué|pendiente|pendente|rechazado|recusado|inattesa|待支付|支付失败)` + statusSubject + `$`)

	testMode = regexp.MustCompile(`^(test(ing)?|sandbox)(mode)?$`)
	liveMode = regexp.MustCompile(`^(live|prod(uction)?)(mode)?$`)
	yesValue = regexp.MustCompile(`^(yes|y|true|t|1|ja|wahr)$`)
	noValue  = regexp.MustCompile(`^(no|n|false|f|0|nein|falsch)$`)

	// otherMoney and onlyOtherMoney match separate lower-case words, because "coffee" is no fee.
	otherMoney     = regexp.MustCompile(`(^| )(` + otherMoneyWords + `)( |$)`)
	onlyOtherMoney = regexp.MustCompile(`^((processing|transaction|payment) )?(` + otherMoneyWords + `)$`)
	wordBreak      = regexp.MustCompile(`(\p{Ll})(\p{Lu})|\PL+`)
)

const otherMoneyWords = `fees?|commissions?|costs?|interchange|payouts?|withdrawals?|reserves?|holds?|adjustments?|corrections?|tax|vat|interest|` +
	`(pre)?auth|(pre)?authori[sz]ation|\pL*(gebühr(en)?|entgelte?)|provision|auszahlung|frais|comisión|comissão|commissione|tarifa|taxa|` +
	`\pL*kosten|\pL*(手续费|服务费|提现)`

// wordsOf returns a text in separate lower-case words.
func wordsOf(text string) string {
	return strings.ToLower(strings.TrimSpace(wordBreak.ReplaceAllString(text, "$1 $2")))
}

func namesReturn(heading, word string, hasSales bool) bool {
	switch {
	case returnName.MatchString(word):
		return true
	case word == "credit": // a bank's credit comes in, but that of a card processor undoes a sale
		return hasSales
	case debitSide.MatchString(word):
		return sideHeading.MatchString(heading)
	}
	return typeHeading.MatchString(heading) && returnType.MatchString(word) && !notAReturn.MatchString(word)
}

func namesUnpaid(heading, word string) bool {
	return unpaidStatus.MatchString(word) || noValue.MatchString(word) && paidHeading.MatchString(heading)
}

// namesTestMode reports whether a value marks its rows as tests. texts lists all of the column's values.
func namesTestMode(heading, word string, texts []string) bool {
	switch {
	case liveHeading.MatchString(heading) && noValue.MatchString(word), testHeading.MatchString(heading) && yesValue.MatchString(word):
		return true
	case !testMode.MatchString(word):
		return false
	}

	return holdsOnly(texts, func(text string) bool {
		return testMode.MatchString(table.Fold(text)) || liveMode.MatchString(table.Fold(text))
	})
}

// namesOtherCurrency reports whether a column of currencies names another one than the import's.
func namesOtherCurrency(heading, text string, texts []string, currency string) bool {
	isCurrency := func(text string) bool { return table.CurrencyIn(heading, text) != "" }
	return isCurrency(text) && !strings.EqualFold(text, currency) && holdsOnly(texts, isCurrency)
}

// holdsOnly reports whether all filled cells fit.
func holdsOnly(texts []string, fits func(string) bool) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return !table.IsNull(text) && !fits(text) })
}

// typeFitsSigns reports whether a type is known to be a payment where its rows are positive, and a refund where they are negative.
func typeFitsSigns(text string, value *cellValue) bool {
	if text == "" {
		return true
	}
	if otherMoney.MatchString(wordsOf(text)) {
		return false
	}

	word := table.Fold(text)
	isReturn := returnType.MatchString(word)
	isPayment := paymentType.MatchString(word) && !isReturn && !failedStatus.MatchString(word) && !openStatus.MatchString(word)

	// A type with both signs, such as a chargeback, comes in again if the shop wins.
	fitsCredit := isPayment || notAReturn.MatchString(word) || isReturn && value.hasDebit
	fitsDebit := isReturn || debitSide.MatchString(word) || word == "credit"
	return (fitsCredit || !value.hasCredit) && (fitsDebit || !value.hasDebit)
}

// namesOtherMoney reports whether a column such as a description calls its rows fees or the like. A customer may pay a
// "Membership fee", and get a "Refund of the membership fee".
func namesOtherMoney(heading, text string, value *cellValue) bool {
	words := wordsOf(text)
	if typeHeading.MatchString(heading) {
		return otherMoney.MatchString(words)
	}

	isCharged := value.hasDebit && !value.hasCredit && !returnType.MatchString(table.Fold(text))
	return onlyOtherMoney.MatchString(words) || isCharged && otherMoney.MatchString(words)
}
