package importer

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// outcome returns a file's records as JSON without quotes and spaces, followed by its problems.
func outcome(t *testing.T, opt Options, text string) string {
	return outcomeOfFile(t, opt, strings.ReplaceAll(text, "¶", "\n")+"\n")
}

func outcomeOfFile(t *testing.T, opt Options, text string) string {
	opt.Content = io.NewSectionReader(strings.NewReader(text), 0, int64(len(text)))
	opt.Budget, opt.Currency = "B", "EUR"
	f, err := Open(t.Context(), opt)
	if err != nil {
		return "problem: " + err.Error()
	}
	var out strings.Builder
	report, err := f.Check(t.Context(), func(_ context.Context, req *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
		raw, err := protojson.Marshal(&cofferv1.ImportRecordsRequest{Records: req.GetRecords()})
		out.WriteString(strings.NewReplacer(`"`, "", `\`, "", " ", "").Replace(string(raw)))
		return nil, err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range report.Problems {
		fmt.Fprintf(&out, "\nproblem: %s", p.Reason)
	}
	for _, warning := range report.Warnings {
		label := "warning"
		if warning == f.unpriced {
			label = "unpriced"
		}
		fmt.Fprintf(&out, "\n%s: %s", label, warning)
	}
	return out.String()
}

func TestFiles(t *testing.T) {
	codes, wallets, usage := Options{Kind: Codes}, Options{Kind: Wallets}, Options{Kind: Usage}
	claimable := Options{Kind: Codes, Claimable: true}
	unlimited := Options{Kind: Codes, Terms: &cofferv1.CodeTerms{Uses: new(int64(-1))}}
	const (
		shopify = "Name,Value,Value Type,Customer Selection,Times Used In Total,Applies Once Per Customer,Usage Limit Per Code,Status,End¶"
		woo     = "post_title,post_status,discount_type,coupon_amount,usage_count,usage_limit,date_expires,_used_by¶"
		voucher = "code,voucher_type,value,gift_balance,redemption_quantity,redemption_count,active¶" +
			"D1,DISCOUNT_VOUCHER,10,,1,0,false¶G1,GIFT_VOUCHER,1000,1000,,2,true"
	)
	for _, c := range []struct {
		opt        Options
		file, want string
	}{
		{codes, `code,payload¶A1,"{""percent"":10}"¶A2,"{""percent"":""10""}"`, "unpriced: & line 3 & wrong type"},
		{Options{Kind: Codes, Update: true}, "code¶A1", "!unpriced"},
		{codes, "code,Zip Code,Created,Remaining¶A1,1,2,", "code:A1"},
		{codes, "code¶\"AAA1¶BBB2\"", "problem: & line break"},
		{usage, "code,customer,amount¶A1,c,NaN¶A1,d,n/a", "problem: & NaN & n/a"},
		{codes, "code,usesLeft¶A1,0", `problem: column "usesLeft"`},
		{codes, "code,Gültig bis¶A1,2020-01-01", `problem: column "Gültig bis"`},
		{codes, "code,customer,customer_id¶A1,7,7", "customer:7"},
		{codes, "code,customer,expires¶A1,NULL,\\N¶A2,,0000-00-00¶A3,,9999-12-31¶(3 rows)", "A3 & !customer & !endTime & !rows"},
		{codes, "code¶TOTAL-10¶#SALE¶Total", "TOTAL-10 & #SALE & !Total"},
		{codes, "code,customer¶A1,17.0¶…WXYZ,¶A3,4;5", "problem: customer \"17.0\" & is masked & list of several"},
		{codes, "code,customer¶A1,jo\u0308rg", "customer:jörg"},
		{codes, "code,used¶A1,n/a", `problem: used "n/a"`},
		{usage, "code,buyer¶A1,c", "problem: it does not say who"},
		{codes, "code,status¶A1,active¶A2,stolen", `problem: status "stolen" is not a state & !A2`},
		{codes, "code,status¶A1,printed", `problem: status "printed" & --ignore-column "status" & !A1`},
		{Options{Kind: Codes, Ignore: []string{"status"}}, "code,status¶A1,printed", "code:A1 & !STATE"},
		{codes, "code,status¶A1,unused¶A2,available", "code:A1 & code:A2 & !STATE"},
		{codes, "code,status¶A1,IN_STOCK", "STATE_IN_STOCK"},
		{codes, "code,status¶A1,0¶A2,No", `problem: status "0" & status "No"`},
		{wallets, "code,balance,status¶A1,5,odd", `problem: status "odd"`},
		{codes, "code,Campaign Code¶A1,FALL", `code:A1 & warning: column "Campaign Code"`},
		{codes, "code,code blocked¶A1,x", `problem: column "code blocked"`},
		{codes, "code,status,disabled¶A1,used,yes", "STATE_USED"},
		{wallets, "wallet,balance,status¶a,5,cancelled", "disabled:true & balanceMinor:0 & !frozen"},
		{wallets, "wallet,balance,status¶a,5,CLOSED", "balanceMinor:500 & frozen:true"},
		{codes, "code,redeemed_at¶A1,2020-01-01", "used:1"},
		{codes, "code,max_uses¶A1,", "problem: max_uses & --unlimited"},
		{codes, "code,used¶A1,7", "problem: the code was used 7 times"},
		{codes, "code,status,expires¶A1,active,2098-01-01", "code:A1 & !SHARED & !uses:"},
		{codes, "code,per customer¶A1,1", "problem: & per customer & --unlimited"},
		{codes, "code,per customer,customer¶A1,1,c¶A2,,", "code:A1 & code:A2 & !SHARED"},
		{unlimited, "code,per customer¶A1,1", "KIND_SHARED & uses:-1,usesPerCustomer:1"},
		{unlimited, "code,status¶A1,active", "uses:-1 & !SHARED"},
		{claimable, "code,status¶A1,active¶A2,valid", "code:A1 & !STATE"},
		{claimable, "code,status¶A1,sent", "STATE_ACTIVE"},
		{claimable, "code,status¶A1,active¶A2,available", `problem: status "active" & issued`},
		{codes, "code,usage_count,date_expires,date_expires_gmt¶A1,0,2097-03-01T00:00:00,2097-03-01T08:00:00", "endTime:2097-03-01T08:00:00Z"},
		{
			Options{Kind: Codes, Zone: time.FixedZone("", 7200)},
			"code,usage_count,date_expires,date_expires_gmt¶A1,0,2097-03-01T00:00:00,2097-03-01T08:00:00¶A2,0,2097-04-02,",
			"endTime:2097-03-01T08:00:00Z & endTime:2097-04-01T22:00:00Z",
		},
		{wallets, "wallet,balance¶a,-1", "problem: & remove the row"},
		{codes, "code,budget¶A1,X¶A2,Y", `problem: budget "Y"`},
		{codes, "code,expires¶A1,03/04/2030¶A2,13/04/2030", "endTime:2030-04-04T00:00:00Z"},
		{codes, "code,expires¶A1,03/04/2030", "problem: expires & --date-order"},
		{codes, "code,expires¶A1,\"Mar 4, 2030, 12:05:00 AM\"", "endTime:2030-03-04T00:05:00Z"},
		{codes, "code,expires¶A1,2030-03-04 10:00 PST", "problem: expires & zone"},
		{Options{Kind: Codes, LowerEmails: true}, "code,customer¶A1,Ida <Ida@Example.com>", "customer:ida@example.com"},
		{Options{Kind: Codes, NoHeader: true}, "A1;used", `problem: column "2"`},
		{Options{Kind: Codes, LayoutText: []byte("codes: {columns: {code: [Nr]}}")}, "Nr¶A1", "code:A1"},
		{Options{Kind: Customers}, "customer,coupon¶a,A1", `problem: column "coupon"`},
		{Options{Kind: Wallets, Zone: time.FixedZone("", 7200)}, "code,balance,expires¶A1,1,2033-06-30", "expireTime:2033-06-30T22:00:00Z"},
		{wallets, "code,balance,amount¶A1,5,50", "problem: columns \"balance\" and \"amount\""},
		{wallets, "code,balance_cents,initial value,customer¶A1,500,50,c", "balanceMinor:500, & !customer & !wallet"},
		{wallets, "code,balance¶A1,¶A2,-1", "problem: balance \"\" & negative"},
		{wallets, "wallet,code,balance¶a,A1,1¶b,a-1,1", "problem: code & repeats line 2"},
		{wallets, "customer,balance¶ida@example.com,1", "problem: wallet & for good"},
		{wallets, "wallet,balance,reserved¶a,1,2", "problem: the wallet has open holds"},
		{usage, "code,customer,order¶A1,c,o¶A1,c,o", "problem: order o on line 3"},
		{
			codes, shopify + "TEN,-10.0,percentage,all,12,1,,Active,2030-01-31 23:59:59 -0500",
			"KIND_SHARED & uses:-1,usesPerCustomer:1,endTime:2030-02-01T04:59:59Z & used:12 & payload:{value:-10.0,value_type:percentage}",
		},
		{codes, shopify + "VIP,-5,percentage,prerequisite,0,,1,Active,", "problem: Customer Selection"},
		{wallets, "Last Characters,Current Balance,Customer ID¶abcd,5,7", "problem: it has no column of whole codes"},
		{wallets, "Code,Last Characters,Initial Balance,Current Balance,Enabled?¶A1,A1,9,5,false", "balanceMinor:0 & STATE_PAUSED & disabled:true"},
		{usage, "Name,Email,Financial Status,Discount Code¶#1,a@b.c,paid,TEN¶#1,a@b.c,,¶#2,d@b.c,voided,TEN", "customer:a@b.c & !d@b.c"},
		{codes, woo + `ten,publish,percent,10,3,0,1893456000,"7,8,7"`, "uses:-1 & used:3 & endTime:2030-01-01T00:00:00Z"},
		{codes, woo + "ten,publish,percent,10,0,0,2030-01-06,", "endTime:2030-01-06T00:00:00Z"},
		{codes, "code,discount_type,coupon_amount,expiry_date¶A1,percent,10,2030-01-06", "endTime:2030-01-06T00:00:00Z"},
		{Options{Kind: Codes, Zone: time.FixedZone("", 7200)}, "code,usage_count,date_expires¶A1,0,2030-01-06", "endTime:2030-01-05T22:00:00Z"},
		{codes, woo + "ten,publish,Percentage discount,10,0,0,,¶cart,Published,Fixed cart discount,10,0,0,,", "Percentagediscount & Fixedcartdiscount"},
		{codes, woo + "a,pending,percent,10,0,0,,¶b,private,percent,10,0,0,,¶c,future,percent,10,0,0,,", "code:c,budget:B,kind:CODE_KIND_SHARED,state:CODE_STATE_PAUSED & !warning"},
		{codes, woo + "credit,publish,Store Credit,10,0,0,,", "problem: discount_type & !--ignore-column"},
		{codes, shopify + "TEN,-10,percentage,all,1,,,Active,¶Two for one,-9,percentage,all,4,,,Active,", "code:TEN & !Two & automatic"},
		{codes, woo + "soon,draft,percent,10,0,0,--,", "STATE_PAUSED & !endTime"},
		{codes, "code,customer¶A1,*@example.com", "problem: customer & pattern"},
		{codes, woo + "credit,publish,smart_coupon,10,0,0,,", "problem: discount_type"},
		{usage, woo + `ten,publish,percent,10,3,0,,"7,8,7"`, "{customer:7},uses:2 & {customer:8},uses:1"},
		{codes, "rule_id,code,usage_limit,usage_per_customer,times_used¶1,A1,NULL,2,5", "uses:-1,usesPerCustomer:2 & used:5"},
		{wallets, "ID,Code,Website,End,Active,Status,Balance¶1,A1,Main,,Yes,Expired,€5.00", "balanceMinor:500 & STATE_EXPIRED"},
		{codes, voucher, "D1 & STATE_PAUSED & !G1"},
		{wallets, voucher, "balanceMinor:1000, & G1 & !D1"},
		{usage, "id,voucher_code,tracking_id,result¶r1,D1,a,SUCCESS¶r2,D1,b,FAILURE", "customer:a & !customer:b"},
	} {
		checkOutcome(t, c.file, outcome(t, c.opt, c.file), c.want)
	}
}

// checkOutcome looks for fragments joined by "&". One that starts with "!" must be absent, as must a problem that none names.
func checkOutcome(t *testing.T, name, got, want string) {
	t.Helper()
	if !strings.Contains(want, "problem") {
		want += " & !problem"
	}

	for fragment := range strings.SplitSeq(want, " & ") {
		if text, absent := strings.CutPrefix(fragment, "!"); strings.Contains(got, text) == absent {
			t.Errorf("%s\nwant %s, got %s", name, fragment, got)
		}
	}
}
