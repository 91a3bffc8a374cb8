package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// Lanes of the due index (table W):
//
//	W, lane, tenant, queue, due, id, …           due index of work
//	W, 0, tenant, queue                          signal: counts tasks that became ready
//
// Each lane is scanned independently. The tenant precedes the due time, which
// spreads the load and keeps one tenant's backlog from delaying another's work. The lanes of facts, payments, sagas
// and orders may have a slot before the due time; see spread.go.
const (
	LaneSignal    = iota // a counter per queue, which workers watch for new tasks
	LaneReady            // ready tasks, by due time
	LaneLeased           // leased tasks, by lease expiry
	LaneFinished         // finished tasks, by end of retention
	LaneFact             // pending facts, by next retry
	LanePayment          // open payments, by next check
	LaneSaga             // sagas, by next wake-up
	LaneNote             // notes queued for a budget's ledger
	LaneApproval         // approval requests, by expiry
	LaneTransfer         // pending transfers to other regions, by next retry
	LaneCode             // coupon codes, by expiry or expiry reminder
	LaneCodeBatch        // batches of coupon codes, by next step
	LaneOrder            // orders with an unfinished cart change, by the time to resume the change
	// Lanes is the number of lanes.
	Lanes
)

// Sub-tables of TableTask and TableFact.
const (
	TaskRows        = 0
	taskCounts      = 1
	taskOpen        = 2
	factRows        = 0
	FactByState     = 1
	factDebts       = 2
	factCollections = 3
)

// dueIndex is the name of the due index in messages.
const dueIndex = "due-index"

// lane declares the keys of lane number n. The elements are the tenant, the queue ("" for rows that are not tasks), the
// due time, and any further fields that identify the row.
func lane[R any](n int, elements ...any) Layout[R] {
	return layout[R](TableDue, append([]any{n}, elements...)...)
}

// Tasks is the table of tasks.
var Tasks = &Table[queue.Task]{
	Name: "job", Layout: layout[queue.Task](TableTask, taskTenant, TaskRows, taskQueue, taskID),
	Identify: func(j *queue.Task) (string, string) { return j.Key.Tenant, j.Key.String() },
	Encode:   EncodeTask,
	decode: func(_ *Keys, j *queue.Task, row kv.KeyValue) (*queue.Task, error) {
		return pointerTo(DecodeTask(j.Key, row.Value))
	},
}

// Indexes and counters of tasks.
var (
	_         = Tasks.index(taskLane(LaneReady))
	_         = Tasks.index(taskLane(LaneLeased))
	_         = Tasks.index(taskLane(LaneFinished))
	DeadTasks = Tasks.index(Index[queue.Task]{
		Name: "dead-letter index", Layout: layout[queue.Task](TableDead, taskTenant, taskQueue, taskEnded, taskID),
		When: func(j *queue.Task) bool { return j.State == queue.Dead },
	})
	tasksByState = Tasks.counter(Index[queue.Task]{Layout: layout[queue.Task](TableTask, taskTenant, taskCounts, taskQueue, taskState)})
	openTasks    = Tasks.counter(Index[queue.Task]{
		Layout: layout[queue.Task](TableTask, taskTenant, taskOpen), When: func(j *queue.Task) bool { return j.State.Open() },
	})
)

func taskLane(n int) Index[queue.Task] {
	return Index[queue.Task]{
		Name: dueIndex, Layout: lane[queue.Task](n, taskTenant, taskQueue, taskDue, taskID),
		When: func(j *queue.Task) bool { l, ok := LaneFor(j.State); return ok && l == uint64(n) },
	}
}

func taskTenant(j *queue.Task) *string   { return &j.Key.Tenant }
func taskQueue(j *queue.Task) *string    { return &j.Key.Queue }
func taskID(j *queue.Task) *string       { return &j.Key.ID }
func taskDue(j *queue.Task) *time.Time   { return &j.Due }
func taskEnded(j *queue.Task) *time.Time { return &j.Ended }
func taskState(j *queue.Task) uint64     { return uint64(j.State) }

