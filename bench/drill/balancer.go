//go:build linux

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// The readiness probe, as in the Helm chart.
const (
	probePeriod      = time.Second
	probeTimeout     = 4 * time.Second
	failureThreshold = 2
)

const balancerChain = "add table ip service; add chain ip service calls { type nat hook output priority -100; }; flush chain ip service calls"

// A balancer sends each new connection to the hub's API port to a random ready node. Like a Kubernetes Service, it
// only translates addresses, and leaves open connections alone.
type balancer struct {
	mu      sync.Mutex
	ready   map[machine]bool
	unready int // how often a probe failed after one that had succeeded
}

func balancerRule(targets []machine) string {
	if len(targets) == 0 {
		return "" // the hub refuses the connection
	}

	var choices []string
	for i, m := range targets {
		choices = append(choices, fmt.Sprintf("%d : %s", i, m.ip))
	}
	return fmt.Sprintf("add rule ip service calls ip daddr %s tcp dport %d dnat to numgen random mod %d map { %s }",
		hub.ip, apiPort, len(targets), strings.Join(choices, ", "))
}

// add sends connections to a node that is ready, and probes it from now on.
func (b *balancer) add(c *cluster, m machine) {
	b.record(m, 0)

	go func() {
		failures := 0
		for range time.Tick(probePeriod) {
			failures++
			if c.isReady(m) {
				failures = 0
			}
			b.record(m, failures)
		}
	}()
}

// record notes a node's number of consecutive failed probes.
func (b *balancer) record(m machine, failures int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if failures == 1 {
		b.unready++
	}

	ready := failures < failureThreshold
	if ready == b.ready[m] {
		return
	}

	if ready {
		b.ready[m] = true
	} else {
		delete(b.ready, m)
	}
	hub.run("nft", balancerChain+";"+balancerRule(slices.Collect(maps.Keys(b.ready))))
}

func (b *balancer) turnsUnready() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.unready
}
