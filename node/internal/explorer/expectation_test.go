//go:build long

package explorer

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

// expectation is the step of a script: its commands, and the result that the model expects of them.
type expectation struct{ commands, result string }

func (e *expectation) add(command string, results ...string) {
	e.commands += "\n" + command
	for _, r := range results {
		e.result += r + "\n"
	}
}

// addResponse expects the model's response to the last message.
func (e *expectation) addResponse(at *position) {
	hasNoResponse := []model.Kind{model.Expire, model.ExpireGrant, model.Outlive, model.Repair}

	switch {
	case slices.Contains(hasNoResponse, at.last.Kind):
	case at.refused:
		allowed := reasonNames(at.want.Refused)
		reason := allowed[0]
		if r, ok := errors.AsType[*ledger.Rejection](at.got.err); ok && slices.Contains(allowed, string(r.Code)) {
			reason = string(r.Code)
		}
		e.add("# The model allows "+strings.Join(allowed, " or ")+".\noutcome", "rejected: "+reason)
	case at.want.Warned:
		e.addFields(at)
		e.add("outcome", "accepted with a note")
	default:
		e.addFields(at)
		e.add("outcome", "accepted")
	}
}

// usualStates holds one state of the product for each status of the model.
var usualStates = map[model.Status]payment.State{
	model.Waiting: payment.Created, model.InFlight: payment.Processing, model.Paid: payment.Succeeded,
	model.Refunded: payment.Refunded, model.NotPaid: payment.Failed,
}

// addFields expects the fields that compareResponse compares.
func (e *expectation) addFields(at *position) {
	m, got, want := at.last, at.got, at.want
	if got.err != nil {
		return
	}

	var paths, values []string
	field := func(parent, name string, value any) {
		paths = append(paths, parent+name)
		values = append(values, fmt.Sprint(name, "=", value))
	}

	switch m.Kind {
	case model.Hold, model.Commit:
		field("order.", "replayed", want.Replayed)
	case model.Start:
		field("", "replayed", want.Replayed)
	}

	if m.Kind == model.Hold && !want.Replayed {
		for i, b := range got.order.Benefits {
			benefit, k := fmt.Sprintf("order.benefits.%d.", i), slices.Index(keyNames[:], b.Key)
			field(benefit, "held_minor", want.Held[k])
			if want.Amount[k] > 0 {
				field(benefit, "amount_minor", want.Amount[k])
			}
		}
	}

	if got.payment != nil {
		status := at.state.Payment(m.Payment)
		state := got.payment.Status()
		if statuses[state] != status {
			state = usualStates[status]
		}
		field("payment.", "state", strings.ToLower(state.String()))
	}

	if paths != nil {
		e.commands += " | " + strings.Join(paths, " ")
		e.result += strings.Join(values, " ") + "\n"
	}
}

// addView expects the model's balances and uses.
func (e *expectation) addView(v model.View) {
	var balances []string
	for b, name := range budgetNames {
		line := fmt.Sprintf("%s: 0.%02d available", name, v.Available[b])
		if v.Held[b] != 0 {
			line += fmt.Sprintf(", 0.%02d held", v.Held[b])
		}
		if v.Spent[b] != 0 {
			line += fmt.Sprintf(", 0.%02d spent", v.Spent[b])
		}
		balances = append(balances, line)
	}
	e.add("balances "+strings.Join(budgetNames[:], " "), balances...)

	e.add("code get "+codes[model.Single]+" | coupon.used", fmt.Sprint("used=", v.CodeUses))
	for customer, uses := range v.LimitUses {
		e.add(fmt.Sprintf("limit get once --attribute customer=c-%d | usage.left", customer), fmt.Sprint("left=", max(0, 1-uses)))
	}
}

// addCases expects the model's open cases, unless the order may have one, whose kind the model does not know.
func (e *expectation) addCases(at *position) {
	if !at.state.IsInOrder() {
		return
	}

	var open []string
	counts := observation{View: at.state.View()}
	for kind := range casefile.Kind(math.MaxUint8) {
		for range *counts.counter(kind) {
			open = append(open, "case open: "+kind.String())
		}
	}
	slices.Sort(open)
	e.add("cases", open...)
}

// wantSample compares a printed script with its file, which cmd/coffer/internal/scripts runs.
func wantSample(t *testing.T, name, printed string) {
	t.Helper()
	path := filepath.Join("testdata", name+".txt")
	if os.Getenv("COFFER_TEST_SAMPLES") == "write" {
		if err := os.WriteFile(path, []byte(printed), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if stored, err := os.ReadFile(path); err != nil || string(stored) != printed {
		t.Errorf("%s is outdated (%v); COFFER_TEST_SAMPLES=write replaces it with\n%s", path, err, printed)
	}
}

// The sample has every kind of event, so that each is known to print a line that runs.
func TestPrintsScripts(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it restores the store's rows for each transition")

	var stories []string
	for _, events := range [][]model.Event{
		{hold(lenient(2), upTo(card(2)), shipping), commit(p1, 1), refund(cardKey)},
		{hold(single(1)), start(p1, 0), report(p1, model.Succeeded), paid(p2, 1)},
		{hold(strict(1)), start(p1, 0), report(p1, model.Succeeded), chargeback(p1)},
		{hold(lenient(2)), expire, take(model.Lenient, 1), succeeded(p1, 1), giveBack(model.Lenient), repair},
		{hold(strict(1)), release, paid(p1, 1)},
		{hold(card(1)), expireGrant, outlive, revoke(model.Single), check(model.Single)},
	} {
		p := newProduct(t, model.State{Perishable: slices.Contains(events, expireGrant)})

		var s search
		at := s.follow(p, events)
		if at == nil {
			t.Fatal(s.differences)
		}
		stories = append(stories, "story\n----\n\n"+script(at))
	}
	wantSample(t, "every-event", strings.Join(stories, "\n"))
}
