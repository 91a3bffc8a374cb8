package outbox

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Relays own partitions through leases that contain no timestamp. The holder increments a heartbeat counter. If
// another relay sees the counter stay unchanged for long enough, as measured by its own clock, it takes over the lease
// with the next epoch. Clocks are therefore never compared across machines. A mistaken takeover is safe, because every
// transaction that moves a cursor checks the lease.

// maxMembers limits the relays that RelayView returns.
const maxMembers = 256

// ErrLeaseLost means that another relay now owns the partition.
var ErrLeaseLost = errors.New("the partition belongs to another relay")

// RelayView is a snapshot of the leases and the registered relays.
type RelayView struct {
	Leases  []schema.RelayLease // indexed by partition
	Members []schema.RelayMember
}

// RelayView reads the leases and the registered relays.
func (s *Outbox) RelayView(ctx context.Context) (v RelayView, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		v = RelayView{}
		membersRead := r.Range(s.keys.RelayMembersAll().All(), kv.RangeOptions{Limit: maxMembers})
		last := s.keys.RelayLease(schema.Partitions - 1)
		leases := r.Range(kv.Range{Begin: s.keys.RelayLease(0), End: kv.After(last)}, kv.RangeOptions{})
		for p := range uint64(schema.Partitions) {
			l, err := s.awaitRelayLease(p, rowIn{leases, s.keys.RelayLease(p)})
			if err != nil {
				return err
			}
			v.Leases = append(v.Leases, l)
		}
		rows, _, err := membersRead.Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			token, err := s.keys.ReadRelayMember(row.Key)
			if err != nil {
				return schema.Corrupt("relay key", err)
			}
			m, err := schema.DecodeRelayMember(token, row.Value)
			if err != nil {
				return schema.Corrupt("relay", err)
			}
			v.Members = append(v.Members, m)
		}
		return nil
	})
	return v, err
}

func (s *Outbox) awaitRelayLease(partition uint64, v kv.Value) (schema.RelayLease, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return schema.RelayLease{Partition: partition}, err
	}
	l, err := schema.DecodeRelayLease(partition, raw)
	if err != nil {
		return l, schema.Corrupt(fmt.Sprintf("lease of partition %d", partition), err)
	}
	return l, nil
}

// RelayBeat is a relay's heartbeat, with the lease changes that it requests.
type RelayBeat struct {
	// Token identifies the relay, and Node is the node that it runs on.
	Token, Node string
	// Keep lists the partitions whose leases to renew.
	Keep []uint64
	// Take lists the leases to acquire, as the relay last read them. A lease that has changed since is not acquired.
	Take []schema.RelayLease
	// Drop lists the partitions to release. Gone, if set, deregisters the relay.
	Drop []uint64
	Gone bool
	// Forget lists dead relays to deregister.
	Forget []schema.RelayMember
}

// BeatRelay writes a heartbeat and returns the leases that the relay now holds.
func (s *Outbox) BeatRelay(ctx context.Context, b RelayBeat) (held []schema.RelayLease, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		held = nil
		s.prefetchBeat(tx, &b)
		if err := s.writeHeartbeat(tx, &b); err != nil {
			return err
		}
		for _, p := range b.Drop {
			l, err := s.awaitRelayLease(p, tx.Get(s.keys.RelayLease(p)))
			if err != nil {
				return err
			}
			if l.Token == b.Token {
				l.Token, l.Node = "", ""
				tx.Set(s.keys.RelayLease(p), schema.EncodeRelayLease(&l))
			}
		}
		for _, p := range b.Keep {
			l, err := s.awaitRelayLease(p, tx.Get(s.keys.RelayLease(p)))
			if err != nil {
				return err
			}
			if l.Token != b.Token {
				continue
			}
			l.Beat++
			tx.Set(s.keys.RelayLease(p), schema.EncodeRelayLease(&l))
			held = append(held, l)
		}
		for _, seen := range b.Take {
			l, err := s.awaitRelayLease(seen.Partition, tx.Get(s.keys.RelayLease(seen.Partition)))
			if err != nil {
				return err
			}
			switch {
			case l.Token == b.Token: // an earlier attempt committed
			case l != seen:
				continue
			default:
				l.Token, l.Node, l.Epoch, l.Beat = b.Token, b.Node, l.Epoch+1, 0
				tx.Set(s.keys.RelayLease(seen.Partition), schema.EncodeRelayLease(&l))
			}
			held = append(held, l)
		}
		return nil
	})
	return held, err
}

// prefetchBeat starts the reads of the leases and relays that b names.
func (s *Outbox) prefetchBeat(tx kv.Tx, b *RelayBeat) {
	for _, p := range slices.Concat(b.Drop, b.Keep) {
		db.Prefetch(tx, s.keys.RelayLease(p))
	}
	for _, l := range b.Take {
		db.Prefetch(tx, s.keys.RelayLease(l.Partition))
	}
	for _, m := range b.Forget {
		db.Prefetch(tx, s.keys.RelayMember(m.Token))
	}
}

// writeHeartbeat increments the relay's heartbeat counter and deregisters dead relays.
func (s *Outbox) writeHeartbeat(tx kv.Tx, b *RelayBeat) error {
	k := s.keys.RelayMember(b.Token)
	if b.Gone {
		tx.Clear(k)
	} else {
		raw, ok, err := tx.Get(k).Wait()
		if err != nil {
			return err
		}
		member := schema.RelayMember{Node: b.Node}
		if ok {
			if member, err = schema.DecodeRelayMember(b.Token, raw); err != nil {
				return schema.Corrupt("relay", err)
			}
		}
		member.Beat++
		tx.Set(k, schema.EncodeRelayMember(&member))
	}
	for _, m := range b.Forget {
		k := s.keys.RelayMember(m.Token)
		raw, ok, err := tx.Get(k).Wait()
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if stored, err := schema.DecodeRelayMember(m.Token, raw); err != nil || stored.Beat == m.Beat {
			tx.Clear(k)
		}
	}
	return nil
}

// Fence is the fencing token of a relay's lease on a partition.
type Fence struct {
	Partition uint64
	Token     string
	Epoch     uint64
}

// checkLease returns ErrLeaseLost unless f holds the lease. A concurrent takeover makes the transaction conflict.
func (s *Outbox) checkLease(tx kv.Reader, f Fence) error {
	l, err := s.awaitRelayLease(f.Partition, tx.Get(s.keys.RelayLease(f.Partition)))
	if err != nil {
		return err
	}
	if l.Token != f.Token || l.Epoch != f.Epoch {
		return ErrLeaseLost
	}
	return nil
}
