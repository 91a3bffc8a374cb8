package saga

import (
	"reflect"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// Each option in "with" reaches the command that reads it, and a step that has no such command is rejected.
func TestOrderOptions(t *testing.T) {
	t.Parallel()
	const all = `{"net":true,"up_to_total_minor":"70","paid":true}`
	hold, confirmed := Step{Command: "hold_order"}, Step{Command: "hold_order", Confirm: true}
	commit, release := Step{Command: "commit_order"}, Step{Command: "release_order"}
	for _, tc := range []struct {
		step    Step
		message Message
		with    string
		want    *ledger.OrderCommand // nil if the step is rejected
	}{
		{confirmed, Try, all, &ledger.OrderCommand{Revision: 1, Net: true, UpToTotal: 70}},
		{confirmed, Confirm, all, &ledger.OrderCommand{Revision: 1, Paid: true, PaysDue: true}},
		{confirmed, Cancel, all, &ledger.OrderCommand{Revision: 1}},
		{commit, Try, `{"paid":true,"revision":2}`, &ledger.OrderCommand{Revision: 2, Paid: true, PaysDue: true}},
		{hold, Try, `{"paid":true}`, nil},
		{release, Try, `{"paid":true}`, nil},
		{commit, Try, `{"net":true}`, nil},
		{commit, Try, `{"up_to_total_minor":70}`, nil},
	} {
		call := Call{Key: Key{Tenant: "t", ID: "o"}, Step: &tc.step, Message: tc.message, With: []byte(tc.with)}
		cmd, r := call.Command()
		if r != nil {
			cmd.Order = nil
		}
		if !reflect.DeepEqual(cmd.Order, tc.want) { //nolint:govet // the carts have no refusals
			t.Errorf("%s of %s with %s: %+v, %v; want %+v", tc.message, tc.step.Command, tc.with, cmd.Order, r, tc.want)
		}
	}
}
