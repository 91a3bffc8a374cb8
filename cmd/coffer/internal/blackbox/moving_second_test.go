package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

const (
	secondCards  = " --currency EUR --update"
	keepMissing  = " --missing keep"
	secondOnce   = inputBudget + "code create B HI --uses 500 --per-customer 1\n"
	secondOrders = "Name,Email,Financial_Status,Discount_Code"
)

// These stories are written like movingStories.
var secondImportStories = map[string]string{
	"lost zeros": `wallet import <code,balance|005512,25|735599,10> --currency EUR
wallet import <code,balance|5512,10|735599,10>` + secondCards + ` => leading zeros & nothing was imported
wallet import <code,balance|5512,25|735599,10> --currency EUR => leading zeros
report => "outstanding_minor":"3500"
wallet import <code,balance|5512,1|005512,25|735599,10>` + secondCards + ` => "created":1 & "problem_count":0`,
	"other damaged IDs": inputBudget + `wallet import <code,balance|6034551200987654,25> --currency EUR
wallet import <code,balance|6034551200987650,25>` + secondCards + ` => turned into zeros
wallet import <wallet,balance|17,5|Ab,2> --currency EUR
wallet import <wallet,balance|0017,5|AB,2>` + secondCards + ` => "problem_count":2
code import B <code,used|00123456,1>
code import B <code,used|123456,0> --update => leading zeros`,
	"zeros in other columns": secondOnce + `wallet import <wallet,grant,balance|w,001,5> --currency EUR
wallet import <wallet,grant,balance|w,1,5>` + secondCards + ` => leading zeros
wallet import <code,holder,balance|CARD-1,0017,5> --currency EUR
wallet import <code,holder,balance|CARD-1,17,5>` + secondCards + ` => leading zeros
usage import <order,code,customer|001,HI,0017>
usage import <order,code,customer|1,HI,0017> --update => leading zeros
usage import <order,code,customer|001,HI,17> --update => leading zeros
usage import <order,code,customer|001,HI,17> --update --keep-ids => "updated":1 & "problem_count":0`,
	"a part of the payload": inputBudget + `code import B <code,discount_type,coupon_amount,minimum_amount,product_ids|HI,percent,10,50,7>
code import B <code,discount_type,coupon_amount,product_ids|HI,percent,15,> --update => "payload":{"count":1
code check HI => \"coupon_amount\":\"15\" & \"minimum_amount\":\"50\" & !product_ids`,
	"a refund stays": secondOnce + `limit create once --by customer --uses 1
usage import <order,code,customer|1,HI,a> --limit once
usage import <order,code,customer,status|1,HI,a,refunded> --update => "missing":1 & a use of once
usage import <order,code,customer|1,HI,a> --update
code check HI --customer a` + inputValid,
	"a card is left out": `wallet import <code,balance|LEFT-0001,25|KEPT-0002,10|NONE-0003,0> --currency EUR
wallet import <code,balance|KEPT-0002,4>` + secondCards + ` --dry-run => "missing":1 & "problem_count":1
wallet import <code,balance|KEPT-0002,4>` + secondCards + ` => card …0001 & --missing spent & nothing was imported
report => "outstanding_minor":"3500"
wallet import <code,balance|KEPT-0002,4>` + secondCards + keepMissing + ` => "missing":1 & card …0001 & "missing_minor":{"EUR":2500} & "owed_minor":{"EUR":2900}
wallet import <code,balance|KEPT-0002,4>` + secondCards + ` --missing spent --dry-run => "emptied":1 & "owed_minor":{"EUR":400}
report => "outstanding_minor":"2900"
wallet import <code,balance|KEPT-0002,4>` + secondCards + ` --missing spent => "missing":0 & "emptied":1 & "owed_minor":{"EUR":400}
report => "outstanding_minor":"400"
wallet import <code,balance|KEPT-0002,4>` + secondCards + `
wallet import <code,balance|LEFT-0001,25|KEPT-0002,4>` + secondCards + `
code check LEFT-0001 => "balance_minor":"2500"`,
	"cards say nothing about credit": `wallet import <code,balance|LEFT-0001,25|KEPT-0002,10> --currency EUR
wallet import <wallet,grant,balance|a,,1|b,,2|c,x,4> --currency EUR
wallet import <code,balance|KEPT-0002,10>` + secondCards + ` --missing spent => "missing":3 & "emptied":1 & "owed_minor":{"EUR":1700}
wallet import <wallet,balance|a,1>` + secondCards + ` --missing spent => wallet c that has a grant name & nothing was imported
wallet import <wallet,grant,balance|a,,1|c,x,0>` + secondCards + ` --missing spent => "missing":1 & "emptied":1 & "owed_minor":{"EUR":1100}
report => "outstanding_minor":"1000" & "outstanding_minor":"100"`,
	"an export lacks a code": inputBudget + `code import B <code,used|ONE,0|TWO,0>
code import B <code,used|ONE,1> --update => --missing keep & nothing was imported
code check ONE` + inputValid + `
code import B <code,used|ONE,1> --update` + keepMissing + `
code check ONE` + inputRefused,
	"a code and a use are left out": inputBudget + `code import B <code,max_uses|ONE,5|TWO,5>
code import B <code,max_uses|ONE,5> --update => "missing":1 & code TWO
usage import <order,code,customer|1,ONE,a|2,ONE,b>
usage import <order,code,customer|1,ONE,a> --update => "missing":1 & \"b\"`,
	"terms set in between": inputBudget + `code import B <code,status,used,max_uses|HI,active,10,500>
code update HI --per-customer 1 --ends 2099-01-31T00:00:00Z --payload percent
code import B <code,status,used,max_uses|HI,active,10,500> => "unchanged":1
code import B <code,status,used,max_uses|HI,active,12,500> --update => "per_customer":{"count":1,"lines":[2]}
code check HI --customer c => "uses_left":"488" & 2099-01-31T00:00:00Z & percent
code import B <code,used|HI,20> --update
code import B <code,ends|HI,> --update
code check HI --customer c => "uses_left":"480" & !2099 & percent
code import B <code,used|NEW,20> --update => has no maximum`,
	"states stay": inputBudget + `code import B <code,status,customer|USED-1,used,|OFF-1,inactive,|OLD-1,expired,|GONE-1,revoked,|HELD-1,,a>
code import B <code,payload|USED-1,x|OFF-1,x|OLD-1,x|GONE-1,x|HELD-1,x> --update => "used":1,"expired":1,"revoked":1,"paused":1
code check HELD-1 --customer b` + inputRefused + `
code import B <code,status|USED-1,active|OFF-1,active|OLD-1,active> --update => "used":0,"expired":0,"revoked":0,"paused":0
code check USED-1` + inputValid,
	"only balances": `wallet import <code,balance,expires,status|LIVE-1,25,2093-06-30,|OLD-1,40,2020-12-31,|NIL-1,0,2093-06-30,|OFF-1,7,,disabled|GONE-1,8,,void> --currency EUR
wallet import <code,balance|LIVE-1,10|OLD-1,40|NIL-1,1|OFF-1,7|GONE-1,8>` + secondCards + ` => "owed_minor":{"EUR":1100}
wallet import <code,balance|LIVE-1,10|OLD-1,40|NIL-1,1|OFF-1,7|GONE-1,8> --currency EUR => "unchanged":5
code check OLD-1` + inputRefused + `
code check LIVE-1 => "balance_minor":"1000" & 2093-07-01
code check NIL-1 => 2093-07-01
report => "outstanding_minor":"1100"`,
	"only balances of credit": `wallet import <wallet,balance,expires,status,free|a,5,2020-12-31,,|b,6,,expired,|c,7,2093-06-30,,yes> --currency EUR
wallet import <wallet,balance|a,5|b,6|c,3>` + secondCards + ` => "owed_minor":{"EUR":300}
wallet grants c => 2093-07-01 & "free":true`,
	"a card changes here": `wallet import <wallet,code,balance,expires|w,CARD-1,25,2093-06-30> --currency EUR
card extend w --expires 2095-01-01T00:00:00Z --key e
card replace w --reason lost
wallet import <code,balance|CARD-1,10>` + secondCards + ` => "owed_minor":{"EUR":1000}
wallet grants w => 2095-01-01
wallet import <code,balance,expires|CARD-1,9,2093-06-30>` + secondCards + ` => was extended here
wallet import <code,balance,status|CARD-1,10,inactive>` + secondCards + ` => freeze wallet w
code check CARD-1` + inputRefused,
	"inactive can be undone": inputBudget + `code import B <code,active,max_uses|ONE,false,9|TWO,false,9|OURS,true,9>
code check ONE` + inputRefused + `
code resume TWO
code check TWO` + inputValid + `
code update ONE --payload x
code pause OURS
code import B <code,active,max_uses|ONE,true,9|OURS,true,8> --update => "state":{"count":1,"lines":[3]}
code check ONE` + inputValid + `
code check OURS` + inputRefused + `
wallet import <code,balance,status|CARD-1,5,inactive|CARD-2,6,disabled> --currency EUR => "paused":2
code resume CARD-1
code check CARD-1 => "balance_minor":"500"
wallet import <code,balance,status|CARD-2,6,enabled>` + secondCards + keepMissing + `
code check CARD-2 => "balance_minor":"600"`,
	"inactive credit": `wallet import <wallet,balance,active|a,5,no|b,5,yes> --currency EUR
campaign freeze b
wallet import <wallet,balance|a,4|b,5>` + secondCards + `
wallet get a => FROZEN
wallet import <wallet,balance,active|a,4,yes|b,5,yes>` + secondCards + ` => "state":{"count":1,"lines":[3]}
wallet get a => !FROZEN
wallet get b => FROZEN
wallet import <wallet,balance,active|a,4,no>` + secondCards + keepMissing + `
wallet get a => FROZEN`,
	"a refunded use": secondOnce + `usage import <` + secondOrders + `|#1,a,paid,HI|#2,b,paid,HI>
usage import <` + secondOrders + `|#1,a,refunded,HI|#1,a,,|#2,b,paid,HI|#3,c,voided,HI> --update => "created":0,"updated":1,"unchanged":1 & "missing":0
code check HI --customer a => "uses_left":"499"
code check HI --customer b` + inputRefused + `
usage import <order,customer,status,code|#2,b,wc-refunded,HI> --update
code check HI --customer b => "uses_left":"500"`,
	"deleted codes": secondOnce + `usage import <order,code,customer|2,GONE,b> => import the codes first
usage import <order,code,customer|1,HI,a|2,GONE,b> => "created":1,"updated":0,"unchanged":0 & left out (line 3)
code check HI --customer a` + inputRefused + `
code check HI --customer b` + inputValid,
	"two credits of a customer": `wallet import <customer,balance|c,5|c,7> --currency EUR => column grant & !keep one
wallet import <customer,balance|c,5> --currency EUR
wallet import <customer,grant,balance|c,x,5|c,y,7>` + secondCards + ` => on top & nothing was imported
wallet import <customer,grant,balance|c,x,5|c,y,7|c,,0>` + secondCards + ` => "owed_minor":{"EUR":1200}
wallet import <customer,balance|c,12>` + secondCards + ` => on top & nothing was imported`,
	"other credits stay": `wallet import <wallet,balance|w,50> --currency EUR
charge create j --wallet w --amount 30
wallet grant w --amount 7.77 --free --expires-in 30d --key goodwill
wallet import <wallet,balance|w,45>` + secondCards + ` => "owed_minor":{"EUR":2277}
wallet grants w => "777" & "1500"`,
	"foreign headings": `wallet import <Nr;Rest;Prazo;Situação|V-1;25,00;30/06/2093;ativo|V-2;30,00;30/06/2093;cancelado|V-3;40,00;31/12/2020;ativo>` +
		` --currency BRL --column code=Nr --column balance=Rest => "problem_count":2 & ends=\"Prazo\" & state=\"Situação\"
wallet import <Nr;Rest;Prazo;Situação|V-1;25,00;30/06/2093;ativo|V-2;30,00;30/06/2093;cancelado|V-3;40,00;31/12/2020;ativo>` +
		` --currency BRL --column code=Nr --column balance=Rest --column ends=Prazo --column state=Situação
report => "outstanding_minor":"2500"`,
	"hundredths of yen": `payment start p-1 --order o-1 --amount 4800 --currency JPY --channel psp
payment report p-1 --result unknown
statement import <Transaction_ID,Invoice_ID,Transaction_Event_Code,Transaction_Completion_Date,Transaction_Debit_or_Credit,` +
		`Gross_Transaction_Amount,Gross_Transaction_Currency|t,p-1,T0006,TODAY,CR,480000,JPY> --channel psp => "settled":1, & {"JPY":4800}
wallet import <code,voucher_type,gift_balance|YEN-1,GIFT_VOUCHER,480000> --currency JPY => "totals_minor":{"JPY":4800}
wallet import <code,voucher_type,gift_balance|DINAR-1,GIFT_VOUCHER,150> --currency KWD => "totals_minor":{"KWD":1500}`,
	"an exception has no end": secondOnce + `limit create cap --by member --uses 1
limit update cap --uses 2 --for member=a --starts 2099-01-01T00:00:00Z => no start of its own
limit get cap => !2099-
code update HI --per-customer 2 --customer a --ends 2099-01-01T00:00:00Z => cannot apply to one customer
code get HI => !2099-`,
	"discounts": inputBudget + `code import B <code,discount_rate,max_uses|A,15,5|B,40,5> => --column percent= & nothing was imported
code import B <code,discount_percent,max_uses|A,15,5|B,40,5> --payload-column discount_percent
code check B => \"discount_percent\":\"40\"
code import B <code,discount_percent,max_uses|C,15,5>
code check C => \"percent\":15`,
}

func TestSecondImport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	runStories(t, secondImportStories)
}
