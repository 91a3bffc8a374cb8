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
	// paidFor holds the revision of each payment that the story has named. All steps share it.
	paidFor map[string]uint64
}

// storyVerbs runs each kind of step and describes its response.
var storyVerbs = map[string]func(*storyStep) (string, error){
	"hold":    (*storyStep).holdOrder,    // hold BENEFIT... [--net] [--total=N] [--address=TEXT]
	"commit":  (*storyStep).commitOrder,  // commit PAYMENT [--paid] [--amount=N]
	"release": (*storyStep).releaseOrder, // release
	"start":   (*storyStep).startPayment, // start PAYMENT [--amount=N] [--waits] [--part=NAME] [--supersedes=PAYMENT]
	"report":  (*storyStep).reportResult, // report PAYMENT RESULT [--refund=ID] [--amount=N]
	"return":  (*storyStep).returnMoney,  // return PAYMENT REFUND: registers a full refund
	"fact":    (*storyStep).submitFact,   // fact PAYMENT RESULT
	"refund":  (*storyStep).refund,       // refund ID BENEFIT=AMOUNT, refund ID --all, or refund ID --undo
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
// Each revision leaves 100 to pay, and each payment is 100 unless it says otherwise.
func (w *world) playStory(story string) {
	w.Helper()
	paidFor := map[string]uint64{}
	for i, text := range strings.Split(story, ";") {
		w.store.Clock.Advance(time.Second)
		command, want, checked := strings.Cut(text, "->")
		words := strings.Fields(command)
		step := w.parseStep(fmt.Sprint("step-", i), words[1:])
		step.paidFor = paidFor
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

// parseBenefit parses PAYER=AMOUNT or KEY:CODE=AMOUNT. "<=" means up to the amount, and 0 means zero-cost.
func (s *storyStep) parseBenefit(word string) *cofferv1.CartBenefit {
	name, amount, _ := strings.Cut(word, "=")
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

	req.TotalMinor = totalWith(req.GetBenefits()...)
	if s.orderOf(s.order).GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		*req.TotalMinor += usualDue
	}
	return describeOrder(s.client.HoldOrder(s.Context(), req))
}

// paidRevision returns the revision that the step's payment names: that of the step, that which the payment has named
// before, or the current one.
func (s *storyStep) paidRevision() uint64 {
	payment := s.args[0]
	s.paidFor[payment] = cmp.Or(s.revision, s.paidFor[payment], s.orderOf(s.order).GetRevision(), 1)
	return s.paidFor[payment]
}

func (s *storyStep) commitOrder() (string, error) {
	return describeOrder(s.client.CommitOrder(s.Context(), &cofferv1.CommitOrderRequest{
		OrderId: s.order, Revision: s.paidRevision(), PaymentId: s.args[0], Paid: s.given("paid"),
		AmountMinor: new(cmp.Or(s.amountOf("amount"), usualDue)),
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
		PaymentId: s.args[0], OrderId: s.order, Revision: s.paidRevision(), AmountMinor: usualDue, Currency: "BRL", Channel: "acme",
		NotSent: s.given("waits"), Supersedes: s.options["supersedes"],
	}
	if s.given("amount") {
		req.AmountMinor = s.amountOf("amount")
	}
	if s.given("part") {
		req.Part, req.Parts, req.AmountMinor = s.options["part"], 2, usualDue/2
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
	res, err := s.client.RefundPayment(s.Context(), req)
	return describePayment(res.GetPayment()), err
}

func (s *storyStep) submitFact() (string, error) {
	kind := cofferv1.FactKind_value["FACT_KIND_PAYMENT_"+strings.ToUpper(s.args[1])]
	f := &cofferv1.NewFact{
		Source: "shop", EventId: s.id, Kind: cofferv1.FactKind(kind), OrderId: s.order, ReferenceId: s.args[0], Revision: s.paidRevision(),
	}
	if f.GetKind() == paid {
		f.AmountMinor, f.Currency = new(int64(usualDue)), "BRL"
	}
	s.submit(f)
	err := s.facts.Settle(s.Context(), "default", s.order)
	stored := s.fact(f)
	if got := stored.GetFact().GetRevision(); got != f.GetRevision() {
		s.Errorf("the fact has revision %d, want %d", got, f.GetRevision())
	}
	return strings.TrimPrefix(stored.GetState().String(), "FACT_STATE_"), err
}

func (s *storyStep) refund() (string, error) {
	req := &cofferv1.RefundOrderRequest{OrderId: s.order, RefundId: s.args[0], Everything: s.given("all"), Undo: s.given("undo")}
	if len(s.args) > 1 {
		b := s.parseBenefit(s.args[1])
		req.AmountsMinor = map[string]int64{b.GetBenefitKey(): b.GetAmountMinor()}
	}
	return describeOrder(s.client.RefundOrder(s.Context(), req))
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
