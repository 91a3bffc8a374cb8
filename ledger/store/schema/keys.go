package schema

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// This file defines the core tables; the other keys_*.go files define the tables of each feature. Keys are encoded as
// FoundationDB tuples, so FoundationDB's tools can read them. Every key starts with the store's prefix, which is
// omitted below. h(order) is a one-byte hash of the tenant and order ID.
//
//	M, name                                             meta: format, incarnation, probe
//	B, tenant, funder, key                              budget
//	K, tenant, funder, key, bucket                      bucket balances
//	R, h(order), tenant, order, benefit                 reservation with receipts
//	o, h(order), tenant, order                          revision and pending change of an order, unless they are inline
//	h, h(order), tenant, order, 0                       payments of an order, with the revisions that they buy
//	h, h(order), tenant, order, 1, revision             revision of an order
//	L, tenant, funder, key, bucket, first seq           ledger block
//	X, slot, due, tenant, funder, key, bucket, seq, n   expiry block: holds, or the grants of a wallet
//	O, incarnation, partition, stamp                    outbox pointer
//	I, tenant, idempotency key                          receipt of a budget command
//	S, partition                                        counter that is watched for new events
//	A, h(order), tenant, order, benefit, attempt, refund  allocation or refund split, per line and funder
//	E                                                   leader and its term, which fences off former leaders
//	E, 1                                                leader's heartbeat counter
//	H, 0, node                                          node's heartbeat
//	H, 1, node                                          drain request from an operator
//	H, 2, node                                          formats that a node reads and allows
//	p, hash of a secret                                 console session
//	V, round, tenant, funder, key, bucket               verification checkpoint
//	U, tenant, funder, key, bucket, first seq           block with an earlier time than its predecessor
const (
	tableMeta        = "M"
	TableBudget      = "B"
	TableBucket      = "K"
	TableReservation = "R"
	TableBlock       = "L"
	TableExpiry      = "X"
	TableOutbox      = "O"
	TableReceipt     = "I"
	tableSignal      = "S"
	TableAllocation  = "A"
	tableLeader      = "E"
	tableMember      = "H"
	tableSession     = "p"
	TableVerified    = "V"
	TableRewind      = "U"
)

// Queue and fact tables; see keys_work.go.
const (
	TableDue   = "W"
	TableTask  = "Q"
	TableDead  = "D"
	TableInbox = "N"
	TableFact  = "F"
)

// This map turns a duplicate table name into a compile error.
var _ = map[string]struct{}{
	tableMeta: {}, TableBudget: {}, TableBucket: {}, TableReservation: {}, TableBlock: {},
	TableExpiry: {}, TableOutbox: {}, TableReceipt: {}, tableSignal: {}, TableCase: {},
	TableAllocation: {}, tableLeader: {}, tableMember: {}, tableSession: {}, TableVerified: {}, TableRewind: {}, tableAliases: {},
	TableDue: {}, TableTask: {}, TableDead: {}, TableInbox: {}, TableFact: {}, tableAPIKey: {}, TableErasure: {},
	TableCode: {}, TableCodeBatch: {}, TableGuess: {}, TableActivity: {}, TablePastUse: {}, TableLot: {}, tableCatalog: {}, tableOpening: {},
	TableSink: {}, TableCursor: {}, tableRelay: {}, tableParked: {}, TableIndex: {},
	TableLimit: {}, TableCount: {}, TableShare: {}, TableCalls: {}, TableSaga: {}, TablePayment: {}, tableCaseList: {}, tableReconcile: {}, TableApproval: {}, TableArchive: {}, TableRegion: {}, TableOrder: {}, TableHistory: {},
	tableOrderKeys: {},
}

// Layout constants. They are part of the stored format.
const (
	// ExpirySlots is the number of shards of the expiry index.
	ExpirySlots = 64
	// Partitions is the number of ordered event streams.
	Partitions = 16
)

// ErrKey means that a key does not match its table's layout.
var ErrKey = errors.New("malformed key")

// Key is a tuple-encoded key or key prefix.
type Key []byte

// DefaultPrefix is the prefix of a ledger that has none configured.
const DefaultPrefix = "coffer"

