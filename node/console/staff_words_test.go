package console_test

import (
	"html"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/node/console"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// technicalTerm matches what only developers know.
var technicalTerm = regexp.MustCompile(strings.Join([]string{
	`coffer [a-z]+`, `--[a-z]+`, // the command line
	`\b[A-Z]{2,}_[A-Z_]{2,}\b`, `\b(WAIVE|FUND|DEFUND|CLOSE|REFUND|REVERSE|RECLAIM|COMMIT|UPDATE|LIMIT)\b`, // operations and error codes
	`\b([Ww]aive|[Dd]efund|[Rr]eshard|[Vv]oid grant|[Jj]ob (refund|reclaim))\b`, `\b(Hold|Price|Commit|Refund|Release)(Cart|Order)\b`,
	`[0-9a-f]{16}`, `[0-9a-f]{8}-[0-9a-f]{4}-`, `\b[A-Z2-7]{13}\b`, // hashes and the IDs of reasons
	`\b(card|console|goodwill)-\w{13}`, `(discount|coupon|card):\w`, `\$(job|payment)`, `\bpayment(-\d+)?/`, // keys and names
	`[Rr]evision \d+`,
}, "|"))

var pageTitle = regexp.MustCompile(`<title>.*</title>`)

func (p *page) wantStaffWords(t *testing.T, role string) {
	t.Helper()
	text := html.UnescapeString(pageTitle.FindString(p.body) + p.unfolded().text().body)
	if at := technicalTerm.FindStringIndex(text); at != nil {
		t.Errorf("%s sees %q on %s: %s", role, text[at[0]:at[1]], p.url.RequestURI(), text[max(0, at[0]-60):min(len(text), at[1]+40)])
	}
}

// sellMonths sells three months of credits to the wallet "team", and refunds a half.
func (s *till) sellMonths(t *testing.T) {
	s.must(s.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "team", Currency: "CREDIT"}))
	s.must(s.api.SyncPayment(t.Context(), &cofferv1.SyncPaymentRequest{
		PaymentId: "in_1", Wallet: "team", AmountMinor: 900, Currency: "CREDIT", PriceMinor: 9000, PriceCurrency: "BRL", Paid: true,
		Months: 3, StartTime: timestamppb.New(s.Now()), ValidFor: durationpb.New(90 * 24 * time.Hour),
	}))
	s.must(s.api.SyncPayment(t.Context(), &cofferv1.SyncPaymentRequest{
		PaymentId: "in_2", Wallet: "team", AmountMinor: 100, Currency: "CREDIT", PriceMinor: 1000, PriceCurrency: "BRL", Paid: true,
		Reversals: []*cofferv1.CreditReversal{{Id: "re_2", AmountMinor: 500, Refund: true}},
	}))
}

// askForApprovals leaves a request of each kind that staff meet.
func (s *till) askForApprovals(t *testing.T) {
	b := s.as(t, "operator")
	b.fill(b.open("goodwill?id=c-9"), "amount", "5", "currency", "BRL", "reason", "late")

	rules := []approval.Rule{{Op: ledger.OpClose}, {Op: ledger.OpFund}, {Op: ledger.OpDefund}, {Op: ledger.OpReverse}, {Op: ledger.OpLimit}}
	if _, err := s.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: tenant, Rules: rules}, ledger.Caller{Person: "ana"}); err == nil {
		t.Fatal("the policy has changed without an approval")
	}
	approver := s.as(t, "approver")
	approver.fill(approver.open("approve?id=policy&seen=1")).has(t, "You approved the request.")

	for path, values := range map[string][]string{
		"goodwill?id=c-9":           {"amount", "25", "currency", "BRL"},
		"goodwill?id=c-10":          {"amount", "25", "currency", "BRL"},
		"sell-card":                 {"amount", "25", "currency", "BRL"},
		"defund?id=AUTUMN":          {"amount", "1"},
		"return?id=invoice":         {"goodwill", "1"},
		"change-limit?id=once":      {"max", "2"},
		"take-back?id=team&entry=2": {"amount", "1"},
		strings.Replace(b.overdueCase(), "case", "write-off", 1): nil,
	} {
		b.fill(b.open(path), append(values, "reason", "asked")...).has(t, "Nothing changes until this request is approved.")
	}
}

