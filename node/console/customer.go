package console

import (
	"cmp"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// customerRows limits the orders and coupons on a customer's page.
	customerRows = 20
	// maxCustomerLimits and maxCustomerWallets are the most limits and wallets that a customer's page looks up.
	maxCustomerLimits  = 40
	maxCustomerWallets = 8
)

// customerData is the template data of the customer page.
type customerData struct {
	ID       string
	Refusals []refusalRow
	Paid     []paidOrderRow
	// Orders lists benefits and charges, and Carts the orders that have neither and are not in Paid.
	Orders  []orderRow
	Carts   []string
	Coupons []*cofferv1.Coupon
	Wallets []*cofferv1.Wallet
	// Limits lists the limits that the customer has used, has an exception to, or was refused by. Unused lists the
	// other per-customer limits.
	Limits, Unused []allowance
	// MorePaid, MoreOrders, MoreCoupons and MoreLimits are set if a list is incomplete. Archived is set if older orders
	// may be in the archive.
	MorePaid, MoreOrders, MoreCoupons, MoreLimits, Archived bool

	// Matches lists what the search finds for an ID that is no customer's, such as an e-mail address.
	Matches []searchResult
	// Teams lists the wallets that such an ID spends from as a team's member.
	Teams []string

	// Erasures is set on the page without a customer, if the user may read erasures.
	Erasures *erasureList

	// charged lists the wallets that the orders charged.
	charged []string
	// goodwill lists the random names of the customer's own wallets.
	goodwill []string
	// replaced lists the gift cards of which the customer has only a replaced code.
	replaced []string
}

// IsGoodwill reports whether a wallet is the customer's, and has a random name.
func (d *customerData) IsGoodwill(wallet string) bool { return slices.Contains(d.goodwill, wallet) }

// IsReplaced reports whether a wallet is a gift card that is no longer the customer's.
func (d *customerData) IsReplaced(wallet string) bool { return slices.Contains(d.replaced, wallet) }

// Emails returns the addresses of the customer's latest paid orders.
func (d *customerData) Emails() (emails []string) {
	for _, o := range d.Paid {
		if email := o.GetEmail(); email != "" && !slices.Contains(emails, email) {
			emails = append(emails, email)
		}
	}
	return emails
}

// OpenCoupons returns the personal codes that a cart could use now. Gift cards are among the wallets.
func (d *customerData) OpenCoupons() []*cofferv1.Coupon {
	return slices.DeleteFunc(slices.Clone(d.Coupons), func(c *cofferv1.Coupon) bool {
		return c.GetAvailability() != cofferv1.Availability_AVAILABILITY_ACTIVE || c.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD
	})
}

// allowance is a limit together with one customer's usage of it.
type allowance struct {
	*cofferv1.Limit
	Usage *cofferv1.LimitUsage
	// Text describes the limit. Used and Left are formatted amounts or numbers of uses.
	Text, Used, Left string
	// Code is the masked text of the code whose maximum per customer the limit stands for, if any.
	Code string
}

func newAllowance(l *cofferv1.Limit, u *cofferv1.LimitUsage) allowance {
	return allowance{
		Limit: l, Usage: u, Text: limitText(l),
		Used: limitAmount(u.GetMax()-u.GetLeft(), l.GetCurrency()), Left: limitAmount(max(0, u.GetLeft()), l.GetCurrency()),
	}
}

func (v *visit) limitAllowance(l *cofferv1.Limit, customer string) (allowance, error) {
	subject := map[string]string{customerAttribute: customer}
	res, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: l.GetLimit(), Attributes: subject})
	return newAllowance(l, res.GetUsage()), err
}

// codeAllowance returns an allowance without usage if the code has no maximum per customer.
func (v *visit) codeAllowance(id, customer string) (allowance, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: id, Customer: customer})
	a := newAllowance(customerLimit(res.GetCoupon()), res.GetUsage())
	a.Code = maskedCode(res.GetCoupon())
	return a, err
}

