package console

import (
	"regexp"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// regionRow is a remote region with its display state.
type regionRow struct {
	*cofferv1.Region
	State string
}

// regions returns the other regions, or nil if the user may not list them.
func (v *visit) regions() ([]regionRow, error) {
	if !v.May(cofferv1connect.OperatorServiceListRegionsProcedure) {
		return nil, nil
	}
	res, err := v.operator.ListRegions(v.ctx, &cofferv1.ListRegionsRequest{})
	if err != nil {
		return nil, err
	}
	rows := make([]regionRow, len(res.GetRegions()))
	for i, r := range res.GetRegions() {
		rows[i] = regionRow{r, "live"}
		switch {
		case r.GetError() != "":
			rows[i].State = "unreachable"
		case r.GetDrained():
			rows[i].State = "drained"
		case r.GetSeenTime() == nil:
			rows[i].State = "idle"
		}
	}
	return rows, nil
}

// shares returns the regions' shares of a budget, or nil if it is not shared or the user may not see them.
func (v *visit) shares(b *cofferv1.Budget) (*cofferv1.GetSharesResponse, error) {
	if b.GetPolicy().GetRegion() == "" || !v.May(cofferv1connect.BudgetServiceGetSharesProcedure) {
		return nil, nil // the page omits the section
	}
	return v.budgets.GetShares(v.ctx, &cofferv1.GetSharesRequest{Budget: b.GetBudget()})
}

func (v *visit) confirmDrainRegion() (*confirmation, error) {
	id := v.arg("id")
	return &confirmation{
		Title: "Drain region " + id, Area: "Cluster", Button: "Drain", Back: v.To("cluster"),
		Text: "The region receives no more funds of shared budgets, and transfers its available funds to the other regions.",
	}, nil
}

func (v *visit) drainRegion() (string, error) { return v.setDrainRegion(false) }

func (v *visit) confirmUndrainRegion() (*confirmation, error) {
	id := v.arg("id")
	return &confirmation{
		Title: "Undrain region " + id, Area: "Cluster", Button: "Undrain", Back: v.To("cluster"),
		Text: "The region gets its share of shared budgets again.",
	}, nil
}

func (v *visit) undrainRegion() (string, error) { return v.setDrainRegion(true) }

func (v *visit) setDrainRegion(undo bool) (string, error) {
	_, err := v.operator.DrainRegion(v.ctx, &cofferv1.DrainRegionRequest{Region: v.arg("id"), Undo: undo})
	return v.successURL(err, "cluster")
}

// regionList matches a comma-separated list of region names. The "unconfirmed" URL parameter must match it, so that a
// crafted link cannot put arbitrary text on a page.
var regionList = regexp.MustCompile(`^[a-z0-9-]{1,32}(,[a-z0-9-]{1,32})*$`)

// unconfirmed returns the regions that have not confirmed a change, as a comma-separated URL parameter.
func unconfirmed(r *cofferv1.RegionConfirmations) string {
	return strings.Join(r.GetUnconfirmed(), ",")
}
