package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Event delivery tables; the outbox itself is in keys.go:
//
//	Y, 0                                        sink change counter, for watches
//	Y, 1, tenant, sink                          sink
//	P, partition, tenant, sink                  a sink's cursor in a partition
//	T, 0, partition                             lease of a relay on a partition
//	T, 1, token                                 relay heartbeat
//	T, 2, partition                             last trimmed pointer
//	T, 3, tenant, funder, key, bucket           last trimmed block of a bucket
//	T, 4, incarnation, stamp                    bundle of outbox pointers (format 5)
//	Z, tenant, sink, 0, partition, key                             parked key
//	Z, tenant, sink, 1, partition, key, incarnation, stamp, index  event of a parked key
//	Z, tenant, sink, 2, partition, key                             parked key marked for retry
//	Z, tenant, sink, 3, partition, incarnation, stamp, index       skipped event
const (
	TableSink   = "Y"
	TableCursor = "P"
	tableRelay  = "T"
	tableParked = "Z"
)

// Sub-tables of TableSink, tableRelay and tableParked.
const (
	sinkChanges  = 0
	SinkRows     = 1
	relayLeases  = 0
	relayMembers = 1
	trimmedTo    = 2
	trimmedBlock = 3
	relayBundles = 4
	ParkedKeys   = 0
	parkedEvents = 1
	parkedRetry  = 2
	parkedSkips  = 3
)

const stampCode = 0x33 // the tuple layer's type code of a versionstamp

func (k Key) stamp(s [event.StampSize]byte) Key { return append(append(k, stampCode), s[:]...) }

func (r *KeyReader) stamp() (s [event.StampSize]byte) {
	if r.Err != nil || len(r.B) < 1+event.StampSize || r.B[0] != stampCode {
		r.Err = ErrKey
		return s
	}
	copy(s[:], r.B[1:])
	r.B = r.B[1+event.StampSize:]
	return s
}

// expect reads a number and marks the key as malformed unless the number is n.
func (r *KeyReader) expect(n uint64) { r.require(r.Uint() == n) }

// PointersOf returns the key prefix of a partition's outbox pointers in one incarnation.
func (s *Keys) PointersOf(incarnation, partition uint64) Key {
	return s.Table(TableOutbox).Uint(incarnation).Uint(partition)
}

// PointersFrom returns the range of outbox pointers from p to the end of its partition and incarnation.
func (s *Keys) PointersFrom(p event.Position) kv.Range {
	prefix := s.PointersOf(p.Incarnation, p.Partition)
	return kv.Range{Begin: append(append(Key(nil), prefix...), Key(nil).stamp(p.Stamp)...), End: prefix.All().End}
}

// ReadPointer parses an outbox pointer's key and returns the position of the pointer's first event.
func (s *Keys) ReadPointer(k []byte) (event.Position, error) {
	r := s.Read(k, TableOutbox)
	p := event.Position{Incarnation: r.Uint(), Partition: r.Uint(), Stamp: r.stamp()}
	return p, r.End()
}

// Bundles returns the key prefix of the rows that hold the outbox pointers of several partitions.
func (s *Keys) Bundles() Key { return s.Table(tableRelay).Uint(relayBundles) }

// Bundle returns the key of a bundle whose last pointer is at p, in any partition. The key ends with the stamp.
func (s *Keys) Bundle(p event.Position) Key { return s.Bundles().Uint(p.Incarnation).stamp(p.Stamp) }

// ReadBundle parses a key built by Bundle.
func (s *Keys) ReadBundle(k []byte) (event.Position, error) {
	r := s.Read(k, tableRelay)
	r.expect(relayBundles)
	p := event.Position{Incarnation: r.Uint(), Stamp: r.stamp()}
	return p, r.End()
}

// SinkChanges returns the key of the counter that increases whenever a sink changes.
func (s *Keys) SinkChanges() Key { return s.Table(TableSink).Uint(sinkChanges) }

