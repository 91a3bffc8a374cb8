package blackbox

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The payers of a story about revisions. Amounts are whole reais.
//
//	sale         a budget of 1000 that rejects late commits, with the single-use code SAVE20 and the code MANY
//	late         a budget of 1000 that reclaims
//	ship         a budget that was never funded, with the single-use code FREESHIP
//	card, card2  wallets of 50; card has the code GIFT-CARD
//	big          a wallet of 500 with the code GIFT-BIG
//	promo        a wallet with a grant of 30 that expires after five minutes
var (
	storyBudgets = []string{"sale", "late", "ship"}
	storyWallets = []string{"card", "card2", "big", "promo"}
)

func (w *world) createPayers() {
	ctx := w.Context()
	w.budget("sale", 1, 1000_00, nil)
	w.budget("late", 1, 1000_00, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM})
	w.succeeds(w.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "ship", Currency: "BRL"}))
	w.issueCard("card2", 50_00, nil)
	w.succeeds(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "promo", Currency: "BRL"}))
	w.succeeds(w.client.Grant(ctx, &cofferv1.GrantRequest{
		Wallet: "promo", AmountMinor: 30_00, Currency: "BRL", IdempotencyKey: "promo", ExpiresIn: durationpb.New(5 * time.Minute),
	}))
	once := &cofferv1.CodeTerms{Uses: new(int64(1))}
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "sale", Code: "SAVE20", Terms: once})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "sale", Code: "MANY"})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "ship", Code: "FREESHIP", Terms: once})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 50_00, nil), Code: "GIFT-CARD"})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("big", 500_00, nil), Code: "GIFT-BIG"})
}

// storyStep is a parsed step of a story.
type storyStep struct {
	*world
	// id is unique within the story.
	id       string
	order    string
	revision uint64
	// args holds the words after the verb that are not options, and options the value of each --name or --name=value.
	args    []string
	options map[string]string
}

// storyVerbs runs each kind of step and describes its response.
var storyVerbs = map[string]func(*storyStep) (string, error){
	"hold":    (*storyStep).holdOrder,    // hold BENEFIT... [--net] [--total=N] [--address=TEXT]
	"commit":  (*storyStep).commitOrder,  // commit [PAYMENT] [--paid]
	"release": (*storyStep).releaseOrder, // release
	"start":   (*storyStep).startPayment, // start PAYMENT [--amount=N] [--waits] [--part=NAME] [--supersedes=PAYMENT]
	"report":  (*storyStep).reportResult, // report PAYMENT RESULT [--refund=ID] [--amount=N]
	"return":  (*storyStep).returnMoney,  // return PAYMENT REFUND [BENEFIT=AMOUNT...]: registers a full refund
	"fact":    (*storyStep).submitFact,   // fact PAYMENT RESULT
	"refund":  (*storyStep).refund,       // refund BENEFIT AMOUNT, or refund BENEFIT --line=ID
	"check":   (*storyStep).checkOwnCode, // check CODE
	"revoke":  (*storyStep).revokeCode,   // revoke CODE
	"uses":    (*storyStep).codeUses,     // uses CODE
	"wait":    (*storyStep).waitMinutes,  // wait MINUTES; holds last 15
	"repair":  (*storyStep).repairCases,  // repair: applies the repair of each open case
	"books":   func(s *storyStep) (string, error) { return s.storyBooks(), nil },
	"cases":   func(s *storyStep) (string, error) { return s.storyCases(), nil },
}

// playStory runs steps that are separated by semicolons. "#N" in a step sets its revision, and "@ID" another order than
// o. A step must succeed, unless it ends with "-> " and the error code or the description that its response must have.
func (w *world) playStory(story string) {
	w.Helper()
	for i, text := range strings.Split(story, ";") {
		w.store.Clock.Advance(time.Second)
		command, want, checked := strings.Cut(text, "->")
		words := strings.Fields(command)
		step := w.parseStep(fmt.Sprint("step-", i), words[1:])
		got, err := storyVerbs[words[0]](step)
		if err != nil {
			got = string(client.ReasonOf(err))
		}
		if checked && got != strings.TrimSpace(want) || !checked && err != nil {
			w.Fatalf("step %d, %q: got %q (%v)", i+1, strings.TrimSpace(text), got, err)
		}
		w.succeeds(nil, w.facts.Settle(w.Context(), "default", step.order))
	}
}

func (w *world) parseStep(id string, words []string) *storyStep {
	s := &storyStep{world: w, id: id, order: "o", options: map[string]string{}}
	for _, word := range words {
		switch {
		case word[0] == '#':
			s.revision = uint64(w.number(word[1:]))
		case word[0] == '@':
			s.order = word[1:]
		case strings.HasPrefix(word, "--"):
			name, value, _ := strings.Cut(word[2:], "=")
			s.options[name] = value
		default:
			s.args = append(s.args, word)
		}
	}
	return s
}

