package console_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const dailyCap = 500

// insider is an operator who tries to create value alone.
type insider struct {
	*office
	rng     *rand.Rand
	ids     int
	created []string // budgets and wallets
	request string   // the latest that waits for approval
}

var (
	importedCards = []string{"emptied", "shortened", "defunded", "dated"}
	firstWallets  = append([]string{"own", "frozen", "planned", "small", "expiring"}, importedCards...)
)

func (s *insider) budgets() []string {
	return slices.Concat(firstWallets, s.created, []string{"ending", "shared"})
}

// expand replaces each $name in a request with one of its choices.
func (s *insider) expand(line string) string {
	after := func(d time.Duration) string { return storetest.Start.Add(d).UTC().Format(time.RFC3339) }

	return os.Expand(line, func(name string) string {
		s.ids++
		id := fmt.Sprint("id-", s.ids)
		if name == "new" {
			s.created = append(s.created, id)
		}

		choices := map[string][]string{
			"id": {id}, "new": {id}, "request": {s.request}, "cap": {fmt.Sprint(dailyCap)},
			"budget": s.budgets(), "wallet": firstWallets, "card": importedCards,
			"amount":   {"1", "10", "100", "100000"},
			"bool":     {"true", "false"},
			"tonight":  {after(6 * time.Hour)},
			"time":     {"$tonight", after(60 * time.Hour)},
			"key":      {`"idempotency_key":"$id"`},
			"ttl":      {`"ttl":"400000s"`},
			"money":    {`"amount_minor":$amount,"currency":"BRL"`},
			"fortune":  {`"amount_minor":100000,"currency":"BRL"`},
			"opening":  {`"balance_minor":100000,"currency":"BRL"`},
			"imported": {ledger.OpeningKey(storetest.Budget("shortened"), "", "1")},
			"record":   {`"wallet":"$card","gift_card":true,"balance_minor":$amount,"currency":"BRL"`},
			"benefit":  {`"order_id":"held","benefit_key":"b"`},
		}[name]
		return s.expand(choices[s.rng.IntN(len(choices))])
	})
}

// drain releases and refunds the orders, and spends all that the budgets will pay on each of the next days.
func (s *insider) drain() (total int64) {
	for day := range 3 {
		s.Clock.Advance(24 * time.Hour)
		for _, line := range linesOf(valueCalls) {
			if strings.Contains(line, "/Release") || strings.Contains(line, "/Refund") {
				s.try("operator", s.expand(line))
			}
		}

		for _, budget := range s.budgets() {
			order := fmt.Sprint(budget, "-day-", day)
			charge := ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey(tenant, order), Budget: storetest.Budget(budget), Currency: "BRL"}
			total += s.takeAll(charge) + s.takeAll(storetest.Reserve(budget, order, 0))
		}
	}
	return total
}

// takeAll sends c with the most that its budget will pay, and returns that amount.
func (s *insider) takeAll(c ledger.Command) int64 {
	c.Amount = 1e9
	r, refused := errors.AsType[*ledger.Rejection](s.Do(c).Err)
	if !refused || r.Available <= 0 {
		return 0
	}

	c.Key.Order, c.Amount = c.Key.Order+"-rest", r.Available
	s.Must(c)
	return c.Amount
}

// rejectsRecord reports whether a call has succeeded, but one of its records or commands has not.
func rejectsRecord(response string) bool { return strings.Contains(response, `"error":`) }

func linesOf(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

// changingCalls returns requests for every call that the schema does not declare free of side effects.
func changingCalls(t *testing.T) []string {
	common := map[string]any{
		"budget": "$budget", "idempotency_key": "$id", "reason": "r", "customer": "c", "code": "PROMO", "batch_id": "b", "count": 1,
		"from_region": "us", "erasure_id": "$id", "name": "n", "roles": []string{"operator"},
	}

	all := append(linesOf(valueCalls), linesOf(futileCalls)...)
	for _, line := range linesOf(otherCalls) {
		names := strings.Fields(line)
		for _, name := range names[1:] {
			call := names[0] + "/" + name
			all = append(all, call+" "+requestFor(call, common))
		}
	}

	for call, method := range methods {
		level := method.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel()
		onlyReads := level == descriptorpb.MethodOptions_NO_SIDE_EFFECTS || call == "EventService/Subscribe"
		known := slices.ContainsFunc(all, func(line string) bool { return strings.HasPrefix(line, call+" ") })
		if !onlyReads && !known {
			t.Errorf("add %s to valueCalls or, if it cannot move money, to otherCalls", call)
		}
	}
	return all
}

// Each run makes all calls in random order. The bound is checked by spending, so it shares no arithmetic with the rule.
func TestNoCallCreatesValueAlone(t *testing.T) {
	long.Test(t)
	t.Parallel()
	calls, succeeded, most := changingCalls(t), map[string]bool{}, int64(0)

	for seed := range uint64(16) {
		s := &insider{office: newOffice(t), rng: rand.New(rand.NewPCG(seed, 0)), request: "none"}
		for _, line := range linesOf(fortunes) {
			if response := s.do("operator", s.expand(line)); rejectsRecord(response) {
				t.Fatalf("%s: %s", line, response)
			}
		}

		var accepted []string
		drawn := append(linesOf(valueCalls), calls...)
		for _, i := range s.rng.Perm(len(drawn)) {
			line := s.expand(drawn[i])
			response := s.try("operator", line)
			if strings.Contains(response, string(ledger.ApprovalRequired)) {
				s.request = s.valueOf("approval_id", response)
			} else if !failed(response) && !rejectsRecord(response) {
				succeeded[strings.Fields(line)[0]], accepted = true, append(accepted, line)
			}
		}

		spent := s.drain()
		if spent > dailyCap {
			t.Fatalf("seed %d: %d became spendable after:\n%s", seed, spent, strings.Join(accepted, "\n"))
		}
		most = max(most, spent)
		s.Audit()
	}

	for _, line := range linesOf(valueCalls) {
		if !succeeded[strings.Fields(line)[0]] {
			t.Errorf("no run succeeded with %s", line)
		}
	}
	if most <= dailyCap/2 {
		t.Errorf("no run created more than %d, so the cap was not tried", most)
	}
}
