package nodecmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Cluster is the command "coffer cluster".
type Cluster struct {
	cli.ServerFlags `embed:""`

	Status clusterStatus `cmd:"" help:"Show the leader, the nodes and their bucket counts."`
	Drain  clusterDrain  `cmd:"" help:"Move a node's buckets to the other nodes."`
	Live   clusterLive   `cmd:"" help:"Promote a restored store from standby, enabling events, payment queries and saga steps."`
}

type clusterStatus struct {
	cli.WatchFlag `embed:""`
}

func (clusterStatus) Help() string {
	return `Shows the cluster as seen by the node that responds. Only nodes with cluster.advertise set
are listed. BUCKETS counts the buckets that a node processed in about the last minute, SEEN
is the time since its last heartbeat, and FORMAT is the highest store format it can read.
The "format" line shows the store's format and anything that blocks an upgrade. The "voters"
line shows cluster.peers; any other node serves without a vote.

A "warning" line names what will soon stop the sales or lose data, such as a failing backup, a
full disk or an expiring certificate. Of these, each node knows only its own. It also names the
old copies of an embedded store that upgrades and restores have left, and when they are deleted.

A node counts as live once its heartbeat has been seen to change. So for its first two
seconds, a new node shows all nodes as absent and unreachable. A misspelled node_id makes a
node a non-voter, and the voter shows as absent. Each non-voter therefore logs a warning when
it starts, and refuses to start if its cluster.raft_listen is a voter's address.

A binary refuses a store whose format is higher than its own. Commands that open a store
directly never raise the format. A backup keeps its format, so the old release can open it
until a newer node raises that.

Examples:
  coffer cluster status
  coffer cluster status --server http://127.0.0.1:7422 --json`
}

func (clusterStatus) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetClusterResponse, error) {
		return s.GetCluster(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		leader := "none so far"
		if res.GetTerm() > 0 {
			leader = fmt.Sprintf("%s, in term %d", res.GetLeader(), res.GetTerm())
		}
		if res.GetQuiet() {
			c.Printf("quiet    the store is a copy in standby: it sends no events, payment queries or saga steps.\n" +
				"         To promote it: coffer cluster live\n")
		}
		if res.GetRefusesSpending() {
			c.Printf("waiting  new spending is refused until then, except in calls that are marked as resent\n")
		}
		for _, warning := range res.GetWarnings() {
			c.Printf("warning  %s\n", warning)
		}
		c.Printf("leader   %s\n", leader)
		if len(res.GetVoters()) > 0 {
			c.Printf("voters   %s\n", Voters(res))
		}
		c.Printf("overdue  %s\nformat   %s\nvia      %s\n\n", seconds(res.GetOldestOverdueSeconds()), storeFormat(res), res.GetNodeId())
		if len(res.GetNodes()) == 0 {
			if !isEmbedded(c) {
				c.Printf("this node shares no buckets with others; set cluster.advertise\n")
			}
			return
		}
		t := c.Table([]string{"node", "state", "leader", "buckets", "last seen", "address", "format"}, "buckets", "last seen")
		for _, n := range res.GetNodes() {
			t.Row(n.GetNodeId(), nodeState(n), leaderLabel(n), n.GetBuckets(), seconds(n.GetLastSeenSeconds()), n.GetAddress(), n.GetFormat())
		}
		t.Print()
	})
}

// isEmbedded reports whether the server is known to have an embedded store, which no other node can share.
func isEmbedded(c *cli.Context) bool {
	status, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetStatusResponse, error) {
		return s.GetStatus(ctx)
	})
	return err == nil && status.GetStore() == "embedded"
}

// Voters lists the voting nodes. It marks those that are not live, which also reveals a misspelled id.
func Voters(res *cofferv1.GetClusterResponse) string {
	live := map[string]bool{}
	for _, n := range res.GetNodes() {
		live[n.GetNodeId()] = n.GetLive()
	}
	nodesAreListed := len(live) > 0

	var labels []string
	for _, id := range res.GetVoters() {
		if nodesAreListed && !live[id] {
			id += " (absent)"
		}
		labels = append(labels, id)
	}
	return strings.Join(labels, ", ")
}

