package blackbox

import "testing"

// Release 0.3.0 accepted these commands, so they may warn but must succeed.
func TestReleasedInputsAreAccepted(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	s.script(t, "cards", `wallet create w --currency EUR
wallet grant w --amount 50.00 --key sale
code create w CARD-4H7N-2W9R-0001 --ends 2099-01-01T00:00:00Z => warning: only the code ends
code check CARD-4H7N-2W9R-0001 => "balance_minor":"5000" & 2099-01-01T00:00:00Z
code create w --key held --customer c-1 --valid-for 30d => "valid_for":"2592000s" & warning: only the code ends
code create w --key plain => KIND_GIFT_CARD & !warning`)

	printed := csvFile(t, "code,campaign code,status\nFALL-7K2M-0001,FALL,printed\nFALL-9QXD-0002,FALL,printed\n")
	s.script(t, "batch", inputBudget+"code import B "+printed+
		` --ignore-column status => "done":"2" & warning: column "campaign code"`+"\ncode check FALL-7K2M-0001"+inputValid)
}
