//go:build linux

package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cpucap"
	"github.com/coffer-ledger/coffer/bench/internal/selfsigned"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const apiPort, raftPort, operatorPort = 7420, 7421, 7422

// A cluster is the store and its nodes.
type cluster struct {
	store  string // the nodes' setting
	cert   *selfsigned.Certificate
	caps   *cpucap.Groups // one for each voter, or nil
	probes *http.Client
	moves  atomic.Int64 // how often a node's work has changed
}

// file returns a path in the round's directory.
func file(name string) string { return filepath.Join(os.Getenv(dirEnv), name) }

func (m machine) url(port int) string {
	if *plain {
		return fmt.Sprintf("http://%s:%d", m.ip, port)
	}
	return fmt.Sprintf("https://%s:%d", m.ip, port)
}

func startCluster() *cluster {
	c := &cluster{store: startStore(), cert: writeCertificate()}
	c.probes = &http.Client{Timeout: probeTimeout, Transport: &http.Transport{TLSClientConfig: c.cert.Trust, DisableKeepAlives: true}}

	if names := os.Getenv(capsEnv); names != "" {
		c.caps = must(cpucap.Borrow(names))
	}

	for i, m := range voters {
		node := c.startNode(m)
		if c.caps != nil {
			check(c.caps.Add(i, node.Process.Pid))
		}
	}
	for _, m := range voters {
		await(m.name+" to be ready (-keep keeps its log)", func() bool { return c.isReady(m) })
		go c.countMoves(m)
	}
	return c
}

func startStore() string {
	if *store == "fdb" {
		clusterFile := database.run(".ci/fdb", "start", file("store"), "3", database.ip)
		database.run(".ci/fdb", "ready", file("store"))
		return "fdb:" + clusterFile
	}

	url := database.run(".ci/postgres", "start", file("store"), database.ip+":5432")

	// The nodes are not on the server's subnet.
	check(os.WriteFile(file("store/data/pg_hba.conf"), []byte("local all all trust\nhost all all all trust\n"), 0))
	database.run(".ci/postgres", "sql", file("store"), "SELECT pg_reload_conf()")
	return url
}

// writeCertificate writes one certificate for all nodes and the balancer.
func writeCertificate() *selfsigned.Certificate {
	ips := []string{hub.ip}
	for _, m := range machines {
		ips = append(ips, m.ip)
	}
	return must(selfsigned.Write(os.Getenv(dirEnv), ips...))
}

func (c *cluster) startNode(m machine) *exec.Cmd {
	var peers []string
	for _, v := range voters {
		peers = append(peers, fmt.Sprintf("%s=%s:%d", v.name, v.ip, raftPort))
	}

	cmd := m.command(*binary, "serve")
	cmd.Env = []string{
		"LD_LIBRARY_PATH=" + os.Getenv("LD_LIBRARY_PATH"),
		"PATH=" + os.Getenv("PATH"),
		"COFFER_NODE_ID=" + m.name,
		"COFFER_STORE=" + c.store,
		fmt.Sprintf("COFFER_LISTEN=%s:%d", m.ip, apiPort),
		fmt.Sprintf("COFFER_OPERATOR_LISTEN=%s:%d", m.ip, operatorPort),
		"COFFER_CLUSTER_PEERS=" + strings.Join(peers, ","),
		"COFFER_CLUSTER_DATA_DIR=" + file(m.name),
		"COFFER_CLUSTER_ADVERTISE=auto",
		"COFFER_RELAY_PRIVATE_WEBHOOKS=true",
		"COFFER_INSECURE=true", // the callers have no tokens, and the network has no link to the host
	}
	if !*plain {
		cmd.Env = append(cmd.Env, c.cert.NodeEnv()...)
		cmd.Env = append(cmd.Env, c.cert.PeerSetting())
	}
	if c.caps != nil {
		cmd.Env = append(cmd.Env, "GOMAXPROCS=2") // what Go chooses in a container with less than two cores
	}

	cmd.Stderr = must(os.Create(file(m.name + ".log")))
	check(cmd.Start())
	return cmd
}

// client returns a new Go client of a node, or of the balancer if m is the hub.
func (c *cluster) client(m machine) *client.Client {
	return client.New(m.url(apiPort), client.WithTLS(c.cert.Trust))
}

// get reads a page from a node's operator address.
func (c *cluster) get(m machine, path string) (page string, ok bool) {
	res, err := c.probes.Get(m.url(operatorPort) + path)
	if err != nil {
		return "", false
	}
	defer func() { _ = res.Body.Close() }()

	body, err := io.ReadAll(res.Body)
	return string(body), err == nil && res.StatusCode == http.StatusOK
}

func (c *cluster) isReady(m machine) bool {
	_, ok := c.get(m, "/readyz")
	return ok
}

// workMetrics matches a node's leaderships and partitions, and the number of nodes among which it divides buckets.
var workMetrics = regexp.MustCompile(`(?m)^coffer_(leader|leader_gained_total|cluster_nodes|relay_partitions|follower_partitions)\b.*\n`)

// work describes a node's share of the work, or returns "" if the node does not answer.
func (c *cluster) work(m machine) string {
	page, ok := c.get(m, "/metrics")
	if !ok {
		return ""
	}
	return strings.Join(workMetrics.FindAllString(page, -1), "")
}

func (c *cluster) countMoves(m machine) {
	var last string
	for range time.Tick(time.Second) {
		work := c.work(m)
		if work != "" && work != last {
			c.moves.Add(1)
			last = work
		}
	}
}

// settle waits until every node delivers events and no work moves. It returns the leader and the other voters.
func (c *cluster) settle() (leader machine, others []machine) {
	const calm = 3 * time.Second

	await("the nodes to divide their work", func() bool {
		before := c.moves.Load()
		time.Sleep(calm)

		others = nil
		for _, m := range voters {
			switch work := c.work(m); {
			case work == "", strings.Contains(work, "coffer_relay_partitions 0\n"):
				return false
			case strings.Contains(work, "coffer_leader 1\n"):
				leader = m
			default:
				others = append(others, m)
			}
		}
		return len(others) == len(voters)-1 && c.moves.Load() == before
	})
	return leader, others
}