func storeFormat(res *cofferv1.GetClusterResponse) string {
	if steps := res.GetFormatSteps(); steps != "" {
		return fmt.Sprintf("%d; to raise it, %s", res.GetFormat(), steps)
	}
	return fmt.Sprint(res.GetFormat())
}

func nodeState(n *cofferv1.ClusterNode) string {
	switch {
	case !n.GetLive():
		return "unreachable"
	case n.GetWithdrawn():
		return "withdrawn"
	case n.GetDraining():
		return "draining"
	}
	return "live"
}

func leaderLabel(n *cofferv1.ClusterNode) string {
	if n.GetLeadsTerm() == 0 || !n.GetLive() {
		return ""
	}
	return fmt.Sprintf("term %d", n.GetLeadsTerm())
}

// seconds formats s as a duration, rounded to 100 ms.
func seconds(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(100 * time.Millisecond).String()
}

type clusterDrain struct {
	Node string `arg:"" help:"Node ID, as shown by coffer cluster status."`
	Undo bool   `help:"Let a drained node own buckets again."`
}

func (clusterDrain) Help() string {
	return `Within about a second, the other nodes stop routing commands to the node, and it forwards
any commands it receives. It keeps serving until it is stopped, so a load balancer may still
use it. A restart clears the drained state. SIGTERM drains automatically; use this command
to check first that the other nodes can handle the load.

Examples:
  coffer cluster drain n2
  coffer cluster drain n2 --undo`
}

func (d *clusterDrain) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.DrainNodeResponse, error) {
		return s.DrainNode(ctx, d.Node, d.Undo)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if d.Undo {
			c.Printf("node %s can own buckets again\n", d.Node)
		} else {
			c.Hintf("node %s is handing over its buckets; check with \"coffer cluster status\", or revert with --undo\n", d.Node)
		}
	})
}

type clusterLive struct {
	AcceptLoss bool `help:"Go live even if backup.files has seen commits that this store lacks, or cannot be read."`
}

func (clusterLive) Help() string {
	return `A store that was restored from a backup or copied for a test starts in standby ("quiet").
The original may still be running, and every webhook, payment query and saga step would then
be sent twice. Run this command once the copy has replaced the original. All pending
messages are then sent.

The store also refuses new spending until this command, unless restore.wait is false. Resend
the lost calls first.

With the setting backup.files, the command first compares the store with the backup there. If
the backup reaches further, the command names the missing period and refuses, because a gift
card that was spent in it would pay again. Restore the backup instead. Add --accept-loss in a
rehearsal, after a restore with --until, or once you have resent the missing calls.

The store then becomes the owner of that location within half a minute, unless the present
owner still uploads. "coffer cluster status" warns while a live store is not the owner. To try
again, stop the other store's node and repeat this command.

A waiting store answers UNAVAILABLE to holds with benefits, charges, claims and redemptions of
codes, reclaims, new sagas, transfers, merges and voids, and to defunding or closing a budget.
It serves reads, carts without benefits, commits, settlements, releases, refunds, grants,
payments, facts and resent calls. Archiving and erasures wait in any standby.

A settlement or refund whose hold was lost gets RESERVATION_NOT_FOUND; repeat it after the
hold. The clients' meter forgets a charge once it is settled, so keep your own record. A gift
card that is sold again gets another code if the credential differs, or if the backup is from
before the store's first card.

Resend a saga's holds, commits and charges as calls of their own, with the IDs and values of its
steps, and then the saga. A step without an order_id or job_id uses the ID of the saga. The saga
runs only once the store is live, and then finds those steps done.

Example:
  coffer cluster live`
}

func (l *clusterLive) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GoLiveResponse, error) {
		if l.AcceptLoss {
			return s.GoLiveAcceptingLoss(ctx)
		}
		return s.GoLive(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if !res.GetWasQuiet() {
			c.Printf("the store is already live; if it has backup.files, it now takes over that location, unless another owner still uploads\n")
			return
		}
		c.Printf("the store is now live; pending messages are being sent\n")
	})
}