// LaneFor returns the due index lane for tasks in state st. It returns false for dead letters: they have no due time
// and wait for an operator.
func LaneFor(st queue.State) (uint64, bool) {
	switch st {
	case queue.Ready:
		return LaneReady, true
	case queue.Leased:
		return LaneLeased, true
	case queue.Done, queue.Discarded:
		return LaneFinished, true
	case queue.Dead:
	}
	return 0, false
}

func keyMillis(t time.Time) uint64 { return uint64(max(0, t.UnixMilli())) }

// LaneOf returns the key prefix of a lane, a section of the due index.
func (s *Keys) LaneOf(lane uint64) Key { return s.Table(TableDue).Uint(lane) }

// LanePlace returns the key prefix of one queue in a lane.
func (s *Keys) LanePlace(lane uint64, p queue.Place) Key {
	return s.LaneOf(lane).Str(p.Tenant).Str(p.Queue)
}

// WorkSignal returns the key of the counter that workers watch for a queue's new tasks.
func (s *Keys) WorkSignal(p queue.Place) Key { return s.LanePlace(LaneSignal, p) }

// DueBy returns the range of a queue's rows in a lane that are due by now. For a spread lane, use DueEntries.
func (s *Keys) DueBy(lane uint64, p queue.Place, now time.Time) kv.Range {
	k := s.LanePlace(lane, p)
	end := append(append(Key(nil), k...), Key(nil).Uint(keyMillis(now))...)
	return kv.Range{Begin: k.All().Begin, End: end.All().End}
}

// DueEntries reads up to n of a tenant's entries in a spread lane that are due by now, most overdue first.
func (s *Keys) DueEntries(r kv.Reader, lane uint64, tenant string, now time.Time, n int) ([]kv.KeyValue, error) {
	p := queue.Place{Tenant: tenant}
	return ReadSpread(r, s.LanePlace(lane, p), s.DueBy(lane, p, now), kv.RangeOptions{Limit: n})
}

// ReadDue parses a due index key up to the due time and returns a reader for the rest.
func (s *Keys) ReadDue(lane uint64, k []byte) (queue.Place, time.Time, KeyReader) {
	r := s.Read(k, TableDue)
	r.expect(lane)
	p := queue.Place{Tenant: r.Str(), Queue: r.Str()}
	r.B = skipSlot(r.B)
	return p, time.UnixMilli(int64(r.Uint())).UTC(), r
}

// TasksOf returns the key prefix of a queue's tasks.
func (s *Keys) TasksOf(p queue.Place) Key { return Tasks.Prefix(s, p.Tenant, p.Queue) }

// Task returns the key of a task.
func (s *Keys) Task(k queue.Key) Key { return s.TasksOf(k.Place()).Str(k.ID) }

// TaskCountsOf returns the key prefix of a tenant's task counters.
func (s *Keys) TaskCountsOf(tenant string) Key { return tasksByState.Prefix(s, tenant) }

// TaskCount returns the key that counts a queue's tasks in a state.
func (s *Keys) TaskCount(p queue.Place, st queue.State) Key {
	return tasksByState.Prefix(s, p.Tenant, p.Queue, uint64(st))
}

// ReadTaskCount parses a key built by TaskCount.
func (s *Keys) ReadTaskCount(k []byte) (queue.Place, queue.State, error) {
	r := s.Read(k, TableTask)
	p := queue.Place{Tenant: r.Str()}
	r.Uint() // sub-table
	p.Queue = r.Str()
	st := queue.State(r.Uint())
	return p, st, r.End()
}

// OpenTasks returns the key that counts a tenant's open tasks.
func (s *Keys) OpenTasks(tenant string) Key { return openTasks.Prefix(s, tenant) }

// DeadOf returns the key prefix of a queue's dead letters.
func (s *Keys) DeadOf(p queue.Place) Key { return DeadTasks.Prefix(s, p.Tenant, p.Queue) }

// ReadDead parses a key of DeadTasks.
func (s *Keys) ReadDead(k []byte) (queue.Key, error) {
	j, err := DeadTasks.Parse(s, k)
	return j.Key, err
}
