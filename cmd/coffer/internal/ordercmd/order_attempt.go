package ordercmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// amountInMinorUnits converts an amount to minor units of the reservation's currency.
func amountInMinorUnits(ctx context.Context, s *cli.Server, b benefitArgs, flags cli.AmountFlags) (int64, error) {
	if flags.Amount == "" {
		return flags.MinorUnits("")
	}
	a, err := getAttempt(ctx, s, b)
	if err != nil {
		return 0, s.ExplainUnsent(b.describeReservation(), err)
	}
	switch {
	case a == nil:
		return 0, b.errNoAttempt()
	case a.GetCurrency() == "":
		return 0, fmt.Errorf("attempt %d of benefit %s of order %s is %s and has no currency; pass the amount with --minor, or check the attempt",
			b.Attempt, b.Benefit, b.Order, display.StateName(a.GetState()))
	}
	return flags.MinorUnits(a.GetCurrency())
}

// getAttempt returns the reservation for b's attempt, or nil if there is none. It also sets s.KnownCurrency to the
// reservation's currency.
func getAttempt(ctx context.Context, s *cli.Server, b benefitArgs) (*cofferv1.Reservation, error) {
	res, err := s.GetReservation(ctx, b.Order, b.Benefit)
	if err != nil {
		return nil, err
	}
	for _, a := range res {
		if a.Attempt == b.Attempt {
			s.KnownCurrency = a.Currency
			return a, nil
		}
	}
	return nil, nil
}

// explainOrderError explains the error of an order command. It looks up the reservation's currency if the error
// contains amounts.
func explainOrderError(ctx context.Context, s *cli.Server, b benefitArgs, err error) error {
	var e *client.Error
	if errors.As(err, &e) && s.KnownCurrency == "" && !s.KeepMinor && e.Detail.GetCurrency() == "" && cli.HasAmounts(e.Detail) {
		_, _ = getAttempt(ctx, s, b) // sets s.KnownCurrency; if it fails, amounts are shown in minor units
	}
	return s.ExplainError(err)
}
