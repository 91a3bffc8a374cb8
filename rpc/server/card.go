package server

import (
	"cmp"
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// cardMessage is implemented by the requests on gift cards.
type cardMessage interface {
	GetWallet() string
	GetIdempotencyKey() string
}

func (s *creditService) cardRequest(ctx context.Context, m cardMessage, code string) (store.CardRequest, error) {
	req := store.CardRequest{
		Wallet: ledger.ParseBudget(tenantOf(ctx), m.GetWallet()), Key: m.GetIdempotencyKey(),
		By: callerFrom(ctx).Caller, Text: code,
	}
	if r := checkBudget(req.Wallet); r != nil && m.GetWallet() != "" {
		return req, r
	}
	return req, nil
}

func (s *creditService) SellGiftCard(ctx context.Context, m *cofferv1.SellGiftCardRequest) (*cofferv1.SellGiftCardResponse, error) {
	req, err := s.cardRequest(ctx, m, m.GetCode())
	if err != nil {
		return nil, err
	}
	req.Order = m.GetOrderId()

	fund, r := convert.GrantOf(tenantOf(ctx), &cofferv1.GrantRequest{
		IdempotencyKey: req.Key, AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(),
		ExpireTime: m.GetExpireTime(), ExpiresIn: m.GetExpiresIn(), Free: m.GetFree(), Notice: m.GetNotice(),
		PriceMinor: m.PriceMinor, PriceCurrency: m.GetPriceCurrency(),
	})
	if r = cmp.Or(r, fund.AcceptCallerKey()); r != nil {
		return nil, r
	}
	if err := s.regions.CheckSale(ctx, req.SoldWallet(), m.GetCode()); err != nil {
		return nil, err
	}

	// A sale that has waited for approval has its wallet already, and its repeat is what adds the funds.
	fund.Budget = req.SoldWallet()
	if err := s.regions.CheckFunding(ctx, &fund); err != nil {
		return nil, err
	}

	card, err := s.store.SellCard(withAliases(ctx), req, fund, m.GetCustomer())
	if err != nil {
		return nil, err
	}
	addCodeToActivity(ctx, card.Code.ID)
	w, err := s.walletAfter(ctx, card.Code.Budget)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SellGiftCardResponse{
		Wallet: w, Replayed: card.Replayed, Code: card.Code.Text, CodeId: card.Code.ID, Warning: saleWarning(card),
	}, nil
}

func saleWarning(card store.Card) string {
	var warnings []string
	if card.PriceIgnored {
		warnings = append(warnings, priceWarning(true))
	}
	if card.OrderIgnored {
		warnings = append(warnings, "the order is ignored, because the first sale with this idempotency key has recorded none")
	}
	return strings.Join(warnings, "; ")
}

func (s *creditService) ExtendGiftCard(ctx context.Context, m *cofferv1.ExtendGiftCardRequest) (*cofferv1.ExtendGiftCardResponse, error) {
	req, err := s.cardRequest(ctx, m, "")
	if err != nil {
		return nil, err
	}
	c, r := convert.ExtendGiftCardOf(tenantOf(ctx), m)
	if r = cmp.Or(r, c.AcceptCallerKey()); r != nil {
		return nil, r
	}
	if err := s.store.CheckCardEnd(ctx, req.Wallet, c.Terms.Ends); err != nil {
		return nil, err
	}
	w, res, err := s.runWalletCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ExtendGiftCardResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) ReplaceGiftCard(ctx context.Context, m *cofferv1.ReplaceGiftCardRequest) (*cofferv1.ReplaceGiftCardResponse, error) {
	req, err := s.cardRequest(ctx, m, m.GetCode())
	if err != nil {
		return nil, err
	}
	req.ExpectedCode = m.GetExpectedCodeId()
	card, err := s.store.ReplaceCard(withAliases(ctx), req, m.GetReason())
	if err != nil {
		return nil, err
	}
	addCodeToActivity(ctx, card.Code.ID)
	w, err := s.walletAfter(ctx, req.Wallet)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReplaceGiftCardResponse{Wallet: w, Replayed: card.Replayed, Code: card.Code.Text, CodeId: card.Code.ID}, nil
}
