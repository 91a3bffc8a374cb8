package search

import (
	"context"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	memberAttribute = "member"
	// maxMemberCharges is the number of a member's latest charges from which a search learns their teams.
	maxMemberCharges = 20
)

// Teams returns the wallets that have paid the latest charges of a team's member.
func (s Services) Teams(ctx context.Context, member string) (wallets []string, _ error) {
	res, err := s.Reservations.ListReservations(ctx, &cofferv1.ListReservationsRequest{
		Attributes: map[string]string{memberAttribute: member}, NewestFirst: true, PageSize: maxMemberCharges,
	})

	for _, j := range res.GetJobs() {
		if !slices.Contains(wallets, j.GetWallet()) {
			wallets = append(wallets, j.GetWallet())
		}
	}
	return wallets, ignoreMiss(err)
}

func (s Services) member(ctx context.Context, id string) ([]Match, error) {
	wallets, err := s.Teams(ctx, id)
	if len(wallets) == 0 {
		return nil, err
	}
	return []Match{{"member", id, id, "spends from " + strings.Join(wallets, " and ")}}, nil
}