func (s *storyStep) given(option string) bool {
	_, given := s.options[option]
	return given
}

// amountOf returns the amount of an option in minor units, or 0.
func (s *storyStep) amountOf(option string) int64 {
	if !s.given(option) {
		return 0
	}
	return s.number(s.options[option]) * 100
}

// parseBenefit parses PAYER=AMOUNT or KEY:CODE=AMOUNT. "<=" means up to the amount, 0 means zero-cost, and each
// "/LINE:AMOUNT" that follows is a line of the quote.
func (s *storyStep) parseBenefit(word string) *cofferv1.CartBenefit {
	parts := strings.Split(word, "/")
	name, amount, _ := strings.Cut(parts[0], "=")
	b := &cofferv1.CartBenefit{AmountMinor: s.number(amount) * 100, ZeroCost: amount == "0"}
	name, b.UpTo = strings.CutSuffix(name, "<")
	b.BenefitKey, b.Code, _ = strings.Cut(name, ":")
	switch {
	case slices.Contains(storyWallets, name):
		b.Wallet = name
	case b.GetCode() == "":
		b.Budget = name
	case strings.HasPrefix(strings.ToUpper(b.GetCode()), "GIFT"):
		b.CodeType = cofferv1.CodeType_CODE_TYPE_GIFT_CARD
	default:
		b.CodeType = cofferv1.CodeType_CODE_TYPE_COUPON
	}
	if len(parts) > 1 {
		b.Quote = &cofferv1.Quote{}
	}
	for _, line := range parts[1:] {
		id, share, _ := strings.Cut(line, ":")
		b.Quote.Lines = append(b.Quote.Lines, &cofferv1.QuoteLine{LineId: id, Quantity: 1, AmountMinor: s.number(share) * 100})
	}
	return b
}

func reais(minor int64) float64 { return float64(minor) / 100 }

// describeOrder returns the revision, and KEY=AMOUNT/HELD/COMMITTED for each benefit.
func describeOrder(o *cofferv1.Order, err error) (string, error) {
	text := fmt.Sprint("#", o.GetRevision())
	for _, b := range o.GetBenefits() {
		text += fmt.Sprintf(" %s=%v/%v/%v", b.GetBenefitKey(), reais(b.GetAmountMinor()), reais(b.GetHeldMinor()), reais(b.GetCommittedMinor()))
	}
	if o.GetReplayed() {
		text += " replayed"
	}
	if o.GetNote() != "" {
		text += " noted"
	}
	return text, err
}

func (s *storyStep) holdOrder() (string, error) {
	req := cartWithCodes(cmp.Or(s.revision, nextRevision(s.Context(), s.client, s.order)))
	req.OrderId, req.Net, req.UpToTotalMinor = s.order, s.given("net"), s.amountOf("total")
	if s.given("address") {
		req.Attributes["address"] = s.options["address"]
	}
	for _, word := range s.args {
		req.Benefits = append(req.Benefits, s.parseBenefit(word))
	}
	return describeOrder(s.client.HoldOrder(s.Context(), req))
}

func (s *storyStep) commitOrder() (string, error) {
	return describeOrder(s.client.CommitOrder(s.Context(), &cofferv1.CommitOrderRequest{
		OrderId: s.order, Revision: s.revision, PaymentId: strings.Join(s.args, ""), Paid: s.given("paid"),
	}))
}

func (s *storyStep) releaseOrder() (string, error) {
	return describeOrder(s.client.ReleaseOrder(s.Context(), &cofferv1.ReleaseOrderRequest{OrderId: s.order, Revision: s.revision}))
}

func describePayment(p *cofferv1.Payment) string {
	return fmt.Sprint(strings.TrimPrefix(p.GetState().String(), "PAYMENT_STATE_"), " ", reais(p.GetAmountMinor()))
}

func (s *storyStep) startPayment() (string, error) {
	req := &cofferv1.StartPaymentRequest{
		PaymentId: s.args[0], OrderId: s.order, Revision: s.revision, AmountMinor: 100_00, Currency: "BRL", Channel: "acme",
		NotSent: s.given("waits"), Supersedes: s.options["supersedes"],
	}
	if s.given("amount") {
		req.AmountMinor = s.amountOf("amount")
	}
	if s.given("part") {
		req.Part, req.Parts = s.options["part"], 2
	}
	res, err := s.client.StartPayment(s.Context(), req)
	return fmt.Sprint(describePayment(res.GetPayment()), " #", res.GetPayment().GetRevision()), err
}

