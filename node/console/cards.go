package console

import (
	"cmp"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Staff and customers know a gift card by the last characters of its code, so pages show those instead of its wallet's name.

// Card returns the current code of the gift card that a wallet is. It returns nil for any other wallet or campaign, and if
// the codes cannot be read, so that the page falls back to the wallet's name.
func (v *visit) Card(wallet string) *cofferv1.Coupon { return v.lookUpCard(wallet).card }

func (v *visit) lookUpCard(wallet string) *cardLookup {
	cached, isStarted := v.cards.LoadOrStore(wallet, &cardLookup{done: make(chan struct{})})
	lookup, _ := cached.(*cardLookup)
	if !isStarted {
		lookup.card, lookup.wasReplaced = v.readCard(wallet)
		close(lookup.done)
	}

	<-lookup.done
	return lookup
}

// cardLookup is the one read of a wallet's card that a page makes. Others wait for it on a channel, because the
// simulation's clock stands still while a goroutine waits for a mutex, as in sync.Once.
type cardLookup struct {
	card        *cofferv1.Coupon
	wasReplaced bool
	done        chan struct{}
}

func (v *visit) readCard(wallet string) (_ *cofferv1.Coupon, wasReplaced bool) {
	// One code is enough to tell a campaign, which may have millions, from a gift card.
	res, _ := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: wallet, PageSize: 1})
	if len(res.GetCoupons()) == 0 || !isGiftCard(res.GetCoupons()[0]) {
		return nil, false
	}

	if isOnlyCode := res.GetNextPageToken() == ""; isOnlyCode {
		return res.GetCoupons()[0], false
	}

	w, _ := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: wallet})
	current, _ := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: w.GetWallet().GetCard().GetCodeId()})
	return cmp.Or(current.GetCoupon(), res.GetCoupons()[0]), true
}

func isGiftCard(c *cofferv1.Coupon) bool { return c.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD }

func cardName(c *cofferv1.Coupon) string { return "gift card " + maskedCode(c) }

// NameOf returns what pages call a campaign or wallet: "gift card …K7PA" for a gift card, the like for a random
// name, and otherwise its name.
func (v *visit) NameOf(budget string) string {
	if card := v.Card(budget); card != nil {
		return cardName(card)
	}
	return withoutRandomNames(budget)
}

// Label is like NameOf for a heading or a table cell.
func (v *visit) Label(budget string) string {
	if v.Card(budget) != nil {
		return capitalize(v.NameOf(budget))
	}
	return walletLabel(budget)
}

// cardRow is a code in the list of gift cards.
type cardRow struct {
	*cofferv1.Coupon
	Name, State string
	// Wallet is nil if the code was replaced, so that the list has each balance once.
	Wallet *cofferv1.Wallet
}

func (v *visit) cardList() (*page, error) {
	suffix := v.arg("suffix")
	res, err := v.coupons.FindGiftCards(v.ctx, &cofferv1.FindGiftCardsRequest{
		Suffix: suffix, All: suffix == "", PageSize: pageSize, PageToken: v.arg("page"),
	})
	if err != nil {
		return nil, err
	}

	wallets := map[string]*cofferv1.Wallet{}
	for _, w := range res.GetWallets() {
		wallets[w.GetWallet()] = w
	}

	var rows []cardRow
	for _, c := range res.GetCoupons() {
		rows = append(rows, cardRowOf(c, wallets[c.GetBudget()]))
	}

	d := struct {
		Suffix string
		listPage[cardRow]
	}{suffix, newListPage(v, rows, res.GetNextPageToken())}
	return &page{Title: "Gift cards", Area: "Wallets", Name: "cards", Data: d}, nil
}

// codeOrCard shows a code, and gives that of a gift card a page of its own.
func (v *visit) codeOrCard() (*page, error) {
	p, err := v.code()
	if err != nil {
		return nil, err
	}

	d, _ := p.Data.(*codeData)
	if !isGiftCard(d.Coupon) {
		return p, nil
	}

	p.Title, p.Name, p.Data = "Gift card", "card", struct {
		*codeData
		Card cardRow
	}{d, cardRowOf(d.Coupon, d.Wallet)}
	return p, nil
}

func cardRowOf(c *cofferv1.Coupon, w *cofferv1.Wallet) cardRow {
	row := cardRow{Coupon: c, Name: capitalize(cardName(c)), State: enumLabel(c.GetAvailability())}
	if c.GetAvailability() != cofferv1.Availability_AVAILABILITY_REPLACED {
		row.Wallet = w
	}
	return row
}

// mapConcurrently returns the result of read for each item of a page.
func mapConcurrently[T, R any](items []T, read func(T) (R, error)) ([]R, error) {
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)

	results := make([]R, len(items))
	for i, item := range items {
		g.Go(func() (err error) {
			results[i], err = read(item)
			return err
		})
	}
	return results, g.Wait()
}
