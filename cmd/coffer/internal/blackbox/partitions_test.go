package blackbox

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// networkEnv names the network namespace in which TestPartitions has started itself again.
const networkEnv = "COFFER_TEST_NETWORK"

// machine is a network namespace. The zero value is the test's own.
type machine struct{ namespace, ip string }

// command returns a command line that runs on m.
func (m machine) command(args ...string) []string {
	if m.namespace == "" {
		return args
	}
	return slices.Concat([]string{"ip", "netns", "exec", m.namespace}, args)
}

func (m machine) configure(t *testing.T, args ...string) {
	t.Helper()
	program(t, slices.Concat([]string{"ip", "-n", m.namespace}, args)...)
}

// machinesOf returns the machines of the test, the database and the three nodes.
func machinesOf(network string) (all []machine) {
	for i, name := range []string{"test", "store", "n1", "n2", "n3"} {
		all = append(all, machine{network + "-" + name, fmt.Sprint("10.214.0.", i+1)})
	}
	return all
}

// runInNetwork joins new namespaces with a bridge, and runs the test again in the first. None has a link to the host.
func runInNetwork(t *testing.T) {
	network := fmt.Sprint("coffer", os.Getpid())
	machines := machinesOf(network)
	hub := machines[0]
	for i, m := range machines {
		program(t, "ip", "netns", "add", m.namespace)
		t.Cleanup(func() { program(t, "ip", "netns", "delete", m.namespace) })
		if port := fmt.Sprint("port", i); m == hub {
			hub.configure(t, "link", "add", "name", "eth0", "address", "02:00:00:00:00:01", "type", "bridge")
		} else {
			hub.configure(t, "link", "add", "name", port, "type", "veth", "peer", "name", "eth0", "netns", m.namespace)
			hub.configure(t, "link", "set", "dev", port, "master", "eth0", "up")
		}
		m.configure(t, "address", "add", m.ip+"/24", "dev", "eth0")
		m.configure(t, "link", "set", "dev", "eth0", "up")
		m.configure(t, "link", "set", "dev", "lo", "up")
	}
	args := hub.command(os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), networkEnv+"="+network)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Error(err)
	}
}

// dropPackets silently drops all packets in one direction, by sending them to a hardware address that nobody has.
func dropPackets(t *testing.T, from, to machine) (heal func()) {
	from.configure(t, "neighbor", "replace", to.ip, "lladdr", "02:00:00:00:00:ff", "dev", "eth0", "nud", "permanent")
	return func() { from.configure(t, "neighbor", "delete", to.ip, "dev", "eth0") }
}

// TestPartitions cuts the leader off from its peers or from the store, in both directions and in each alone, under the
// load of TestClusterSurvivesKills. Callers still reach every node. Each time the load must continue, another node must
// take over the scanners, and the cluster must heal without a restart. It requires root and iproute2.
func TestPartitions(t *testing.T) {
	if os.Getenv("COFFER_TEST_PARTITIONS") == "" {
		t.Skip("COFFER_TEST_PARTITIONS is not set")
	}
	onPostgres := testengine.Name() == "postgres"
	if !onPostgres {
		needFoundationDB(t)
	}
	if os.Getenv(networkEnv) == "" {
		runInNetwork(t)
		return
	}
	machines := machinesOf(os.Getenv(networkEnv))
	store, nodes := machines[1], machines[2:]
	var place string
	if onPostgres {
		place = program(t, store.command(postgresPath, "start", postgresFolder(t), store.ip+":5432")...)
	} else {
		place = "fdb:" + program(t, store.command(fdbPath, "start", clusterFolder(t), "1", store.ip)...)
	}
	k := startKillDrill(t, place, nodes...)
	for _, direction := range []string{"to and from", "to", "from"} {
		k.partition(direction, "its peers", nodes)
		k.partition(direction, "the store", []machine{store})
	}
	k.verify()
}

func (k *killDrill) partition(direction, name string, others []machine) {
	leader, term := k.leader(k.nodes[0], 0)
	start := time.Now()
	var heals []func()
	for _, m := range others {
		if m != leader.machine && direction != "from" {
			heals = append(heals, dropPackets(k.T, leader.machine, m))
		}
		if m != leader.machine && direction != "to" {
			heals = append(heals, dropPackets(k.T, m, leader.machine))
		}
	}
	k.leader(k.other(leader), term)
	elected := time.Since(start)
	k.waitForProgress()
	if k.soleScanner(k.other(leader)) == leader {
		k.Errorf("%s still runs the scanners", leader.id)
	}
	start = time.Now()
	for _, heal := range heals {
		heal()
	}
	k.waitConnected()
	k.Logf("%s lost the packets %s %s: a new leader after %.1f s, healed in %.1f s",
		leader.id, direction, name, elected.Seconds(), time.Since(start).Seconds())
	k.waitUntilAllTakeWork()
	k.soleScanner(leader)
}

// waitUntilAllTakeWork waits out the time for which a node that has lost the store declines to lead. If Raft elected it
// in the next partition, the old leader would rightly go on.
func (k *killDrill) waitUntilAllTakeWork() {
	for _, n := range k.nodes {
		until(k.T, n.id+" to see all nodes take work", func() bool {
			return int(metricValue(k.T, n.url, "coffer_cluster_nodes")) == len(k.nodes)
		})
	}
}

// soleScanner lets a hold expire within one term, checks that only the leader has expired holds meanwhile, and returns
// that leader.
func (k *killDrill) soleScanner(observer *process) *process {
	expired := func() (counts [3]float64) {
		for i, n := range k.nodes {
			counts[i] = metricValue(k.T, n.url, "coffer_expired_total")
		}
		return counts
	}
	for {
		leader, term := k.leader(observer, 0)
		before, after := expired(), [3]float64{}
		k.order(8 * int(1e6+k.next.Add(1))) // one that is left to expire
		until(k.T, "a hold to expire", func() bool {
			after = expired()
			return after != before
		})
		if _, now := k.leader(observer, 0); now != term {
			continue
		}
		for i, n := range k.nodes {
			if n != leader && after[i] != before[i] {
				k.Errorf("%s expired holds in term %d, which %s leads", n.id, term, leader.id)
			}
		}
		return leader
	}
}
