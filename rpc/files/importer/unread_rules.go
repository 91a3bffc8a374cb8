package importer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// weight says what it would mean to drop a column.
type weight int

const (
	harmless   weight = iota
	suspicious        // it may matter, so the import warns
	decisive          // it changes what can be spent or by whom, so the import stops
)

// Headings, in separate lower-case words, settle what cells leave open.
var (
	historyHeading = regexp.MustCompile(`creat|issue|updat|modif|purchas|bought|sold|sent|send|deliver|print|generat|export|birth|last |` +
		`remind|notif|review|author|admin|staff|^date$|^datum$|^data$|^fecha$|erstell|kauf|ausge|cria|emiss|emisi|compra|crea|cré|achat|aangemaakt|创建|` +
		`[úu]ltim[oa] (us|util|acc|aces)|letzte[rs]? (nutz|einl|login)|zuletzt|derni[eè]re? (util|conn)`)
	// otherSubject matches a heading about something else than the row's code or balance, such as the customer's plan.
	otherSubject = regexp.MustCompile(`\bnext\b|nächst|pr[óo]xim|prochain|prossim|volgende|billing|\bbill\b|invoice|rechnung|fa[ct]+ur|renew|` +
		`subscription|\babo\b|abonn|assinatura|suscrip|\bplan\b|trial|contract|vertrag|membership|\btier\b|payment|payout|shipping|shipment|` +
		`appointment|anniversary|\bkyc\b|passport|newsletter|marketing|revenue|turnover|umsatz|question|insurance`)
	startHeading = regexp.MustCompile(`\b(from|since|ab|von|desde|vanaf|dal|od|du|a partir)\b|begin|in[ií][cz]i|début|effective|launch|release|unlock|availab|开始|生效|開始`)
	typeHeading  = regexp.MustCompile(`type|kind|unit|method|mode|typ\b|art\b|tipo`)
	endHeading   = regexp.MustCompile(`venc|valid|caduc|scad|verfall|verval|geldig|échéance|ważn|giltig|\b(bis|fim|fin|hasta|thru|through|due)\b|` +
		`até|last day|best before|prazo|plazo|frist|lapse|forfeit|\b(good|till?|tot|ende|eind\pL*|fine|to|termino|término|koniec|slut\pL*)\b|` +
		`limite|utgår|udløb|utløp|platn|lejár|voimassa|geçerli|срок|만료|유효|到期|过期|期限`)
	stateHeading    = regexp.MustCompile(`statut|estado|\bstato\b|état|situa[cç]|zustand|toestand|\b(lage|stan|stage|condition)\b|状態`)
	offHeading      = regexp.MustCompile(`sperr|storn|bloq|blocc|blokk|ann?ul|inativ|desativ|utiliz|utilis|resgat|canje|gebruikt|stolen|lost|fraud|suspend|frozen|refunded`)
	onHeading       = regexp.MustCompile(`\b(ativ|attiv|actif|actief|aktyw|habilit|live\b)`)
	usesHeading     = regexp.MustCompile(`\busos\b|utiliza|utilis|utilizz|nutzung|einlösung|resgates|canjes|次数`)
	discountHeading = regexp.MustCompile(`discount|percent|pct|%|\boff\b|minimum|rabat|prozent|desconto|descuento|remise|réduction|sconto|korting|折扣|面额`)
	priceHeading    = regexp.MustCompile(`price|^deferred revenue|\b(cost|paid|sold for)\b|preis|prix|precio|preço|prezzo|prijs|售价|价格`)
	secretHeading   = regexp.MustCompile(`\b(pin|cv[vc]|password|passwort|kennwort|geheimzahl|secret|senha|contraseña|clave|scratch)\b|sicherheits|security|segur|sécurité|密码|卡密`)
	holderHeading   = regexp.MustCompile(`assigned to|restricted to|inhaber|titular|kunde|cliente?\b|member (id|number)`)
	remarkHeading   = regexp.MustCompile(`note|comment|remark|message|description|name|title|campaign|newsletter|marketing|\bid\b`)
)

// finding is what a column seems to hold, and what to do about that.
type finding struct {
	weight
	holds, advice string
}

// judgeUnread describes the unread columns of one weight.
func (f *File) judgeUnread(w weight) (texts []string) {
	for i := range f.unread {
		c := &f.unread[i]
		found := f.judge(c)
		if found.weight != w {
			continue
		}

		name := strconv.Quote(f.Mapping[c.index].Name)
		advice := strings.ReplaceAll(found.advice, "NAME", name)
		if w == decisive {
			advice += "; pass --ignore-column " + name + " only if it has no effect in the old system"
		}
		texts = append(texts, fmt.Sprintf("column %s is not read, and seems to hold %s; %s", name, found.holds, advice))
	}
	return texts
}

