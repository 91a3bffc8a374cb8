// Package ownid recognizes the command IDs that Coffer itself gives to commands on single benefits.
//
// A receipt has no other record of its sender, and callers choose their payment and operation IDs freely. So only the
// exact form counts: a caller's "case:123" or "revision fee" is an ordinary ID. The manual lists these forms.
package ownid

import (
	"regexp"
	"strings"
)

var (
	fact     = regexp.MustCompile(`^fact:([^/]+/.|[0-9a-f]{64}$)`)
	revision = regexp.MustCompile(`^revision [0-9]+( (refund|undo) [0-9]+)?( quote| #[0-9]+)?$`)
	repair   = regexp.MustCompile(`^case:[A-Z_]+/.`)
)

// Revocation is the ID of the release that ends a hold of a revoked gift card.
const Revocation = "$revoked"

// Lapses reports whether a release with this ID ends a hold as its expiry would. The caller has not asked for it, so the
// benefit stays in its cart.
func Lapses(id string) bool { return id == Revocation || OfFact(id) }

// OfFact reports whether id is that of a command that a fact has sent.
func OfFact(id string) bool { return fact.MatchString(id) }

// OfRevision reports whether id is that of a step of an order that no payment ID identifies.
func OfRevision(id string) bool { return revision.MatchString(id) }

// OfRepair reports whether id is that of the repair of a case.
func OfRepair(id string) bool { return repair.MatchString(id) }

// OfRepairOf reports whether id is that of the repair of a case of the named kind.
func OfRepairOf(kind, id string) bool { return OfRepair(id) && strings.HasPrefix(id, "case:"+kind+"/") }
