//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// A fault is one row of the drill. Its context ends when the fault does.
type fault struct {
	name  string
	apply func(context.Context, *round)
	// control marks a fault that hits all nodes alike. Nothing can recover from it, and no work should move.
	control bool
	fdbOnly bool
	// capped gives each node a control group, so that the fault can limit its CPU time.
	capped bool
	// withoutTLS has the effect of the flag -plain.
	withoutTLS bool
}

var faults = []fault{
	{name: "node-dies", apply: func(_ context.Context, r *round) { r.victim.unplug() }},
	{name: "store-lost", apply: func(_ context.Context, r *round) { database.drop("ip saddr %s", r.victim.ip) }},
	{name: "store-lossy", apply: func(_ context.Context, r *round) { database.drop("ip saddr %s numgen random mod 4 0", r.victim.ip) }},
	{name: "receiver-lost", apply: func(_ context.Context, r *round) { hub.drop("ip saddr %s tcp dport %d", r.victim.ip, receiverPort) }},
	{name: "site-lost", apply: loseSite},
	{name: "extra-node", apply: hostGuest},
	{name: "proxy-lost", apply: loseCommitProxy, fdbOnly: true},
	{name: "store-slow", apply: func(context.Context, *round) { database.delay(100 * time.Millisecond) }, control: true},
	{name: "receiver-slow", apply: slowReceiver, control: true},
	{name: "overload", apply: overload, control: true, capped: true},
	{name: "overload-plain", apply: overloadPlainly(keepsConnections), control: true, capped: true},
	{name: "overload-no-tls", apply: overloadPlainly(keepsConnections), control: true, capped: true, withoutTLS: true},
	{name: "overload-http2", apply: overloadPlainly(sharesConnections), control: true, capped: true},
	{name: "overload-fresh", apply: overloadPlainly(connectsEachTime), control: true, capped: true},
}

func faultNames() (names []string) {
	for _, f := range faults {
		names = append(names, f.name)
	}
	return names
}

// faultNamed returns the fault with one of the faultNames.
func faultNamed(name string) fault { return faults[slices.Index(faultNames(), name)] }

func loseSite(_ context.Context, r *round) {
	r.victim.unplug()
	r.bystander.unplug()
}

// hostGuest starts a node that does not vote, sells through it, and stops it halfway through the fault.
func hostGuest(_ context.Context, r *round) {
	node := r.cluster.startNode(guest)
	await("the node outside cluster.peers to be ready", func() bool { return r.cluster.isReady(guest) })
	r.balancer.add(r.cluster, guest)

	r.books.begin("guest", "guest-1")
	check(checkOut(r.cluster.client(guest), saleBudget, "guest-1", func() { r.books.hold("guest-1") }))
	r.books.end("guest-1", true)

	time.Sleep(*length / 2)
	check(node.Process.Signal(syscall.SIGTERM))
	check(node.Wait())
}

// loseCommitProxy cuts the victim off from one process with a commit proxy. It prefers one that hands out no read
// versions, because a node that still reads is harder to find out.
func loseCommitProxy(_ context.Context, r *round) {
	var status struct {
		Cluster struct {
			Processes map[string]struct {
				Address netip.AddrPort
				Roles   []struct{ Role string }
			}
		}
	}
	check(json.Unmarshal([]byte(database.run("fdbcli", "-C", file("store/fdb.cluster"), "--exec", "status json")), &status))

	var port uint16
	for _, process := range status.Cluster.Processes {
		has := map[string]bool{}
		for _, role := range process.Roles {
			has[role.Role] = true
		}
		if has["commit_proxy"] && (port == 0 || !has["grv_proxy"]) {
			port = process.Address.Port()
		}
	}
	if port == 0 {
		check(errors.New("no process has a commit proxy"))
	}

	database.drop("ip saddr %s tcp dport %d", r.victim.ip, port)
}

func slowReceiver(ctx context.Context, r *round) {
	r.books.slow.Store(true)
	context.AfterFunc(ctx, func() { r.books.slow.Store(false) })
}