// SinksOf returns the key prefix of a tenant's sinks.
func (s *Keys) SinksOf(tenant string) Key { return s.Table(TableSink).Uint(SinkRows).Str(tenant) }

// Sink returns the key of a sink.
func (s *Keys) Sink(id SinkID) Key { return s.SinksOf(id.Tenant).Str(id.Name) }

// ReadSink parses a key built by Sink.
func (s *Keys) ReadSink(k []byte) (SinkID, error) {
	r := s.Read(k, TableSink)
	r.expect(SinkRows)
	id := SinkID{Tenant: r.Str(), Name: r.Str()}
	return id, r.End()
}

// CursorsOf returns the key prefix of a partition's cursors.
func (s *Keys) CursorsOf(partition uint64) Key { return s.Table(TableCursor).Uint(partition) }

// Cursor returns the key of a sink's cursor in a partition.
func (s *Keys) Cursor(id SinkID, partition uint64) Key {
	return s.CursorsOf(partition).Str(id.Tenant).Str(id.Name)
}

// ReadCursor parses a key built by Cursor.
func (s *Keys) ReadCursor(k []byte) (id SinkID, partition uint64, err error) {
	r := s.Read(k, TableCursor)
	partition = r.Uint()
	id = SinkID{Tenant: r.Str(), Name: r.Str()}
	return id, partition, r.End()
}

// RelayLease returns the key of a partition's lease.
func (s *Keys) RelayLease(partition uint64) Key {
	return s.Table(tableRelay).Uint(relayLeases).Uint(partition)
}

// RelayMembersAll returns the key prefix of all relay heartbeats.
func (s *Keys) RelayMembersAll() Key { return s.Table(tableRelay).Uint(relayMembers) }

// RelayMember returns the key of a relay's heartbeat.
func (s *Keys) RelayMember(token string) Key { return s.RelayMembersAll().Str(token) }

// ReadRelayMember parses a key built by RelayMember.
func (s *Keys) ReadRelayMember(k []byte) (token string, err error) {
	r := s.Read(k, tableRelay)
	r.expect(relayMembers)
	token = r.Str()
	return token, r.End()
}

// Trimmed returns the key of the row that records how far a partition's outbox was trimmed.
func (s *Keys) Trimmed(partition uint64) Key {
	return s.Table(tableRelay).Uint(trimmedTo).Uint(partition)
}

// TrimmedBlocksAll returns the prefix of all TrimmedBlock keys.
func (s *Keys) TrimmedBlocksAll() Key { return s.Table(tableRelay).Uint(trimmedBlock) }

// TrimmedBlock returns the key that records, for one bucket, the last block whose outbox pointer was trimmed.
func (s *Keys) TrimmedBlock(b ledger.BucketID) Key { return s.TrimmedBlocksAll().Bucket(b) }

// ReadTrimmedBlock parses a key built by TrimmedBlock.
func (s *Keys) ReadTrimmedBlock(k []byte) (ledger.BucketID, error) {
	r := s.Read(k, tableRelay)
	r.expect(trimmedBlock)
	b := r.Bucket()
	return b, r.End()
}

// ParkedOf returns the key prefix of a sink's parked and skipped events.
func (s *Keys) ParkedOf(id SinkID) Key { return s.Table(tableParked).Str(id.Tenant).Str(id.Name) }

// AllParked returns the range of all that any sink has parked.
func (s *Keys) AllParked() kv.Range { return s.Table(tableParked).All() }

// ReadParkedSink returns the sink of a key that begins with [Keys.ParkedOf].
func (s *Keys) ReadParkedSink(k []byte) SinkID {
	r := s.Read(k, tableParked)
	return SinkID{Tenant: r.Str(), Name: r.Str()}
}