// judge returns the weightiest finding on a column.
func (f *File) judge(c *unreadColumn) (worst finding) {
	rules := map[Kind][]func(*unreadColumn) finding{
		Codes:   {f.judgeStates, f.judgeSecrets, f.judgeDates, f.judgeFlags, f.judgeHolders, f.judgeDiscounts, f.judgeDiscountTypes, f.judgeUses, f.judgeCampaignCurrency},
		Wallets: {f.judgeStates, f.judgeSecrets, f.judgeDates, f.judgePrices, f.judgeFlags, f.judgeCurrencies, f.judgeDebits, f.judgeAmounts},
		Usage:   {f.judgeStates},
	}

	for _, rule := range rules[f.opt.Kind] {
		found := rule(c)
		if c.filled > 0 && found.weight > worst.weight {
			worst = found
		}
	}

	// The payment of an order is what decides whether its use counts.
	if f.opt.Kind != Usage && otherSubject.MatchString(c.words) {
		worst.weight = min(worst.weight, suspicious)
	}

	// A restriction is about something else by its nature, such as the country of the shipment.
	if worst.weight < decisive && f.dropsRestriction(c) {
		return finding{decisive, "restrictions of the codes", "give such codes a campaign of their own with these rules, " +
			"or put it into the payload for your pricing engine with --payload-column NAME"}
	}
	return worst
}

// dropsRestriction reports whether codes would apply more widely without a column. A translation leaves such rows as they are.
func (f *File) dropsRestriction(c *unreadColumn) bool {
	return f.opt.Kind == Codes && !f.opt.Translate && c.conditions > 0 && restrictionWords.MatchString(c.words)
}

func weigh(isDecisive, isSuspicious bool) weight {
	switch {
	case isDecisive:
		return decisive
	case isSuspicious:
		return suspicious
	}
	return harmless
}

func (f *File) judgeStates(c *unreadColumn) finding {
	advice := "if they say whether a row is valid, map it with --column state=NAME"
	if f.has("state") {
		advice = "if they say whether a row is valid, bring them into the file's column of states"
	}

	isRemark := remarkHeading.MatchString(c.words)
	if c.endingStates > 0 {
		return finding{weigh(!isRemark, true), "states that end some rows", advice}
	}

	// Beside "ativo", a word that the import does not know may be the opposite.
	hasUnknown := c.states > 0 && c.states < c.filled
	return finding{weigh(hasUnknown && stateHeading.MatchString(c.words), hasUnknown && c.mostly(c.states) && !isRemark), "unknown states", advice}
}

func (*File) judgeSecrets(c *unreadColumn) finding {
	const advice = "append each to its code, and have the checkout do the same, because a code is redeemed by its text alone"
	return finding{weigh(secretHeading.MatchString(c.words) && c.flags < c.filled, false), "secrets", advice}
}

// judgeDates stops if the heading names a start or an end, or if some rows would have ended and others not. Other dates
// are as often about something else.
func (f *File) judgeDates(c *unreadColumn) finding {
	namesEnd := endHeading.MatchString(c.words)
	isHistory := historyHeading.MatchString(c.words) && !namesEnd
	startsLater := c.futureDates > 0 && startHeading.MatchString(c.words) && !f.has("starts")

	switch {
	case !c.mostly(c.dates) || isHistory:
		return finding{}
	case offHeading.MatchString(c.words):
		return finding{decisive, "when rows were used or blocked", "map it with --column disabled=NAME"}
	case f.has("ends"):
		return finding{weigh(startsLater, c.futureDates > 0 && !f.has("starts")), "starts", "if so, map it with --column starts=NAME"}
	}

	hasEnd := f.opt.Terms.GetEndTime() != nil
	mayEnd := namesEnd || c.futureDates > 0 && c.futureDates < c.dates
	return finding{weigh(mayEnd && !hasEnd || startsLater, true), "dates", "if rows end then, map it with --column ends=NAME, and if they start, with --column starts=NAME"}
}