func TestStaffSeeTechnicalTermsOnlyInTheirFold(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newWorld(t, access.Operator, access.Support, access.Finance, access.Marketing, access.Approver)
	at := serve(t, w.node(t))
	w.populate(at)

	s := newTill(w, at)
	s.sellWithCodes()
	s.as(t, "support").perform("order?id=coded", "return", sockUnits, "1")
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 2000)
	s.must(s.api.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "for-repair"}))
	s.sellOnCredit()
	s.sellMonths(t)
	s.missDate()
	s.must(nil, s.facts.Settle(t.Context(), tenant, "coded"))
	s.askForApprovals(t)
	s.catchUp()

	for _, role := range []string{"support", "finance", "marketing", "approver"} {
		b := s.as(t, role)
		mistaken := map[string]bool{}

		b.check = func(p *page) {
			p.wantStaffWords(t, role)
			if n := strings.Count(p.unfolded().part(`class="title"`, "</main>").body, `class="button main"`); n > 1 {
				t.Errorf("%s has %d main actions on %s", role, n, p.url.RequestURI())
			}

			if !mistaken[p.url.Path] {
				mistaken[p.url.Path] = true
				b.makeMistakes(p, role)
			}
		}
		b.followLinks("")
	}
}

// makeMistakes checks the errors of a page whose subject does not exist, and of a preview with wrong values.
func (b *browser) makeMistakes(p *page, role string) {
	b.open(p.url.Path[1:]+"?id=none").wantStaffWords(b.T, role)
	if !strings.Contains(p.body, `<form class="ask" method="post" action="show?`) {
		return
	}

	for _, wrong := range []string{"x", "99999999"} {
		_, action, form := b.formOf(p)
		for name := range form {
			if form.Get(name) == "" && !strings.Contains(p.body, `type="hidden" name="`+name+`"`) {
				form.Set(name, wrong)
			}
		}
		b.answer(b.PostForm(b.at+"/"+action, form)).wantStaffWords(b.T, role)
	}
}

func TestPaymentsAndRandomNamesAreInWords(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellMonths(t)

	p := b.open("wallet?id=team")
	p.text().has(t, "payment in_1 ", "payment in_1, month 3", "refund or dispute of a payment")
	p.wantStaffWords(t, "support")
	s.as(t, "operator").open("entries?id=team").has(t, "refund or dispute of a payment: re_2")

	s.requireApproval(ledger.OpFund)
	request := b.fill(b.open("goodwill?id=c-9"), "amount", "25", "currency", "BRL", "reason", "late")
	request.has(t, "<h1>Add funds to goodwill credit …")
	request.wantStaffWords(t, "support")
}

func TestImportHasWordsForEveryFlag(t *testing.T) {
	t.Parallel()
	sources := os.DirFS("../../rpc/files")
	flag := regexp.MustCompile(`--missing \w+|--[a-z][a-z-]+`)

	flags := 0
	for _, pattern := range []string{"importer/*.go", "table/*.go", "internal/workbook/*.go"} {
		names, _ := fs.Glob(sources, pattern)
		for _, name := range names {
			text, err := fs.ReadFile(sources, name)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(name, "_test.go") {
				continue
			}

			for _, found := range flag.FindAllString(string(text), -1) {
				flags++
				if words := console.RewordImport("pass " + found); strings.Contains(words, "--") {
					t.Errorf("%s advises %s, which the form lacks", name, found)
				}
			}
		}
	}
	if flags == 0 {
		t.Error("no source has a flag")
	}
}
