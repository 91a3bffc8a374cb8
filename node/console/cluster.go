package console

import (
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// clusterData is the template data of the cluster page.
type clusterData struct {
	*cofferv1.GetClusterResponse
	Status        *cofferv1.GetStatusResponse
	Nodes         []nodeRow
	Regions       []regionRow
	OldestOverdue string // age of the oldest overdue hold
	LastScan      string // time since the last expiry scan
}

// nodeRow is a member of the cluster, with its state formatted for display.
type nodeRow struct {
	*cofferv1.ClusterNode
	State, LastSeen string
}

func (v *visit) cluster() (*page, error) {
	res, err := v.operator.GetCluster(v.ctx, &cofferv1.GetClusterRequest{})
	if err != nil {
		return nil, err
	}
	status, err := v.operator.GetStatus(v.ctx, &cofferv1.GetStatusRequest{})
	if err != nil {
		return nil, err
	}
	d := &clusterData{GetClusterResponse: res, Status: status, OldestOverdue: formatSeconds(res.GetOldestOverdueSeconds()), LastScan: formatSeconds(status.GetLastExpiryPassSeconds())}
	for _, n := range res.GetNodes() {
		row := nodeRow{n, "live", formatSeconds(n.GetLastSeenSeconds())}
		switch {
		case !n.GetLive():
			row.State = "unreachable"
		case n.GetDraining():
			row.State = "draining"
		}
		d.Nodes = append(d.Nodes, row)
	}
	if d.Regions, err = v.regions(); err != nil {
		return nil, err
	}
	return &page{Title: "Cluster", Area: "Cluster", Name: "cluster", Data: d, CLI: "coffer cluster status"}, nil
}

func formatSeconds(s float64) string { return formatDuration(time.Duration(s * float64(time.Second))) }

// nodeForm returns the confirmation page for draining or undraining a node. flags is appended to the equivalent command
// line.
func (v *visit) nodeForm(verb, text string) (*confirmation, error) {
	id := v.arg("id")
	return &confirmation{Title: verb + " " + id, Area: "Cluster", Button: verb, Text: text, Back: v.To("cluster")}, nil
}

func (v *visit) confirmDrain() (*confirmation, error) {
	return v.nodeForm("Drain", "The other nodes take over its buckets. It forwards requests to them until it is stopped.")
}

func (v *visit) drain() (string, error) { return v.setDrain(false) }

func (v *visit) confirmUndrain() (*confirmation, error) {
	return v.nodeForm("Undrain", "The node takes over its share of the buckets again.")
}

func (v *visit) undrain() (string, error) { return v.setDrain(true) }

func (v *visit) setDrain(undo bool) (string, error) {
	_, err := v.operator.DrainNode(v.ctx, &cofferv1.DrainNodeRequest{NodeId: v.arg("id"), Undo: undo})
	return v.successURL(err, "cluster")
}

func (v *visit) confirmGoLive() (*confirmation, error) {
	return &confirmation{
		Title: "Take this store live", Area: "Cluster", Button: "Go live", Danger: true, Back: v.To("cluster"),
		Text: "All pending messages are sent: events to sinks, queries to payment channels and saga steps. If the original store is still live, receivers get them twice.",
	}, nil
}

func (v *visit) goLive() (string, error) {
	_, err := v.operator.GoLive(v.ctx, &cofferv1.GoLiveRequest{})
	return v.successURL(err, "cluster")
}
