package shard

import (
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
)

// Prefer returns the node that should run a bucket's commands, or "" if nodes is empty. Node names must be distinct.
// It uses rendezvous hashing (D. Thaler and C. Ravishankar, 1996): the result does not depend on the order of nodes,
// and adding or removing a node reassigns only that node's buckets.
func Prefer(b ledger.BucketID, nodes []string) string {
	best, bestHash := "", uint64(0)
	index := strconv.Itoa(int(b.Index))
	for _, n := range nodes {
		h := ledger.Hash64(0, n, b.Budget.Tenant, b.Budget.Funder, b.Budget.Key, index)
		if best == "" || h > bestHash || (h == bestHash && n < best) {
			best, bestHash = n, h
		}
	}
	return best
}

// nodeOf returns the preferred node of a bucket, or "" for this one.
func (r *router) nodeOf(id ledger.BucketID) string {
	if r.peers == nil {
		return ""
	}

	if r.isScarce(id.Budget) {
		return r.peers.Prefer(ledger.BucketID{Budget: id.Budget})
	}
	if isSpread(r.cached(id.Budget)) {
		return r.peers.PreferIndex(id)
	}
	return r.peers.Prefer(id)
}