// Keys builds and parses the keys of one ledger, all of which start with Prefix.
type Keys struct{ Prefix []byte }

// Table returns the key prefix of a table.
func (s *Keys) Table(table string) Key {
	k := make(Key, 0, len(s.Prefix)+96)
	return append(k, s.Prefix...).Str(table)
}

// Str appends a string.
func (k Key) Str(s string) Key {
	k = append(k, 0x02)
	for i := 0; i < len(s); i++ {
		k = append(k, s[i])
		if s[i] == 0 {
			k = append(k, 0xFF)
		}
	}
	return append(k, 0x00)
}

// Uint appends a number.
func (k Key) Uint(v uint64) Key {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], v)
	i := 0
	for i < 8 && b[i] == 0 {
		i++
	}
	return append(append(k, byte(0x14+8-i)), b[i:]...)
}

// Budget appends a budget ID.
func (k Key) Budget(b ledger.BudgetID) Key { return k.Str(b.Tenant).Str(b.Funder).Str(b.Key) }

// Bucket appends a bucket ID.
func (k Key) Bucket(b ledger.BucketID) Key { return k.Budget(b.Budget).Uint(uint64(b.Index)) }

// All returns the range of keys that extend k with further elements.
func (k Key) All() kv.Range {
	n := len(k) + 1
	bounds := slices.Concat(k, Key{0x00}, k, Key{0xFF})
	return kv.Range{Begin: bounds[:n:n], End: bounds[n:]}
}

// Meta returns the key of a metadata row.
func (s *Keys) Meta(name string) Key { return s.Table(tableMeta).Str(name) }

// Budget returns the key of a budget's definition.
func (s *Keys) Budget(b ledger.BudgetID) Key { return s.Table(TableBudget).Budget(b) }

// Bucket returns the key of a bucket's balances.
func (s *Keys) Bucket(b ledger.BucketID) Key { return s.Table(TableBucket).Bucket(b) }

// BucketsOf returns the range of a budget's buckets.
func (s *Keys) BucketsOf(b ledger.BudgetID) kv.Range { return s.Table(TableBucket).Budget(b).All() }

// OrderPrefix returns the key prefix of an order's reservations.
func (s *Keys) OrderPrefix(tenant, order string) Key {
	return s.Table(TableReservation).Uint(uint64(byte(ledger.Hash64(0, tenant, order)))).Str(tenant).Str(order)
}

// Reservation returns the key of a reservation.
func (s *Keys) Reservation(k ledger.OrderKey) Key {
	return s.OrderPrefix(k.Tenant, k.Order).Str(k.Benefit)
}

// Block returns the key of the ledger block whose first entry has the given sequence number.
func (s *Keys) Block(b ledger.BucketID, first uint64) Key {
	return s.Table(TableBlock).Bucket(b).Uint(first)
}

// BlocksUpTo returns the range of a bucket's blocks that start at or before seq.
func (s *Keys) BlocksUpTo(b ledger.BucketID, seq uint64) kv.Range {
	return kv.Range{Begin: s.Table(TableBlock).Bucket(b).All().Begin, End: kv.After(s.Block(b, seq))}
}

// BlocksAfter returns the range of a bucket's blocks that start after seq.
func (s *Keys) BlocksAfter(b ledger.BucketID, seq uint64) kv.Range {
	return kv.Range{Begin: kv.After(s.Block(b, seq)), End: s.Table(TableBlock).Bucket(b).All().End}
}

// Relative returns k without the store prefix.
func (s *Keys) Relative(k []byte) []byte { return k[len(s.Prefix):] }

// Absolute is the inverse of Relative.
func (s *Keys) Absolute(k []byte) []byte { return append(slices.Clone(s.Prefix), k...) }

// Receipt returns the key of a budget command's receipt.
func (s *Keys) Receipt(tenant, id string) Key { return s.Table(TableReceipt).Str(tenant).Str(id) }

// Leader returns the key of the leader's row.
func (s *Keys) Leader() Key { return s.Table(tableLeader) }

// LeaderBeat returns the key of the leader's heartbeats.
func (s *Keys) LeaderBeat() Key { return s.Table(tableLeader).Uint(1) }

