package db

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Format3 starts checking whether a transaction may write data in store format 3. It is the single gate for all
// encodings that release 0.2.0 cannot read or audit, because nodes of that release may be running until the store's
// format is raised.
//
// Until the format is raised, existing operations must keep their format 2 behavior. Issue the check together with the
// transaction's other reads:
//
//	gate, row := s.db.Format3(tx), tx.Get(key)
//	raised, err := gate.Wait()
//
// New features call [DB.RequireFormat3] instead. Command batches use their format3 field, and code outside a
// transaction uses cluster.Cluster.
//
// The format never decreases, so the gate reads nothing once this process has seen format 3. Until then it reads one
// row, which conflicts with a format upgrade unless r is a snapshot. Decoders accept both formats, because the upgrade
// rewrites no data.
//
// New stores start at format 3. Tests can create a format 2 store with storetest.NewFormat2 or
// store.Options.MaxFormat, and raise it with cluster.Cluster.RaiseFormat.
func (s *DB) Format3(r kv.Reader) Gate {
	if s.format3.Load() {
		return Gate{}
	}
	return Gate{db: s, row: r.Get(s.Keys.Meta(schema.MetaFormat))}
}

// Gate is the pending result of [DB.Format3]. Like a kv.Value, it is valid only within its transaction.
type Gate struct {
	db  *DB
	row kv.Value // nil if the store is known to have format 3
}

// Wait reports whether format 3 may be written.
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
	return g.db.ObserveFormat(format), nil
}

// ObserveFormat caches a committed store format and reports whether it is 3 or higher.
func (s *DB) ObserveFormat(format uint64) bool {
	if format >= schema.Format3 && !s.format3.Load() {
		s.format3.Store(true)
	}
	return format >= schema.Format3
}

// KnownFormat3 reports whether this process has seen the store in format 3. It reads nothing, so it may still return
// false after the format has been raised.
func (s *DB) KnownFormat3() bool { return s.format3.Load() }

// RequireFormat3 returns nil if format 3 may be written. Otherwise it returns a read error or an UPGRADE_REQUIRED
// *ledger.Rejection that lists the nodes to upgrade. feature is the subject of the message, such as "a payment with
// line items".
func (s *DB) RequireFormat3(r kv.Reader, feature string) error {
	if allowed, err := s.Format3(r).Wait(); err != nil || allowed {
		return err
	}
	if tx, ok := r.(kv.Tx); ok {
		r = tx.Snapshot() // avoid conflicts with heartbeats, which change every second
	}
	nodes, err := s.NodeFormats(r)
	if err != nil {
		return err
	}
	return &ledger.Rejection{
		Code:    ledger.UpgradeRequired,
		Message: fmt.Sprintf("%s requires store format %d, and the store has format %d", feature, schema.Format3, schema.Format2),
		Instead: s.UpgradeSteps(nodes),
	}
}

// UpgradeSteps describes what an operator must do before the store can be raised to schema.MaxFormat. It returns ""
// if nothing blocks the upgrade.
func (s *DB) UpgradeSteps(nodes []schema.NodeFormat) string {
	var old, capped, steps []string
	for _, n := range nodes {
		switch {
		case n.Reads < schema.MaxFormat:
			old = append(old, n.Node)
		case n.Allows < schema.MaxFormat:
			capped = append(capped, n.Node)
		}
	}
	if len(old) > 0 {
		steps = append(steps, "upgrade these nodes: "+strings.Join(old, ", "))
	}
	if len(capped) > 0 {
		steps = append(steps, "remove cluster.max_format from these nodes: "+strings.Join(capped, ", "))
	} else if s.AllowedFormat() < schema.MaxFormat {
		steps = append(steps, "remove cluster.max_format from this node")
	}
	return strings.Join(steps, "; ")
}

// AllowedFormat returns the highest format that this process may create or raise a store to.
func (s *DB) AllowedFormat() uint64 {
	if s.MaxFormat == 0 {
		return schema.MaxFormat
	}
	return min(max(s.MaxFormat, schema.Format2), schema.MaxFormat)
}

// NodeFormats returns the formats of all nodes that have a heartbeat, ordered by ID. If a node's current process has
// not advertised its formats, the node is assumed to run release 0.2.0 or earlier.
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
		nodes[i] = schema.NodeFormat{Node: m.Node, Run: m.Run, Reads: schema.Format2, Allows: schema.Format2}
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
