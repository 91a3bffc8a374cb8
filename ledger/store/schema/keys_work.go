package schema

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Lanes of the due index (table W). The queue and fact tables are:
//
//	W, lane, tenant, queue, due, id, …           due index of work
//	W, 0, tenant, queue                          signal: counts tasks that became ready
//	Q, tenant, 0, queue, job                     job
//	Q, tenant, 1, queue, count                   counters of a queue
//	Q, tenant, 2                                 number of the tenant's open tasks
//	D, tenant, queue, died, job                  dead letters
//	N, tenant, consumer, event                   inbox: maps a fact to its order
//	F, tenant, 0, h(order), order, source, event fact
//	F, tenant, 1, state, received, order, source, event   facts by state
//	F, "", gauge                                 store-wide counters
//
// Each lane is scanned independently. The tenant precedes the due time, which
// spreads the load and keeps one tenant's backlog from delaying another's work.
const (
	LaneSignal   = iota
	LaneReady    // ready tasks, by due time
	LaneLeased   // leased tasks, by lease expiry
	LaneKept     // finished tasks, by end of retention
	LaneFact     // pending facts, by next retry
	LanePayment  // open payments, by next check
	LaneSaga     // sagas, by next wake-up
	LaneNote     // notes queued for a budget's ledger
	LaneAsked    // approval requests, by expiry
	LaneTransfer // pending transfers to other regions, by next retry
)

// Sub-tables of Q and F.
const (
	JobRows     = 0
	jobCounts   = 1
	jobOpen     = 2
	factRows    = 0
	FactByState = 1
)

func ms(t time.Time) uint64 { return uint64(max(0, t.UnixMilli())) }

// LaneOf returns the key prefix of a lane, a section of the due index.
func (s *Keys) LaneOf(lane uint64) Key { return s.Table(TableDue).Uint(lane) }

// LanePlace returns the key prefix of one queue in a lane.
func (s *Keys) LanePlace(lane uint64, p work.Place) Key {
	return s.LaneOf(lane).Str(p.Tenant).Str(p.Queue)
}

// WorkSignal returns the key of the counter that workers watch for a queue's new tasks.
func (s *Keys) WorkSignal(p work.Place) Key { return s.LanePlace(LaneSignal, p) }

// Due returns the key of a task in the due index.
func (s *Keys) Due(lane uint64, due time.Time, k work.Key) Key {
	return s.LanePlace(lane, k.Place()).Uint(ms(due)).Str(k.ID)
}

// DueBy returns the range of a queue's rows in a lane that are due by now.
func (s *Keys) DueBy(lane uint64, p work.Place, now time.Time) kv.Range {
	k := s.LanePlace(lane, p)
	end := append(append(Key(nil), k...), Key(nil).Uint(ms(now))...)
	return kv.Range{Begin: k.All().Begin, End: end.All().End}
}

// ReadDue parses a due index key up to the due time and returns a reader for the rest.
func (s *Keys) ReadDue(lane uint64, k []byte) (work.Place, time.Time, KeyReader) {
	r := s.Read(k, TableDue)
	if r.Uint() != lane && r.Err == nil {
		r.Err = ErrKey
	}
	p := work.Place{Tenant: r.Str(), Queue: r.Str()}
	return p, time.UnixMilli(int64(r.Uint())).UTC(), r
}

// JobsOf returns the key prefix of a queue's tasks.
func (s *Keys) JobsOf(p work.Place) Key {
	return s.Table(TableJob).Str(p.Tenant).Uint(JobRows).Str(p.Queue)
}

// Job returns the key of a task.
func (s *Keys) Job(k work.Key) Key { return s.JobsOf(k.Place()).Str(k.ID) }

// ReadJob parses a key built by Job.
func (s *Keys) ReadJob(k []byte) (work.Key, error) {
	r := s.Read(k, TableJob)
	out := work.Key{Tenant: r.Str()}
	if r.Uint() != JobRows && r.Err == nil {
		r.Err = ErrKey
	}
	out.Queue, out.ID = r.Str(), r.Str()
	return out, r.End()
}

// JobCountsOf returns the key prefix of a tenant's task counters.
func (s *Keys) JobCountsOf(tenant string) Key {
	return s.Table(TableJob).Str(tenant).Uint(jobCounts)
}

// JobCount returns the key that counts a queue's tasks in a state.
func (s *Keys) JobCount(p work.Place, st work.State) Key {
	return s.JobCountsOf(p.Tenant).Str(p.Queue).Uint(uint64(st))
}

// InJobTable returns the tenant and sub-table of a key in the task table.
func (s *Keys) InJobTable(k []byte) (tenant string, sub uint64, err error) {
	r := s.Read(k, TableJob)
	tenant, sub = r.Str(), r.Uint()
	return tenant, sub, r.Err
}

// ReadJobCount parses a key built by JobCount.
func (s *Keys) ReadJobCount(k []byte) (work.Place, work.State, error) {
	r := s.Read(k, TableJob)
	p := work.Place{Tenant: r.Str()}
	r.Uint()
	p.Queue = r.Str()
	st := work.State(r.Uint())
	return p, st, r.End()
}

// OpenJobs returns the key that counts a tenant's open tasks.
func (s *Keys) OpenJobs(tenant string) Key { return s.Table(TableJob).Str(tenant).Uint(jobOpen) }