// loadCodeAllowances adds the maximums per customer of the codes that the customer has used or was refused.
func (v *visit) loadCodeAllowances(d *customerData) error {
	var ids []string
	for _, r := range d.Refusals {
		ids = append(ids, r.GetCodeId())
	}
	for _, o := range d.Orders {
		ids = append(ids, o.GetCodeId())
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
	allowances := make([]allowance, len(ids))
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, id := range ids {
		g.Go(func() (err error) {
			allowances[i], err = v.codeAllowance(id, d.ID)
			return ignoreFailedLookup(err)
		})
	}
	err := g.Wait()
	d.Limits = append(d.Limits, slices.DeleteFunc(allowances, func(a allowance) bool { return a.Usage == nil })...)
	return err
}

// refusalRow is a refusal, or a count of refusals, with a short label.
type refusalRow struct {
	*cofferv1.Refusal
	Label string
	// NeedsCode is set if issuing a new code would let the customer order.
	NeedsCode bool
}

// refusalLabels holds the labels of refusals. It is keyed by the refusal's reason or, if a coupon code was refused, by
// its cause.
var refusalLabels = map[string]string{
	"INSUFFICIENT_BUDGET": "Not enough funds", "LIMIT_REACHED": "Limit reached",
	"BUDGET_FROZEN": "Campaign or wallet frozen", "BUDGET_CLOSED": "Campaign or wallet closed",
	"BUDGET_NOT_STARTED": "Campaign not started", "BUDGET_ENDED": "Campaign ended", "TOO_MANY_GUESSES": "Too many invalid codes",
	"UNKNOWN": "Unknown code", "REVOKED": "Code revoked", "EXPIRED": "Code expired", "NOT_STARTED": "Code not valid yet", "USED_UP": "Code used up",
	"OTHER_HOLDER": "Another customer's code", "OTHER_BUDGET": "Another campaign's code", "CUSTOMER_REQUIRED": "No customer ID",
	"CUSTOMER_LIMIT": "Code used up by the customer", "CUSTOMER_EXCLUDED": "Customer excluded from the code",
	"PAUSED": "Code paused", "REPEATED": "Code entered twice", "PAYMENT_IN_PROGRESS": "Payment in progress",
	"BELOW_MINIMUM": "Cart below the minimum", "NOT_APPLICABLE": "Code not for this cart", "OTHER_COUPON": "Cart has another discount",
	"UNKNOWN_TERMS": "Code has no usable discount", "TTL_TOO_LONG": "Hold too long",
}

// refusalLabel describes a refusal's reason or cause.
func refusalLabel(key string) string { return cmp.Or(refusalLabels[key], capitalize(lowerWords(key))) }

func refusalRows(refusals []*cofferv1.Refusal) []refusalRow {
	rows := make([]refusalRow, len(refusals))
	for i, r := range refusals {
		key := r.GetReason()
		if key == "CODE_REFUSED" || r.GetCause() == "CUSTOMER_REQUIRED" {
			key = r.GetCause()
		}
		rows[i] = refusalRow{r, refusalLabel(key), r.GetBudget() != "" && slices.Contains([]string{"REVOKED", "EXPIRED", "USED_UP"}, key)}
	}
	return rows
}

// isPerCustomer reports whether a limit counts by customer alone.
func isPerCustomer(l *cofferv1.Limit) bool {
	return slices.Equal(l.GetBy(), []string{customerAttribute})
}

// Known reports whether any order or coupon names the customer.
func (d *customerData) Known() bool {
	return len(d.Refusals)+len(d.Paid)+len(d.Orders)+len(d.Carts)+len(d.Coupons) > 0
}

func (d *customerData) listsAsPaid(order string) bool {
	return slices.ContainsFunc(d.Paid, func(o paidOrderRow) bool { return o.GetOrderId() == order })
}

func (v *visit) customer() (*page, error) {
	id := v.arg("id")
	if id == "" {
		erasures, err := v.unfinishedErasures()
		return &page{Title: "Customers", Area: "Customers", Name: "customer", Data: &customerData{Erasures: erasures}}, err
	}
	d, err := v.customerHistory(id)
	if err != nil {
		return nil, err
	}
	d.Carts = slices.DeleteFunc(d.Carts, d.listsAsPaid)
	d.replaced = v.keepOldCards(d.cardUses())

	var g errgroup.Group
	g.Go(func() error { return cmp.Or(v.loadAllowances(d), v.loadCodeAllowances(d)) })
	g.Go(func() error { return v.loadWallets(d) })
	if !d.Known() {
		g.Go(func() (err error) {
			d.Matches, _, err = v.find(id, "")
			return err
		})
		g.Go(func() (err error) {
			d.Teams, err = v.searchServices().Teams(v.ctx, id)
			return err
		})
	}
	return &page{
		Title: "Customer " + id, Area: "Customers", Name: "customer", Data: d, CLI: "coffer order list --customer " + shellQuote(id),
	}, g.Wait()
}

// customerHistory reads a customer's latest orders, refusals and coupons.
func (v *visit) customerHistory(id string) (*customerData, error) {
	d := &customerData{ID: id}
	var g errgroup.Group
	g.Go(func() error {
		res, err := v.reservations.ListOrders(v.ctx, &cofferv1.ListOrdersRequest{Customer: id, PageSize: customerRows})
		if err != nil {
			return ignoreFailedLookup(err)
		}

		d.MorePaid = res.GetNextPageToken() != ""
		d.Paid, err = v.paidOrderRows(res)
		return err
	})
	g.Go(func() (err error) {
		d.Carts, err = findCarts(v, customerAttribute, id)
		return err
	})
	g.Go(func() error {
		res, err := v.reservations.ListReservations(v.ctx, &cofferv1.ListReservationsRequest{
			Attributes: map[string]string{customerAttribute: id}, NewestFirst: true, PageSize: customerRows,
		})
		d.Orders, d.MoreOrders, d.Archived = orderRows(res), res.GetNextPageToken() != "", res.GetArchiveOmitted()
		for _, j := range res.GetJobs() {
			d.charged = append(d.charged, j.GetWallet())
		}
		return err
	})
	g.Go(func() error {
		res, err := v.ledger.ListRefusals(v.ctx, &cofferv1.ListRefusalsRequest{Customer: id})
		d.Refusals = refusalRows(res.GetRefusals())
		return err
	})
	g.Go(func() error {
		res, err := v.coupons.ListCustomerCodes(v.ctx, &cofferv1.ListCustomerCodesRequest{Customer: id, PageSize: pageSize})
		d.Coupons, d.MoreCoupons = res.GetCoupons(), res.GetNextPageToken() != ""
		return err
	})
	return d, g.Wait()
}

// loadAllowances reads what the customer has left of each per-customer limit. Limits that have refused one of the
// customer's orders come first.
func (v *visit) loadAllowances(d *customerData) error {
	res, err := v.limits.ListLimits(v.ctx, &cofferv1.ListLimitsRequest{PageSize: 1000})
	if err != nil {
		return err
	}
	var refusing, others []*cofferv1.Limit
	for _, l := range res.GetLimits() {
		switch {
		case !isPerCustomer(l):
		case slices.ContainsFunc(d.Refusals, func(r refusalRow) bool { return r.GetCause() == l.GetLimit() }):
			refusing = append(refusing, l)
		default:
			others = append(others, l)
		}
	}
	slices.SortStableFunc(others, func(a, b *cofferv1.Limit) int { return b.GetCreateTime().AsTime().Compare(a.GetCreateTime().AsTime()) })
	limits := slices.Concat(refusing, others)
	allowances := make([]allowance, min(len(limits), maxCustomerLimits))
	d.MoreLimits = len(limits) > maxCustomerLimits || res.GetNextPageToken() != ""
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, l := range limits[:len(allowances)] {
		g.Go(func() (err error) {
			allowances[i], err = v.limitAllowance(l, d.ID)
			return err
		})
	}
	err = g.Wait()
	for i, a := range allowances {
		if i < len(refusing) || a.Usage.GetLeft() != a.GetMax() || a.Usage.GetMax() != a.GetMax() {
			d.Limits = append(d.Limits, a)
		} else {
			d.Unused = append(d.Unused, a)
		}
	}
	return err
}

// loadWallets reads the customer's wallets: the one with the same ID as the customer, those with random names, the
// customer's gift cards, and any that the customer's orders charged.
func (v *visit) loadWallets(d *customerData) error {
	goodwill, err := v.assignedWallets(d.ID)
	if err != nil {
		return err
	}
	d.goodwill = goodwill

	ids := append([]string{d.ID}, goodwill...)
	add := func(id string) {
		isOwn := id != "" && !slices.Contains(d.replaced, id)
		if isOwn && len(ids) < maxCustomerWallets+len(goodwill) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for _, id := range d.charged {
		add(id)
	}
	for _, c := range d.Coupons {
		if c.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
			add(c.GetBudget())
		}
	}
	for _, o := range d.Orders { // an order's budget may be a wallet
		add(o.GetBudget())
	}
	wallets := make([]*cofferv1.Wallet, len(ids))
	var g errgroup.Group
	for i, id := range ids {
		g.Go(func() error {
			res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: id, OfCustomer: id == d.ID})
			if res.GetWallet().GetWallet() == id { // the customer's ID also finds the goodwill wallet
				wallets[i] = res.GetWallet()
			}

			return ignoreElsewhere(err)
		})
	}
	err = g.Wait()
	d.Wallets = slices.DeleteFunc(wallets, func(w *cofferv1.Wallet) bool { return w == nil })
	return err
}

// ignoreElsewhere is like ignoreFailedLookup, and also ignores that the item is in another region.
func ignoreElsewhere(err error) error {
	if detailOf(err).GetReason() == string(ledger.WrongRegion) {
		return nil
	}
	return ignoreFailedLookup(err)
}
