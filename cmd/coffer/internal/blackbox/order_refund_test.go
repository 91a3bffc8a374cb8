package blackbox

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRefundOrderCommand(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	quote := csvFile(t, `{"lines": [{"line_id": "socks", "quantity": 4, "amount_minor": 1000}]}`)
	s.script(t, "shop", `campaign create B --currency EUR
campaign fund B --amount 100 --key k
wallet create w --currency EUR
wallet grant w --amount 50 --key bought
wallet grant w --amount 5 --key trial --expires-in 24h
wallet get w => "permanent_minor":"5000" & "expiring_minor":"500"
order get o => RESERVATION_NOT_FOUND
order hold o --revision 1 --item socks=40/4 --item hat=60 --benefit gift,wallet=w,amount=20,lines=hat --benefit coupon,budget=B,amount=10,quote=`+quote+`
payment start p --order o --revision 1 --amount 70 --currency EUR --channel bank
payment report p --result succeeded
order refund o --refund r => say what to refund
order refund o --refund r --amount 1 => must name its benefit
order refund o --refund r --item socks=0 => positive whole number
order refund o gift --refund r --undo => applies to the whole order
order refund o --refund r --benefit socks=1 => has no benefit
order refund o --refund r --all --dry-run => "amount_minor":"2000"
order refund o --refund r --item socks=3 => "amount_minor":"750" & !warning
order refund o --refund r2 --benefit gift=1.50 => "amount_minor":"150"
order refund o --refund r --undo => ORDER_REFUND_STATE_UNDONE
order refund o coupon --refund r3 --item socks => ILLEGAL_STATE & coffer order return
order refund o --refund r4 --all --payment p => INVALID_ARGUMENT
order refund o --refund r4 --item socks => "amount_minor":"250" & "owed_minor":"750"
order get o => ORDER_STATUS_PARTLY_REFUNDED & "payment_ids":["p"] & "reversed_minor":"250"`)
	contains(t, s.cli(t, "order", "get", "o", "--tenant", "shop"), "order o is PARTLY_REFUNDED at revision 1, paid by p", "UNDONE", "7.50")
	tail := strings.Fields("events tail --beginning --type coffer.order.* --type coffer.payment.* --rows 3 --tenant shop")
	contains(t, s.cli(t, tail...), "payment.succeeded  o revision 1  p  70.00 EUR", "order.paid", "r  coupon 7.50 EUR")
}

// A rule applies to the total of all benefits and all refunds, and one approval releases every share.
func TestRefundOrderNeedsOneApproval(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	ana, ben := newToken(t, tokens, "ana", "shop", "operator"), newToken(t, tokens, "ben", "shop", "approver")
	assistant := newToken(t, tokens, "assistant", "shop", "proposer")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})
	run := func(args string) string { return s.may(t, ana, strings.Fields(args)...) }
	run("campaign create B --currency BRL --buckets 4")
	run("campaign fund B --amount 1000 --key k")
	run("approval policy set refund --above 100 --currency BRL")
	run("order hold o --revision 1 --total 400 --benefit a,budget=B,amount=200 --benefit b,budget=B,amount=200")
	run("order commit o --revision 1 --payment p --payment-amount 0")
	run("order refund o --refund small --benefit a=30")
	for _, step := range []struct{ token, flags, before, after string }{
		{ana, "--refund 1 --benefit a=40 --benefit b=40", "3000", "11000"},
		{assistant, "--refund 1 --undo", "11000", "3000"},
		{ana, "--refund 2 --benefit a=150 --benefit b=150 --payment p", "3000", "33000"},
	} {
		_, out, errs := s.as(t, step.token, strings.Fields("order refund o "+step.flags)...)
		_, id, _ := strings.Cut(out+errs, "request ")
		id, _, _ = strings.Cut(id, " ")
		contains(t, run("campaign get B --json"), `"reversed_minor":"`+step.before+`"`)
		s.may(t, ben, "approval", "approve", id, "--seen", "1")
		contains(t, run("campaign get B --json"), `"reversed_minor":"`+step.after+`"`)
	}
	s.mayNot(t, ana, "APPROVAL_REQUIRED", "order", "refund", "o", "--refund", "3", "--all")
	run("order refund o --refund 3 --undo")
	contains(t, run("approval list --state rejected"), "refund order o", "70.00 BRL")
}

// A refund ID is one refund, so its failure undoes the amounts under that ID. Goods that have come back stay returned.
func TestFailedRefundUndoesAmountsButNoReturn(t *testing.T) {
	t.Parallel()
	serve(t, t.TempDir()).script(t, "shop", `wallet create w --currency EUR
wallet grant w --amount 50 --key bought
order hold o --revision 1 --total 90 --benefit gift,wallet=w,amount=20
payment start p --order o --revision 1 --amount 70 --currency EUR --channel bank
payment report p --result succeeded
payment refund p --refund late --amount 10
order refund o --refund late --benefit gift=5
payment report p --refund late --result succeeded
wallet get w => "permanent_minor":"3500"
payment report p --refund late --result failed
wallet get w => "permanent_minor":"3000"
order return o --refund back --all
payment refund p --refund early --amount 70
payment report p --refund early --result failed
order get o => ORDER_STATUS_REFUNDED & "owed_minor":"7000"
fact submit bus 1 refund-cancelled o --reference back => FACT_STATE_APPLIED & only money has failed
wallet get w => "permanent_minor":"5000"
case list => !FACT_EXCEPTION & !PAID_AFTER_ALL
payment report p --refund early --result succeeded
order get o => ORDER_STATUS_REFUNDED & "owed_minor":"0"
case list => "cases":[]`)
}