// Sub-tables of the node table.
const (
	MemberRows   = 0
	MemberDrain  = 1
	MemberFormat = 2
	MemberHealth = 3
	// MemberBeats counts all heartbeats of a node's ID. The row stays, because a node that returns compares it.
	MemberBeats = 4
)

// MembersOf returns the key prefix of a sub-table of the node table.
func (s *Keys) MembersOf(sub uint64) Key { return s.Table(tableMember).Uint(sub) }

// Member returns the key of a node's row in a sub-table.
func (s *Keys) Member(sub uint64, node string) Key { return s.MembersOf(sub).Str(node) }

// ReadMember parses a key built by Member.
func (s *Keys) ReadMember(k []byte) (node string, err error) {
	r := s.Read(k, tableMember)
	r.Uint() // sub-table
	node = r.Str()
	return node, r.End()
}

// Session returns the key of a console session, given the hash of its secret.
func (s *Keys) Session(hash [32]byte) Key { return s.Table(tableSession).Str(string(hash[:])) }

// SessionsFrom returns the range of sessions starting at hash.
func (s *Keys) SessionsFrom(hash [32]byte) kv.Range {
	return kv.Range{Begin: s.Session(hash), End: s.Table(tableSession).All().End}
}

// SignalToAll returns the key of a counter that changes with new events, for watches. The keys before it are the signals
// that earlier releases write for single partitions.
func (s *Keys) SignalToAll() Key { return s.Table(tableSignal).Uint(Partitions) }

// Outbox returns an outbox pointer's key with a versionstamp placeholder, and the placeholder's offset. userVersion is
// the part of the versionstamp that orders the pointers of one transaction.
func (s *Keys) Outbox(incarnation, partition uint64, userVersion uint16) (k Key, offset int) {
	k = append(s.Table(TableOutbox).Uint(incarnation).Uint(partition), 0x33)
	offset = len(k)
	k = append(k, make([]byte, 10)...)
	return binary.BigEndian.AppendUint16(k, userVersion), offset
}

// Expiry returns the key of an expiry row. The due time is in Unix seconds. The sequence number seq makes the key
// unique. rebuild is 0, except in rows written by a rebuild of the index.
func (s *Keys) Expiry(due int64, b ledger.BucketID, seq, rebuild uint64) Key {
	return s.Table(TableExpiry).Uint(SlotOf(b)).Uint(uint64(due)).Bucket(b).Uint(seq).Uint(rebuild)
}

// ExpiryDue returns the range of the rows of a slot that are due by now.
func (s *Keys) ExpiryDue(slot uint64, now time.Time) kv.Range {
	p := s.Table(TableExpiry).Uint(slot)
	end := append(append(Key(nil), p...), Key(nil).Uint(uint64(max(0, now.Unix())))...)
	return kv.Range{Begin: p.All().Begin, End: end.All().End}
}

// DueAt returns the Unix second under which an expiry is indexed. It rounds up to a granularity that grows with the
// TTL, so a batch needs few expiry rows. Rounding delays the expiry by at most one second or 1% of the TTL, whichever
// is longer.
func DueAt(now, expires time.Time) int64 {
	granularity := dueGranularities[0]
	for _, g := range dueGranularities {
		if expires.Sub(now) >= 100*time.Duration(g)*time.Second {
			granularity = g
		}
	}
	return roundUp(DueSecond(expires), granularity)
}

// dueGranularities lists the granularities of DueAt, in seconds.
var dueGranularities = [...]int64{1, 5, 60}

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// DueSeconds returns every second that DueAt may return for an expiry, earliest first.
func DueSeconds(expires time.Time) (seconds []int64) {
	for _, g := range dueGranularities {
		seconds = append(seconds, roundUp(DueSecond(expires), g))
	}
	return slices.Compact(seconds)
}

// DueSecond returns the first whole Unix second at or after t.
func DueSecond(t time.Time) int64 { return (t.UnixMilli() + 999) / 1000 }

// SlotOf returns the expiry index slot of a bucket's holds.
func SlotOf(b ledger.BucketID) uint64 { return bucketHash(b) % ExpirySlots }

