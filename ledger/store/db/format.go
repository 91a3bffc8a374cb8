package db

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// AtLeast starts checking whether a transaction may write data in the given store format. It is the single gate for
// all encodings that an earlier release cannot read or audit, because nodes of that release may be running until the
// store's format is raised.
//
// Until then, existing operations must keep their behavior. Issue the check together with the transaction's other
// reads:
//
//	gate, row := s.db.AtLeast(tx, schema.Format11), tx.Get(key)
//	raised, err := gate.Wait()
//
// New features call [DB.Require] instead. Command batches learn the format from the incarnation row, and code outside
// a transaction uses cluster.Cluster.
//
// The format never decreases, so the gate reads nothing once this process has seen the format. Until then it reads one
// row, which conflicts with a format upgrade unless r is a snapshot. Decoders accept all formats, because history is
// never rewritten.
//
// New stores start at schema.MaxFormat. Tests can create one of the last release with storetest.NewAtFormat or
// store.Options.MaxFormat, and raise it with cluster.Cluster.RaiseFormat.
func (s *DB) AtLeast(r kv.Reader, format uint64) Gate {
	if s.KnownFormat() >= format {
		return Gate{}
	}
	return Gate{db: s, row: r.Get(s.Keys.Meta(schema.MetaFormat)), want: format}
}

// Gate is the pending result of [DB.AtLeast]. Like a kv.Value, it is valid only within its transaction.
type Gate struct {
	db   *DB
	row  kv.Value // nil if the store is known to have the format
	want uint64
}

// Wait reports whether the format may be written.
func (g Gate) Wait() (bool, error) {
	if g.row == nil {
		return true, nil
	}
	raw, err := RequireRow(g.row, "format")
	if err != nil {
		return false, err
	}
	format, err := schema.DecodeFormat(raw)
	if err != nil {
		return false, err
	}
	g.db.ObserveFormat(format)
	return format >= g.want, nil
}

// ObserveFormat caches a committed store format for [DB.KnownFormat].
func (s *DB) ObserveFormat(format uint64) {
	for known := s.format.Load(); known < format; known = s.format.Load() {
		s.format.CompareAndSwap(known, format)
	}
}

// KnownFormat returns the highest format that this process has seen the store in. It reads nothing, so the store may
// have been raised since.
func (s *DB) KnownFormat() uint64 { return s.format.Load() }

// Require returns nil if the given format may be written. Otherwise it returns a read error or an UPGRADE_REQUIRED
// *ledger.Rejection that lists the nodes to upgrade. feature is the subject of the message, such as "a payment with
// line items".
func (s *DB) Require(r kv.Reader, format uint64, feature string) error {
	if allowed, err := s.AtLeast(r, format).Wait(); err != nil || allowed {
		return err
	}
	current := min(s.KnownFormat(), format-1) // another transaction may have seen the raise meanwhile
	if tx, ok := r.(kv.Tx); ok {
		r = tx.Snapshot() // avoid conflicts with heartbeats, which change every second
	}
	nodes, err := s.NodeFormats(r)
	if err != nil {
		return err
	}
	return &ledger.Rejection{
		Code:    ledger.UpgradeRequired,
		Message: fmt.Sprintf("%s requires store format %d, and the store has format %d", feature, format, current),
		Instead: s.stepsTo(format, nodes),
	}
}

// UpgradeSteps describes what an operator must do before the store can be raised to schema.MaxFormat. It returns ""
// if nothing blocks the upgrade.
func (s *DB) UpgradeSteps(nodes []schema.NodeFormat) string {
	return s.stepsTo(schema.MaxFormat, nodes)
}

func (s *DB) stepsTo(format uint64, nodes []schema.NodeFormat) string {
	var old, capped, steps []string
	for _, n := range nodes {
		switch {
		case n.Reads < format:
			old = append(old, n.Node)
		case n.Allows < format:
			capped = append(capped, n.Node)
		}
	}
	if len(old) > 0 {
		steps = append(steps, "upgrade these nodes: "+strings.Join(old, ", "))
	}
	if len(capped) > 0 {
		steps = append(steps, "remove cluster.max_format from these nodes: "+strings.Join(capped, ", "))
	} else if s.AllowedFormat() < format {
		steps = append(steps, "remove cluster.max_format from this node")
	}
	return strings.Join(steps, "; ")
}

// AllowedFormat returns the highest format that this process may create or raise a store to.
func (s *DB) AllowedFormat() uint64 {
	if s.MaxFormat == 0 {
		return schema.MaxFormat
	}
	return min(max(s.MaxFormat, schema.OldestFormat), schema.MaxFormat)
}

// NodeFormats returns the formats of all nodes that have a heartbeat, ordered by ID. If a node's current process has
// not advertised its formats, as release 0.2.0 and earlier do not, they are 0.
func (s *DB) NodeFormats(r kv.Reader) ([]schema.NodeFormat, error) {
	heartbeatsRead := r.Range(s.Keys.MembersOf(schema.MemberRows).All(), kv.RangeOptions{})
	formatsRead := r.Range(s.Keys.MembersOf(schema.MemberFormat).All(), kv.RangeOptions{})
	advertised, err := MemberRows(s, formatsRead, schema.DecodeNodeFormat)
	if err != nil {
		return nil, err
	}
	members, err := MemberRows(s, heartbeatsRead, schema.DecodeMember)
	if err != nil {
		return nil, err
	}
	nodes := make([]schema.NodeFormat, len(members))
	for i, m := range members {
		nodes[i] = schema.NodeFormat{Node: m.Node, Run: m.Run}
		for _, f := range advertised {
			if f.Node == m.Node && f.Run == m.Run {
				nodes[i] = f
			}
		}
	}
	return nodes, nil
}

// MemberRows waits for the read of a sub-table that has one row for each node, and decodes the rows.
func MemberRows[T any](s *DB, pending kv.Rows, decode func(node string, v []byte) (T, error)) ([]T, error) {
	rows, _, err := pending.Wait()
	if err != nil {
		return nil, err
	}
	out := slices.Grow([]T(nil), len(rows))[:len(rows)]
	for i, row := range rows {
		node, err := s.Keys.ReadMember(row.Key)
		if err != nil {
			return nil, schema.Corrupt("member key", err)
		}
		if out[i], err = decode(node, row.Value); err != nil {
			return nil, schema.Corrupt("member "+node, err)
		}
	}
	return out, nil
}
