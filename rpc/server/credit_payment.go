package server

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

func (s *creditService) SyncPayment(ctx context.Context, m *cofferv1.SyncPaymentRequest) (*cofferv1.SyncPaymentResponse, error) {
	report, r := convert.PaymentReportOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}

	by := callerFrom(ctx)
	report.By = by.Caller
	report.CheckWallet = func(wallet ledger.BudgetID) error {
		if by.key.Restricted() && !by.key.Covers(wallet) {
			return auth.KeyDenied(by.key, "does not cover the wallet that has this payment's credits")
		}
		return nil
	}

	grant := report.FirstGrant()
	if r := checkBudget(grant.Budget); r != nil {
		return nil, r
	}
	if err := s.checkIsWallet(ctx, grant.Budget); err != nil {
		return nil, err
	}
	if report.Buys() {
		if err := s.regions.CheckFunding(ctx, &grant); err != nil {
			return nil, err
		}
	}

	synced, err := s.store.SyncPayment(ctx, report)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.SyncPaymentResponse{Replayed: synced.Commands == 0}
	if p := synced.Payment; p != nil {
		res.GrantedMinor, res.ReversedMinor = p.Credits, p.Reversed()
		res.Warning = cmp.Or(report.Warning(p, synced.Wallet), tooManyReplaced(m), stillRunning(synced.Running))
	}

	res.Wallet, err = s.walletAfter(ctx, synced.Wallet)
	if err != nil {
		return nil, err
	}
	return res, nil
}

func tooManyReplaced(m *cofferv1.SyncPaymentRequest) string {
	if len(m.GetReplaces()) <= ledger.MaxReplaced {
		return ""
	}
	return fmt.Sprintf("the payment ends only the first %d that it replaces; the others last until they expire", ledger.MaxReplaced)
}

func stillRunning(payments []string) string {
	if len(payments) == 0 {
		return ""
	}
	return "replaces leaves " + strings.Join(payments, ", ") + " alone, because its last month has not started; refund its remaining months to end them"
}