// PartitionOf returns the outbox partition of a bucket's events.
func PartitionOf(b ledger.BucketID) uint64 { return bucketHash(b) >> 32 % Partitions }

func bucketHash(b ledger.BucketID) uint64 {
	return ledger.Hash64(0, b.Budget.Tenant, b.Budget.Funder, b.Budget.Key, string([]byte{byte(b.Index >> 8), byte(b.Index)}))
}

// Allocations returns the key prefix of a benefit's allocations.
func (s *Keys) Allocations(k ledger.OrderKey) Key {
	return s.Table(TableAllocation).Uint(uint64(byte(ledger.Hash64(0, k.Tenant, k.Order)))).Str(k.Tenant).Str(k.Order).Str(k.Benefit)
}

// Allocation returns the key of an attempt's allocation or, if refund is not empty, of that refund's split.
func (s *Keys) Allocation(k ledger.OrderKey, attempt uint32, refund string) Key {
	return s.Allocations(k).Uint(uint64(attempt)).Str(refund)
}

// IsAllocation reports whether b is a key in the allocation table.
func (s *Keys) IsAllocation(b []byte) bool { return s.Read(b, TableAllocation).Err == nil }

// AllocationOf parses a key built by Allocation.
func (s *Keys) AllocationOf(b []byte) (k ledger.OrderKey, attempt uint32, refund string, err error) {
	r := s.Read(b, TableAllocation)
	r.Uint() // order hash
	k = ledger.OrderKey{Tenant: r.Str(), Order: r.Str(), Benefit: r.Str()}
	attempt, refund = uint32(r.Uint()), r.Str()
	return k, attempt, refund, r.End()
}

// Rewind returns the key that marks a block whose timestamp is earlier than its predecessor's.
func (s *Keys) Rewind(b ledger.BucketID, first uint64) Key {
	return s.Table(TableRewind).Bucket(b).Uint(first)
}

// VerifiedKey returns the key of a bucket's verification checkpoint.
func (s *Keys) VerifiedKey(r Round, b ledger.BucketID) Key {
	return s.Table(TableVerified).Uint(uint64(r)).Bucket(b)
}

// DueOf parses the key of an expiry row.
func (s *Keys) DueOf(k []byte, interned Names) (due int64, b ledger.BucketID, err error) {
	r := s.Read(k, TableExpiry)
	r.interned = interned
	r.Uint() // slot
	due = int64(r.Uint())
	b = r.Bucket()
	r.Uint() // seq
	r.Uint() // rebuild number
	return due, b, r.End()
}

// DueKey identifies an attempt listed in an expiry row.
type DueKey struct {
	ledger.OrderKey
	Attempt uint32
}

// Grants reports whether k stands for a wallet's grants and plans rather than a hold.
func (k *DueKey) Grants() bool { return k.Order == "" }

// DueBlock is a row of the expiry index: the holds of one bucket that expire by a given second and, from format 5 on,
// the other holds of their carts. It is only a hint, since the holds may have been committed, released or
// extended.
type DueBlock struct {
	Due    time.Time
	Bucket ledger.BucketID
	Keys   []DueKey // the attempts that the row lists

	Key []byte // the row's own key in the store
}

// DueCursor is a position in a slot of the expiry index.
type DueCursor struct {
	Slot uint64
	// After is the last row that was read, or zero for the beginning of the slot.
	After DueBlock
}

// DecodeDue decodes a row of the expiry index.
func (s *Keys) DecodeDue(k, v []byte) (DueBlock, error) {
	b := DueBlock{Key: append([]byte(nil), k...)}
	due, bucket, err := s.DueOf(k, nil)
	if err != nil {
		return b, err
	}
	b.Due, b.Bucket = time.Unix(due, 0).UTC(), bucket
	items, err := DecodeExpiry(v)
	if err != nil {
		return b, err
	}
	for _, it := range items {
		b.Keys = append(b.Keys, DueKey{
			Attempt:  it.Attempt,
			OrderKey: ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: it.Order, Benefit: it.Benefit},
		})
	}
	return b, nil
}