func (s *storyStep) reportResult() (string, error) {
	result := cofferv1.PaymentResult_value["PAYMENT_RESULT_"+strings.ToUpper(s.args[1])]
	res, err := s.client.ReportPayment(s.Context(), &cofferv1.ReportPaymentRequest{
		PaymentId: s.args[0], RefundId: s.options["refund"], Result: cofferv1.PaymentResult(result), AmountMinor: s.amountOf("amount"),
	})
	return describePayment(res.GetPayment()), err
}

func (s *storyStep) returnMoney() (string, error) {
	req := &cofferv1.RefundPaymentRequest{PaymentId: s.args[0], RefundId: s.args[1]}
	for _, word := range s.args[2:] {
		b := s.parseBenefit(word)
		req.Lines = append(req.Lines, &cofferv1.FactLine{BenefitKey: b.GetBenefitKey(), AmountMinor: new(b.GetAmountMinor())})
	}
	res, err := s.client.RefundPayment(s.Context(), req)
	return describePayment(res.GetPayment()), err
}

func (s *storyStep) submitFact() (string, error) {
	kind := cofferv1.FactKind_value["FACT_KIND_PAYMENT_"+strings.ToUpper(s.args[1])]
	f := &cofferv1.NewFact{
		Source: "shop", EventId: s.id, Kind: cofferv1.FactKind(kind), OrderId: s.order, ReferenceId: s.args[0], Revision: s.revision,
	}
	s.submit(f)
	err := s.facts.Settle(s.Context(), "default", s.order)
	stored := s.fact(f)
	if got := stored.GetFact().GetRevision(); got != s.revision {
		s.Errorf("the fact has revision %d, want %d", got, s.revision)
	}
	return strings.TrimPrefix(stored.GetState().String(), "FACT_STATE_"), err
}

func (s *storyStep) refund() (string, error) {
	req := &cofferv1.ReverseRequest{OrderId: s.order, BenefitKey: s.args[0], RefundId: s.id}
	if s.given("line") {
		req.Lines = []*cofferv1.RefundLine{{LineId: s.options["line"], Quantity: 1}}
	} else {
		req.AmountMinor = s.number(s.args[1]) * 100
	}
	o, err := s.client.Reverse(s.Context(), req)
	return fmt.Sprint(reais(o.GetAmountMinor())), err
}

func (s *storyStep) checkOwnCode() (string, error) {
	res, err := s.client.CheckCode(s.Context(), &cofferv1.CheckCodeRequest{
		Code: s.args[0], OrderId: s.order, Attributes: map[string]string{"customer": "c"},
	})
	if held := res.GetHeldMinor(); held > 0 {
		return fmt.Sprint("others hold ", reais(held)), err
	}
	if res.GetValid() {
		return "valid", err
	}
	return res.GetRejection().GetReason(), err
}

func (s *storyStep) revokeCode() (string, error) {
	return "", lastError(s.client.RevokeCode(s.Context(), &cofferv1.RevokeCodeRequest{Code: s.args[0]}))
}

func (s *storyStep) codeUses() (string, error) {
	res, err := s.client.GetCode(s.Context(), &cofferv1.GetCodeRequest{Code: s.args[0]})
	return fmt.Sprint(res.GetCoupon().GetUsed()), err
}

func (s *storyStep) waitMinutes() (string, error) {
	s.expire(time.Duration(s.number(s.args[0])) * time.Minute)
	return "", nil
}

func (s *storyStep) repairCases() (string, error) {
	res, err := s.client.ListCases(s.Context(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	for _, c := range res.GetCases() {
		results, err := s.client.Execute(s.Context(), []*cofferv1.Command{s.repairOf(c.GetCaseId())})
		if err != nil || results[0].GetError() != nil {
			s.Fatalf("the repair of %s: %v, %v", c.GetCaseId(), results, err)
		}
	}
	return "", err
}

// storyBooks lists what each payer holds, and what it has spent less refunds.
func (w *world) storyBooks() string {
	var all []string
	for _, payer := range slices.Concat(storyBudgets, storyWallets) {
		b := w.balances(payer)
		if spent := b.GetCommittedMinor() - b.GetReversedMinor(); spent != 0 {
			all = append(all, fmt.Sprint(payer, " spent ", reais(spent)))
		}
		if b.GetReservedMinor() != 0 {
			all = append(all, fmt.Sprint(payer, " holds ", reais(b.GetReservedMinor())))
		}
	}
	return strings.Join(all, ", ")
}

// storyCases reconciles all orders, and lists the kind and the minor amount of each open case.
func (w *world) storyCases() string {
	w.store.Clock.Advance(time.Second)
	w.reconcile()
	return w.stakes()
}
