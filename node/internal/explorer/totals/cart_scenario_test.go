//go:build long

package totals

// wares is a set of lines.
type wares uint8

const (
	boots wares = 1 << iota
	laces
	clogs // cost as much as boots
	brush // only an edit adds it
)

var catalog = []struct {
	wares wares
	id    string
	price int
}{{boots, "boots", 100}, {laces, "laces", 20}, {clogs, "clogs", 100}, {brush, "brush", 30}}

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

// visit is what a shopper does.
type visit struct {
	wares wares
	// uses selects the codes that are typed, or the benefit that is drained.
	uses [benefits]bool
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
		alphabet: []event{smallTab, tab(boots), idle, release, payPage(1)},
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
}
