//go:build long

package totals

// wares is a set of lines.
type wares uint8

const (
	boots wares = 1 << iota
	laces
	clogs // cost as much as boots
	brush // only an edit adds it

	// Each of the rest sets other fields of its line.
	gloves
	freight
	book
	voucher

	plainWares = boots | laces | clogs | brush
)

// article is a line that a cart can have.
type article struct {
	wares wares
	id    string
	// units is 0 if the line does not state them.
	price, units, taxPercent     int
	shipping, noDiscount, isCard bool
}

var catalog = [...]article{
	{wares: boots, id: "boots", price: 100},
	{wares: laces, id: "laces", price: 20},
	{wares: clogs, id: "clogs", price: 100},
	{wares: brush, id: "brush", price: 30},
	{wares: gloves, id: "gloves", price: 50, units: 3, taxPercent: 10},
	{wares: freight, id: "freight", price: 7, shipping: true},
	{wares: book, id: "book", price: 11, noDiscount: true},
	{wares: voucher, id: "voucher", price: 40, isCard: true},
}

// price returns the price without tax.
func (w wares) price() (sum int) {
	for _, line := range catalog {
		if w&line.wares != 0 {
			sum += line.price
		}
	}
	return sum
}

// cartFunds are such that no share of the laces needs rounding. The coupon gives a tenth.
var cartFunds = amounts{30, 54}

// ownDiscount is the amount of the shop's own discount, which the coupon's campaign pays.
const ownDiscount = 12

// visit is what a shopper does.
type visit struct {
	wares wares
	// uses selects the codes that are typed, or the benefit that is drained.
	uses [benefits]bool
	// discounted is set if the shop gives its own discount: on the lines named, or else on all goods.
	discounted bool
	named      wares
	// exclusive is set if that discount keeps the coupon off its lines.
	exclusive bool
	// known is set if the shopper has logged in. The shop then sends attributes and a correlation ID as well.
	known bool
	// useWallet asks for the customer's store credit, which is the wallet of the gift card.
	useWallet     bool
	minimumCharge int
	// brief is set if the holds last less than a pause.
	brief bool
	// tagged is set if the cart and its lines have tags, and ask for automatic discounts. No campaign has rules for those, so
	// neither the price nor the revision may change.
	tagged bool
	// outdated is set if the node remembers other terms of the coupon. Otherwise it remembers those of an earlier visit.
	outdated bool

	// unanswered is set if the shop does not get the response: it is lost, or the call is a delayed retry.
	unanswered bool
	// back selects an earlier payment page, or is the number of events that a restore loses.
	back int
	// omits is the field that a commit lacks.
	omits string
}

func using(kind kind, w wares, used ...int) event {
	e := event{kind: kind, visit: visit{wares: w}}
	for _, k := range used {
		e.visit.uses[k] = true
	}
	return e
}

func tab(w wares, typed ...int) event  { return using(shows, w, typed...) }
func drain(benefit int) event          { return using(drains, 0, benefit) }
func unanswered(e event) event         { e.visit.unanswered = true; return e }
func payPage(back int) event           { return event{kind: pays, visit: visit{back: back}} }
func commitWithout(field string) event { return event{kind: commits, visit: visit{omits: field}} }
func loseEvents(n int) event           { return event{kind: restores, visit: visit{back: n}} }

func discounted(e event, named wares) event {
	e.visit.discounted, e.visit.named = true, named
	return e
}
func exclusive(e event) event             { e.visit.exclusive = true; return e }
func known(e event) event                 { e.visit.known = true; return e }
func withWallet(e event) event            { e.visit.useWallet = true; return e }
func charging(e event, minimum int) event { e.visit.minimumCharge = minimum; return e }
func outdated(e event) event              { e.visit.outdated = true; return e }
func tagged(e event) event                { e.visit.tagged = true; return e }
func brief(e event) event                 { e.visit.brief = true; return e }

var (
	smallTab, largeTab = tab(boots, coupon, gift), tab(boots|laces, coupon, gift)

	idle        = event{kind: idles}
	addBrush    = event{kind: holds}
	returnLaces = event{kind: returns}
	cancelLast  = event{kind: reverses}
	disputeLast = event{kind: reverses, keep: true}
)

