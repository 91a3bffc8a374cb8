// Package search answers the search box of the console and "coffer order find". It uses only the API, so it finds what the
// caller's roles may read.
package search

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"connectrpc.com/connect/v2"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

const (
	// maxCards is the number of gift cards that one search lists.
	maxCards = 200
	// maxCampaigns is the number of campaigns whose names one search compares.
	maxCampaigns = 1000
)

// Services are the clients that a search calls.
type Services struct {
	Budgets      cofferv1connect.BudgetServiceClient
	Coupons      cofferv1connect.CouponServiceClient
	Ledger       cofferv1connect.LedgerServiceClient
	Limits       cofferv1connect.LimitServiceClient
	Reservations cofferv1connect.ReservationServiceClient
	// Payments may be nil.
	Payments cofferv1connect.PaymentServiceClient
}

// Match is something that a search has found.
type Match struct {
	// Kind is customer, member, code, budget, wallet, limit, payment, order or charge.
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// Name is the ID, or the masked text of a code.
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
}

// Find returns the customer, team's member, budget, wallet, limit and registered payment whose ID is q, the code whose ID
// or text it is, the gift cards that end in it or were sold under it, the campaigns with such a name, and the orders with
// such an e-mail address or number. The caller finds orders by their exact IDs, because that list has pages.
func (s Services) Find(ctx context.Context, q string) ([]Match, error) {
	finders := []func(context.Context, string) ([]Match, error){
		s.buyer, s.shopper, s.refusedCustomer, s.holder, s.code, s.cards, s.soldCard, s.budget, s.campaigns, s.limit, s.payment,
		s.Address, s.member, s.numberedOrder,
	}
	found := make([][]Match, len(finders))
	var g errgroup.Group
	for i, find := range finders {
		g.Go(func() (err error) {
			found[i], err = find(ctx, q)
			return ignoreMiss(err)
		})
	}
	err := g.Wait()
	return distinct(slices.Concat(found...)), err
}

// ignoreMiss returns err, or nil if it says only that the query is nothing of that kind, or nothing that the caller may read.
func ignoreMiss(err error) error {
	switch connect.CodeOf(err) {
	case connect.CodeNotFound, connect.CodeInvalidArgument, connect.CodePermissionDenied:
		return nil
	default:
		return err
	}
}

// distinct keeps the first match of each kind and ID.
func distinct(all []Match) (matches []Match) {
	for _, m := range all {
		if !slices.ContainsFunc(matches, func(other Match) bool { return other.Kind == m.Kind && other.ID == m.ID }) {
			matches = append(matches, m)
		}
	}
	return matches
}

// Attribute reads a query such as device=d-1, or an e-mail address, as an attribute of orders.
func Attribute(q string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(q, "=")
	hasAt := strings.Contains(q, "@")

	// An address may have an equals sign too, as in bo+shop=1@example.com. No attribute's name has a plus or a dot.
	isAddress := hasAt && strings.ContainsAny(name, "+.")
	if ok && !isAddress {
		return name, value, true
	}
	return emailAttribute, q, hasAt
}

// customer returns the match for a customer of whom there are records.
func customer(id string, records int) []Match {
	if records == 0 {
		return nil
	}
	return []Match{{"customer", id, id, "orders, refusals, coupons and limits"}}
}

func (s Services) buyer(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Reservations.ListReservations(ctx, &cofferv1.ListReservationsRequest{
		Attributes: map[string]string{ledger.CustomerAttribute: id}, NewestFirst: true, PageSize: 4,
	})
	return customer(id, len(res.GetReservations())+len(res.GetJobs())), err
}

// shopper finds a customer whose carts have had no benefit.
func (s Services) shopper(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Reservations.FindReservations(ctx, &cofferv1.FindReservationsRequest{Id: id, Attribute: ledger.CustomerAttribute, PageSize: 4})
	return customer(id, len(res.GetOrderIds())), err
}

func (s Services) refusedCustomer(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Ledger.ListRefusals(ctx, &cofferv1.ListRefusalsRequest{Customer: id})
	return customer(id, len(res.GetRefusals())), err
}