// ParkedKeysOf returns the key prefix of a sink's parked ordering keys (see [ParkedKey]) in a partition.
func (s *Keys) ParkedKeysOf(id SinkID, partition uint64) Key {
	return s.ParkedOf(id).Uint(ParkedKeys).Uint(partition)
}

// ParkedKeyRow returns the key of a [ParkedKey] row.
func (s *Keys) ParkedKeyRow(id SinkID, partition uint64, orderingKey string) Key {
	return s.ParkedKeysOf(id, partition).Str(orderingKey)
}

// ReadParked parses a key built by ParkedKeyRow.
func (s *Keys) ReadParked(k []byte) (partition uint64, orderingKey string, err error) {
	r := s.Read(k, tableParked)
	_, _ = r.Str(), r.Str() // tenant and sink
	r.expect(ParkedKeys)
	partition, orderingKey = r.Uint(), r.Str()
	return partition, orderingKey, r.End()
}

// ParkedEventsOf returns the key prefix of a parked key's events.
func (s *Keys) ParkedEventsOf(id SinkID, partition uint64, orderingKey string) Key {
	return s.ParkedOf(id).Uint(parkedEvents).Uint(partition).Str(orderingKey)
}

// AllParkedEvents returns the range of all events that a sink has parked.
func (s *Keys) AllParkedEvents(id SinkID) kv.Range { return s.ParkedOf(id).Uint(parkedEvents).All() }

// ParkedEvent returns the key of an event of a parked key.
func (s *Keys) ParkedEvent(id SinkID, orderingKey string, at event.Position) Key {
	return s.ParkedEventsOf(id, at.Partition, orderingKey).Uint(at.Incarnation).stamp(at.Stamp).Uint(uint64(at.Index))
}

// ReadParkedEvent parses a key built by ParkedEvent.
func (s *Keys) ReadParkedEvent(k []byte) (orderingKey string, at event.Position, err error) {
	r := s.Read(k, tableParked)
	_, _ = r.Str(), r.Str() // tenant and sink
	r.expect(parkedEvents)
	at.Partition, orderingKey = r.Uint(), r.Str()
	at.Incarnation, at.Stamp = r.Uint(), r.stamp()
	at.Index = uint32(r.Uint())
	return orderingKey, at, r.End()
}

// RetriesOf returns the key prefix of the parked keys that are marked for retry.
func (s *Keys) RetriesOf(id SinkID, partition uint64) Key {
	return s.ParkedOf(id).Uint(parkedRetry).Uint(partition)
}

// Retry returns the key that marks a parked key for retry.
func (s *Keys) Retry(id SinkID, partition uint64, orderingKey string) Key {
	return s.RetriesOf(id, partition).Str(orderingKey)
}

// ReadRetry parses a key built by Retry.
func (s *Keys) ReadRetry(k []byte) (orderingKey string, err error) {
	r := s.Read(k, tableParked)
	_, _ = r.Str(), r.Str() // tenant and sink
	r.expect(parkedRetry)
	r.Uint() // partition
	orderingKey = r.Str()
	return orderingKey, r.End()
}

// SkipsOf returns the key prefix of a sink's skipped events.
func (s *Keys) SkipsOf(id SinkID) Key { return s.ParkedOf(id).Uint(parkedSkips) }

// Skip returns the key of a skipped event.
func (s *Keys) Skip(id SinkID, at event.Position) Key {
	return s.SkipsOf(id).Uint(at.Partition).Uint(at.Incarnation).stamp(at.Stamp).Uint(uint64(at.Index))
}

// ReadSkip parses a key built by Skip.
func (s *Keys) ReadSkip(k []byte) (at event.Position, err error) {
	r := s.Read(k, tableParked)
	_, _ = r.Str(), r.Str() // tenant and sink
	r.expect(parkedSkips)
	at.Partition, at.Incarnation, at.Stamp = r.Uint(), r.Uint(), r.stamp()
	at.Index = uint32(r.Uint())
	return at, r.End()
}
