package ledger

import (
	"fmt"
	"regexp"
	"strings"
)

// Prefixes of the idempotency keys of internal budget commands. [Command.AcceptCallerKey] keeps callers from using such
// keys, because a caller who used one first would block the internal command.
const (
	KeyIntegrity = "integrity:"
	KeyRebalance = "rebalance:"
	KeyAdapt     = "adapt:"
	KeyThreshold = "threshold:"
	KeyNote      = "note:"
	KeyGate      = "gate:"
	KeyArchive   = "archive:"
	KeyTransfer  = "transfer:"
)

var (
	// reservedPrefixes are for internal keys only.
	reservedPrefixes = []string{KeyIntegrity, KeyRebalance, KeyAdapt}
	// sharedPrefixes are used by internal keys, but callers may use them too. A key with such a prefix is internal only
	// if it matches internalKeyPattern or names a transfer. Any new kind of internal key must therefore end in a hash,
	// as the keys in that pattern do.
	sharedPrefixes     = []string{KeyThreshold, KeyNote, KeyGate, KeyArchive, KeyTransfer}
	internalKeyPattern = regexp.MustCompile(`^(threshold|note|gate):.*:[0-9a-f]{16}$|^archive:[0-9]+:[0-9a-f]{64}$`)
)

// escapedKeyPrefix is prepended to a caller's key that looks like an internal key.
const escapedKeyPrefix = "caller:"

func hasAnyPrefix(key string, prefixes []string) bool {
	for _, prefix := range prefixes {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

// isInternalKey reports whether a stored idempotency key belongs to an internal command.
func isInternalKey(key string) bool {
	if !hasAnyPrefix(key, sharedPrefixes) {
		return hasAnyPrefix(key, reservedPrefixes)
	}
	_, transfer := TransferOf(strings.TrimPrefix(key, KeyGate))
	return transfer || internalKeyPattern.MatchString(key)
}

// CheckCallersKey rejects a caller's idempotency key that is reserved for internal commands.
func CheckCallersKey(key string) *Rejection {
	switch {
	case hasAnyPrefix(key, reservedPrefixes):
		return Invalid("idempotency_key", Excerpt(key), "a key that does not begin with "+strings.Join(reservedPrefixes, ", "),
			"has a prefix reserved for internal commands")
	case isInternalKey(key):
		return Invalid("idempotency_key", Excerpt(key), "another key", "has a format reserved for internal commands")
	}
	return nil
}

// AcceptCallerKey prepares a caller's budget command. It rejects a key with a reserved prefix, escapes a key that
// looks like an internal key, and leaves other keys unchanged. A caller's key therefore never collides with an
// internal key, and internal keys are the same in every store format and region.
func (c *Command) AcceptCallerKey() *Rejection {
	if r := CheckCallersKey(c.ID); r == nil || hasAnyPrefix(c.ID, reservedPrefixes) {
		return r
	}
	if r := checkID("idempotency_key", c.ID); r != nil {
		return r
	}
	hash := fmt.Sprintf("#%016x", Hash64(0, c.ID))
	c.CallerKey, c.ID = c.ID, Truncate(escapedKeyPrefix+c.ID, MaxIDBytes-len(hash))+hash
	return nil
}

// LacksPolicy reports whether the receipt was written by release 0.1.0, whose receipts have no policy. That release had
// no internal keys with the prefixes in sharedPrefixes, so any such key in its receipts is a caller's.
func (r *BudgetReceipt) LacksPolicy() bool { return r.Policy.MaxLifetime == 0 }