func (s Services) holder(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Coupons.ListCustomerCodes(ctx, &cofferv1.ListCustomerCodesRequest{Customer: id, PageSize: 1})
	return customer(id, len(res.GetCoupons())), err
}

func (s Services) code(ctx context.Context, q string) ([]Match, error) {
	m := &cofferv1.GetCodeRequest{Code: q}
	if coupon.IsID(q) {
		m = &cofferv1.GetCodeRequest{CodeId: q}
	}
	res, err := s.Coupons.GetCode(ctx, m)
	if err != nil {
		return nil, err
	}
	return codes(res.GetCoupon()), nil
}

func (s Services) cards(ctx context.Context, suffix string) ([]Match, error) {
	res, err := s.Coupons.FindGiftCards(ctx, &cofferv1.FindGiftCardsRequest{Suffix: suffix, PageSize: maxCards})
	return codes(res.GetCoupons()...), err
}

func (s Services) soldCard(ctx context.Context, key string) ([]Match, error) {
	res, err := s.Coupons.FindGiftCards(ctx, &cofferv1.FindGiftCardsRequest{SaleKey: key})
	return codes(res.GetCoupons()...), err
}

func codes(all ...*cofferv1.Coupon) (matches []Match) {
	for _, c := range all {
		name := c.GetCode()
		if c.GetKind() != cofferv1.CodeKind_CODE_KIND_SHARED && !c.GetMasked() {
			name = coupon.Mask(name)
		}
		state := strings.ToLower(strings.TrimPrefix(c.GetAvailability().String(), "AVAILABILITY_"))
		description := strings.ReplaceAll(state, "_", " ") + ", paid by " + c.GetBudget()
		matches = append(matches, Match{"code", c.GetCodeId(), name, description})
	}
	return matches
}

func (s Services) budget(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Budgets.GetBudget(ctx, &cofferv1.GetBudgetRequest{Budget: id})
	switch b := res.GetBudget(); {
	case connect.CodeOf(err) == connect.CodeFailedPrecondition: // another region's wallet must not hide the local matches
		return nil, nil
	case err != nil:
		return nil, err
	case b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET:
		return []Match{{"wallet", id, id, b.GetCurrency()}}, nil
	default:
		return []Match{{"budget", id, id, b.GetDisplayName()}}, nil
	}
}

// campaigns finds the campaigns whose ID is q, or whose name has q as whole words, in any case.
func (s Services) campaigns(ctx context.Context, q string) (matches []Match, err error) {
	sought := wordsOf(q)

	res, err := s.Budgets.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{PageSize: maxCampaigns})
	for _, b := range res.GetBudgets() {
		id, name := b.GetBudget(), b.GetDisplayName()
		if discount.FoldTag(id) == discount.FoldTag(q) || sought != "" && strings.Contains(wordsOf(name), sought) {
			matches = append(matches, Match{"budget", id, id, name})
		}
	}
	return matches, err
}

// wordsOf returns the words of text folded like tags and without punctuation, each between spaces, or "" if it has none.
func wordsOf(text string) string {
	words := strings.FieldsFunc(discount.FoldTag(text), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsPunct(r) })
	if len(words) == 0 {
		return ""
	}
	return " " + strings.Join(words, " ") + " "
}

func (s Services) payment(ctx context.Context, id string) ([]Match, error) {
	if s.Payments == nil {
		return nil, nil
	}

	res, err := s.Payments.GetPayment(ctx, &cofferv1.GetPaymentRequest{PaymentId: id})
	if err != nil {
		return nil, err
	}
	return []Match{{"payment", id, id, "for order " + res.GetPayment().GetOrderId()}}, nil
}

func (s Services) limit(ctx context.Context, id string) ([]Match, error) {
	res, err := s.Limits.GetLimit(ctx, &cofferv1.GetLimitRequest{Limit: id})
	if err != nil {
		return nil, err
	}
	by := cmp.Or(strings.Join(res.GetLimit().GetBy(), " and "), "all orders together")
	return []Match{{"limit", id, id, "counts by " + by}}, nil
}
