package lots

import (
	"fmt"
	"testing"
	"time"
)

var midnight = time.Date(2030, 2, 1, 0, 0, 0, 0, time.UTC)

// quarter returns the time n quarters of an hour after midnight.
func quarter(n int) time.Time { return midnight.Add(time.Duration(n) * 15 * time.Minute) }

func TestEndingsHaveOneElementForEachTime(t *testing.T) {
	var all Endings
	for _, e := range []Ending{{quarter(0), 5}, {quarter(1), 1}, {quarter(2), 0}, {quarter(0).In(time.FixedZone("", 3600)), 2}} {
		all.Add(e)
	}
	expect(t, "the endings", fmt.Sprint(all), fmt.Sprint(Endings{{quarter(0), 7}, {quarter(1), 1}}))
}

func TestEndingsAreBounded(t *testing.T) {
	var all Endings
	for n := range 129 {
		all.Add(Ending{quarter(n), 1})
	}
	all.Add(Ending{quarter(127), 2})

	expect(t, "the number of endings", len(all), 128)
	expect(t, "the last one", all[len(all)-1], Ending{quarter(127), 3})
}

func TestLapseIsDatedToTheNextQuarter(t *testing.T) {
	now := quarter(4)
	for _, c := range []struct {
		name    string
		expires time.Time
		credits int64
		want    []lapsed
	}{
		{"on a quarter", midnight, 5, []lapsed{{midnight, 5}}},
		{"just before it", midnight.Add(-time.Millisecond), 5, []lapsed{{midnight, 5}}},
		{"just after it", midnight.Add(time.Millisecond), 5, []lapsed{{quarter(1), 5}}},
		{"now", now, 1, []lapsed{{now, 1}}},
		{"in a period that is cut short", now.Add(time.Millisecond), 5, nil},
		{"without an end", time.Time{}, 5, nil},
		{"without credits", midnight, 0, nil},
	} {
		l := &Lot{ID: ID{Wallet: "w"}, Listing: Listing{Wallet: "w"}, Terms: Terms{Expires: c.expires}, Amount: 5, Unspent: 5}
		tx := &Tx{now: now, accounts: []*account{{name: "w"}}}
		tx.lapse(l, c.credits)

		expect(t, "the lapses "+c.name, fmt.Sprint(tx.lapses[l]), fmt.Sprint(c.want))
		expect(t, "the expired credits "+c.name, l.Expired, c.credits)
	}
}

func TestBreakageIsDividedAmongItsEnds(t *testing.T) {
	thirds := []lapsed{{quarter(0), 1}, {quarter(1), 1}, {quarter(2), 1}}
	divided := Endings{{quarter(0), 34}, {quarter(1), 33}, {quarter(2), 33}}

	for _, c := range []struct {
		name      string
		lapses    []lapsed
		ownBefore int64
		soldAhead bool
		want      Endings
	}{
		{"three ends", thirds, 3, false, divided},
		{"one end, beside breakage without one", thirds[:1], 1, false, divided[:1]},
		{"a lot that is sold and written off at once", thirds, 0, false, nil},
		{"such a lot that was sold ahead", thirds, 0, true, divided},
	} {
		l := &Lot{}
		tx := &Tx{lapses: map[*Lot][]lapsed{l: c.lapses}, soldAhead: []*Lot{{}}}
		if c.soldAhead {
			tx.soldAhead = append(tx.soldAhead, l)
		}

		tx.dateBreakage(l, standing{own: c.ownBefore}, 100, 3)
		expect(t, "the endings of "+c.name, fmt.Sprint(tx.ended), fmt.Sprint(c.want))
	}
}