func (*File) judgeFlags(c *unreadColumn) finding {
	if c.flags < c.filled || remarkHeading.MatchString(c.words) || historyHeading.MatchString(c.words) {
		return finding{}
	}

	endsSome := offHeading.MatchString(c.words) && c.yeses > 0 || onHeading.MatchString(c.words) && c.yeses < c.flags
	const advice = "if yes means valid, map it with --column active=NAME, and if it means the opposite, with --column disabled=NAME"
	return finding{weigh(endsSome, c.varies), "yes or no", advice}
}

// judgeHolders stops if a code that is in a customer's hands could be claimed by another.
func (f *File) judgeHolders(c *unreadColumn) finding {
	isAuthor := strings.HasSuffix(c.words, " by") || c.filled > 1 && c.filled == c.rows && !c.varies
	if f.has("customer") || isAuthor {
		return finding{}
	}

	namesPeople := c.mostly(c.addresses) || holderHeading.MatchString(c.words)
	const advice = "map it with --column customer=NAME if the checkout names customers so; otherwise whoever has a code can redeem it, and it must not be open to claims"
	return finding{weigh(namesPeople && c.claimable > 0, namesPeople), "the customers who have the codes", advice}
}

func (f *File) judgeDiscounts(c *unreadColumn) finding {
	if f.has("payload") || remarkHeading.MatchString(c.words) {
		return finding{}
	}

	isNamed := c.mostly(c.numbers) && discountHeading.MatchString(c.words) && c.zeros < c.filled
	differ := c.mostly(c.amounts) && c.varies
	hasPayload := len(f.payload) > 0 || f.opt.Terms.GetPayload() != "" || slices.ContainsFunc(benefitFields, f.has)
	const advice = "map it with --column percent=NAME or --column amount_off=NAME"
	return finding{weigh((isNamed || differ) && !hasPayload, isNamed || c.mostly(c.amounts)), "what the codes are worth", advice}
}

// judgeDiscountTypes stops if 10 % and 10.00 would get the same payload.
func (f *File) judgeDiscountTypes(c *unreadColumn) finding {
	isNamed := discountHeading.MatchString(c.words) && typeHeading.MatchString(c.words)
	holdsTypes := (len(f.payload) > 0 || f.hasDiscountColumns()) && !remarkHeading.MatchString(c.words) && (isNamed || c.mostly(c.discountTypes))

	advice := "put it into the payload with --payload-column NAME"
	if f.hasDiscountColumns() {
		advice = "give percentages and amounts a column each, named percent and amount_off"
	}
	return finding{weigh(holdsTypes && c.varies, holdsTypes), "the types of the discounts", advice}
}

func (*File) judgeUses(c *unreadColumn) finding {
	areZeros := c.zeros == c.filled
	const advice = "map the uses so far with --column used=NAME, or their maximum with --column max_uses=NAME"
	return finding{weigh(c.mostly(c.numbers) && usesHeading.MatchString(c.words) && !areZeros, false), "numbers of uses", advice}
}

func (f *File) judgeCurrencies(c *unreadColumn) finding {
	differ := c.currencies == c.filled && c.otherCurrencies > 0
	advice := "map it with --column currency=NAME"
	if priceHeading.MatchString(c.words) {
		advice = "map the prices with --column price=HEADING, and this column with --column price_currency=NAME"
	}
	return finding{weigh(differ && !f.has("currency"), differ), "other currencies", advice}
}

// judgeCampaignCurrency stops if a code for 500 JPY would be spent from a campaign in USD.
func (*File) judgeCampaignCurrency(c *unreadColumn) finding {
	differ := c.currencies == c.filled && c.otherCurrencies > 0
	return finding{weigh(differ, false), "other currencies than the campaign's", "import such codes into a campaign in their currency"}
}

// judgeDebits stops at a list of transactions, in which a debit of 5.00 would become 5.00 to spend.
func (*File) judgeDebits(c *unreadColumn) finding {
	isDebit := func(cell string) bool { return table.MeansDebit(c.words, cell, c.values) }
	const advice = "export each balance as one row, with what is left after its debits"
	return finding{weigh(c.spendings > 0 || slices.ContainsFunc(c.values, isDebit), false), "debits", advice}
}

func (*File) judgePrices(c *unreadColumn) finding {
	isNamed := priceHeading.MatchString(c.words) && !remarkHeading.MatchString(c.words)
	const advice = "if they are what the remaining balances have sold for, map it with --column price=NAME"
	return finding{weigh(false, isNamed && c.mostly(c.numbers)), "prices", advice}
}

func (*File) judgeAmounts(c *unreadColumn) finding {
	return finding{weigh(false, c.mostly(c.amounts)), "amounts", "if they are what is left to spend, map it with --column balance=NAME"}
}