// DeadOf returns the key prefix of a queue's dead letters.
func (s *Keys) DeadOf(p work.Place) Key { return s.Table(TableDead).Str(p.Tenant).Str(p.Queue) }

// Dead returns the key of a dead letter.
func (s *Keys) Dead(died time.Time, k work.Key) Key {
	return s.DeadOf(k.Place()).Uint(ms(died)).Str(k.ID)
}

// ReadDead parses a key built by Dead.
func (s *Keys) ReadDead(k []byte) (work.Key, error) {
	r := s.Read(k, TableDead)
	out := work.Key{Tenant: r.Str(), Queue: r.Str()}
	r.Uint()
	out.ID = r.Str()
	return out, r.End()
}

// factConsumerPrefix precedes a fact's source in inbox keys, which leaves room for other kinds of consumers.
const factConsumerPrefix = "fact:"

// Inbox returns the key that deduplicates a fact.
func (s *Keys) Inbox(id fact.ID) Key {
	return s.Table(TableInbox).Str(id.Tenant).Str(factConsumerPrefix + id.Source).Str(id.Event)
}

// FactsOf returns the key prefix of an order's facts.
func (s *Keys) FactsOf(tenant, order string) Key {
	return s.Table(TableFact).Str(tenant).Uint(factRows).Uint(uint64(byte(ledger.Hash64(0, tenant, order)))).Str(order)
}

// Fact returns the key of a fact.
func (s *Keys) Fact(order string, id fact.ID) Key {
	return s.FactsOf(id.Tenant, order).Str(id.Source).Str(id.Event)
}

// ReadInbox parses an inbox key. ok is false if the key does not belong to a fact.
func (s *Keys) ReadInbox(k []byte) (id fact.ID, ok bool, err error) {
	r := s.Read(k, TableInbox)
	id.Tenant = r.Str()
	id.Source, ok = strings.CutPrefix(r.Str(), factConsumerPrefix)
	id.Event = r.Str()
	return id, ok, r.End()
}

// InFactTable returns the tenant ("" for a gauge) and sub-table of a key in the fact table.
func (s *Keys) InFactTable(k []byte) (tenant string, sub uint64, err error) {
	r := s.Read(k, TableFact)
	tenant, sub = r.Str(), r.Uint()
	return tenant, sub, r.Err
}

// FactLists returns the key prefix of a tenant's index of facts by state.
func (s *Keys) FactLists(tenant string) Key { return s.Table(TableFact).Str(tenant).Uint(FactByState) }

// AllFacts returns the range of a tenant's facts.
func (s *Keys) AllFacts(tenant string) kv.Range {
	return s.Table(TableFact).Str(tenant).Uint(factRows).All()
}

func (s *Keys) readFactKey(k []byte) (order string, id fact.ID, err error) {
	r := s.Read(k, TableFact)
	id.Tenant = r.Str()
	r.Uint()
	r.Uint() // h(order)
	order = r.Str()
	id.Source, id.Event = r.Str(), r.Str()
	return order, id, r.End()
}

// FactsIn returns the key prefix of the facts in a state.
func (s *Keys) FactsIn(tenant string, st fact.State) Key {
	return s.Table(TableFact).Str(tenant).Uint(FactByState).Uint(uint64(st))
}

// FactState returns the key of a fact in the state index.
func (s *Keys) FactState(f *fact.Row) Key {
	return s.FactsIn(f.Tenant, f.State).Uint(ms(f.Received)).Str(f.Order).Str(f.Source).Str(f.Event)
}

// ReadFactState parses a key built by FactState.
func (s *Keys) ReadFactState(k []byte) (order string, id fact.ID, received time.Time, err error) {
	r := s.Read(k, TableFact)
	id.Tenant = r.Str()
	r.Uint()
	r.Uint()
	received = time.UnixMilli(int64(r.Uint())).UTC()
	order = r.Str()
	id.Source, id.Event = r.Str(), r.Str()
	return order, id, received, r.End()
}

// ListState returns the state in a key built by FactState.
func (s *Keys) ListState(k []byte) (st fact.State, ok bool) {
	r := s.Read(k, TableFact)
	r.Str()
	r.Uint()
	st = fact.State(r.Uint())
	return st, r.Err == nil && st.Valid()
}

// FactGauge returns the key that counts facts in a state.
func (s *Keys) FactGauge(st fact.State) Key {
	return s.Table(TableFact).Str("").Uint(uint64(st))
}

// FactPlace returns the due index owner of a tenant's pending facts.
func FactPlace(tenant string) work.Place { return work.Place{Tenant: tenant} }

// FactDue returns the key of a pending fact in the due index.
func (s *Keys) FactDue(f *fact.Row) Key {
	return s.LanePlace(LaneFact, FactPlace(f.Tenant)).Uint(ms(f.Due)).Str(f.Order).Str(f.Source).Str(f.Event)
}

// ReadFactDue parses a key built by FactDue.
func (s *Keys) ReadFactDue(k []byte) (order string, id fact.ID, due time.Time, err error) {
	p, due, r := s.ReadDue(LaneFact, k)
	order = r.Str()
	id = fact.ID{Tenant: p.Tenant, Source: r.Str(), Event: r.Str()}
	return order, id, due, r.End()
}
