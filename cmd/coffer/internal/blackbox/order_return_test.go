package blackbox

import "testing"

func TestReturnAndPayout(t *testing.T) {
	t.Parallel()
	serve(t, t.TempDir()).script(t, "shop", `campaign create SUMMER --currency BRL --funds 100.00 --code SAVE10 --percent 10
order cart o --currency BRL --item shoes=60.00 --item socks=40.00/2 --code SAVE10
order commit o --paid --payment p --payment-amount 90.00 --revision 1
order return o --refund r => say what comes back
order return o --refund r --all --item socks => --item and --all can't be used together
order return o --refund r --all --goodwill-line socks => --goodwill-line has no effect
order return o --refund r --all --fee= => --fee is empty
order return o --refund r --goodwill= => --goodwill is empty
order return o --refund r --goodwill 5.00 --goodwill-line= => --goodwill-line is empty
order return o --refund r --all --payment p => unknown flag --payment
order return o --refund dry --all --dry-run
order return o --refund r --item socks=2 --fee 1.00 --reason too-small => "owed_minor":"3500"
order payout o --refund re --amount 35.00 => requires --payment and --amount
order payout o --refund re --payment p => requires --payment and --amount
order payout o --refund re --payment p --amount 1.234 => --amount & !--payment-amount
order payout o --refund re --payment p --amount 1 --currency USD => allowed: BRL
order payout o --refund re --payment p --amount 1 --item socks => unknown flag --item
order payout o --refund dry --payment p --amount 1.00 --dry-run
order payout o --refund re --payment p --amount 30.00 --reason by-card => "owed_minor":"500"
order refund o --refund re --payment p --payment-amount 30.00 => "replayed":true & "owed_minor":"500"
order explain o => too-small & by-card
order return o --refund re --undo => re is another kind of refund
order payout o --refund r --undo => r is another kind of refund
order get o => "owed_minor":"500"
order payout o --refund re --undo => "owed_minor":"3500" & ORDER_REFUND_STATE_UNDONE
order return o --refund r --undo => "total_minor":"10000"
order return o --refund g --goodwill 5.00 --goodwill-line socks => "owed_minor":"500"
order return o --refund r2 --item socks=2 => "owed_minor":"3100"
order return o --refund r3 --all => "owed_minor":"9000"`)
}