// The campaign of most scenarios has the default late_commit, which rejects.
var cartScenarios = []scenario{
	{
		name: "tabs", depth: 3, world: world{strict: true},
		start: []event{smallTab},
		alphabet: []event{
			smallTab, largeTab, tab(clogs, coupon, gift), tab(laces, coupon, gift), tab(boots), unanswered(tab(boots, gift)),
			payPage(0), payPage(1), payPage(2), expire,
		},
	},
	{
		name: "reloads", depth: 4, world: world{strict: true},
		start:    []event{smallTab},
		alphabet: []event{smallTab, tagged(smallTab), tab(boots), idle, release, payPage(1)},
	},
	{
		// Only a cart with one code is priced from the node's memory.
		name: "remembered terms", depth: 3, world: world{strict: true},
		start: []event{tab(boots, coupon)},
		alphabet: []event{
			tab(boots, coupon), tab(boots|laces, coupon), outdated(tab(boots, coupon)), outdated(known(withWallet(tab(boots|laces, coupon)))),
			unanswered(tab(clogs, coupon)), drain(coupon), expire, payPage(0), payPage(1), loseEvents(2),
		},
	},
	{
		name: "careless commits", depth: 2,
		start:    []event{largeTab, smallTab},
		alphabet: []event{commitWithout("revision"), commitWithout("amount_minor"), commitWithout("paid"), payPage(1), repeat},
	},
	{
		name: "empty funds", depth: 4, world: world{strict: true},
		start:    []event{smallTab},
		alphabet: []event{smallTab, largeTab, drain(coupon), drain(gift), expire, payPage(1)},
	},
	{
		name: "reversals", depth: 4, world: world{strict: true},
		start:    []event{smallTab, largeTab},
		alphabet: []event{payPage(0), payPage(1), cancelLast, disputeLast, smallTab, tab(boots), repeat},
	},
	{
		name: "second purchases", depth: 3, world: world{strict: true},
		start:    []event{tab(boots), payPage(0), cancelLast},
		alphabet: []event{largeTab, tab(boots), payPage(0), payPage(1), returnLaces, loseEvents(2)},
	},
	{
		name: "paid carts", depth: 4, world: world{strict: true},
		start:    []event{largeTab, tab(clogs|laces, coupon, gift), payPage(1)},
		alphabet: []event{unanswered(largeTab), addBrush, payPage(0), returnLaces, expire, cancelLast, repeat},
	},
	{
		name: "restores", depth: 4, world: world{strict: true},
		start:    []event{largeTab},
		alphabet: []event{smallTab, unanswered(tab(clogs)), expire, payPage(0), payPage(1), returnLaces, loseEvents(1), loseEvents(3)},
	},
	{
		name: "kinds of lines", depth: 3, world: world{strict: true},
		alphabet: []event{
			tab(boots|gloves, coupon, gift), tab(gloves), tab(laces|freight|book, coupon, gift), tab(laces|voucher, coupon, gift),
			tab(voucher, coupon, gift), payPage(0), payPage(1), expire, loseEvents(2),
		},
	},
	{
		name: "own discounts", depth: 3, world: world{strict: true},
		alphabet: []event{
			discounted(tab(boots|gloves|freight, coupon), 0), discounted(tab(boots|gloves|freight, coupon), gloves|freight), discounted(tab(freight|book), freight),
			exclusive(discounted(tab(boots|gloves, coupon), gloves)),
			discounted(largeTab, 0), discounted(largeTab, laces), smallTab, payPage(0), payPage(1), expire, loseEvents(2),
		},
	},
	{
		name: "store credit", depth: 3, world: world{strict: true},
		alphabet: []event{
			known(withWallet(tab(boots, coupon))), known(withWallet(tab(laces | voucher))), withWallet(tab(boots)), known(tab(boots)),
			known(smallTab), smallTab, drain(gift), payPage(0), payPage(1), loseEvents(2),
		},
	},
	{
		// The card would leave 36 of the small tab, and nothing of the laces.
		name: "minimum charges", depth: 3, world: world{strict: true},
		alphabet: []event{
			charging(smallTab, 36), charging(smallTab, 37), charging(smallTab, 91), charging(tab(laces, gift), 37),
			charging(tab(laces|voucher, gift), 41), payPage(0), payPage(1), loseEvents(2),
		},
	},
	{
		name: "brief holds", depth: 4, world: world{strict: true},
		alphabet: []event{brief(smallTab), smallTab, idle, payPage(0)},
	},
}
