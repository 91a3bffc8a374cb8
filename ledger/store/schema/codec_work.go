package schema

import (
	"encoding/binary"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

func (e *enc) duration(d time.Duration) { e.svarint(d.Milliseconds()) }
func (d *dec) duration() time.Duration  { return time.Duration(d.svarint()) * time.Millisecond }

// taskWithCharge is the encoding version for a task that a wallet paid for.
const taskWithCharge = 2

// EncodeTask encodes a queue task.
func EncodeTask(j *queue.Task) []byte {
	e := enc(make([]byte, 0, 192+len(j.Payload)))
	version := uint64(CodecVersion)
	if j.Charge.ID != "" {
		version = taskWithCharge
	}
	e.uvarint(version)
	e.uvarint(uint64(j.State))
	e.uvarint(uint64(j.Attempt))
	e.time(j.Due)
	e.time(j.Created)
	e.time(j.Ended)
	e.uvarint(uint64(j.Policy.MaxAttempts))
	e.duration(j.Policy.Base)
	e.duration(j.Policy.Max)
	e.duration(j.Policy.Keep)
	e.duration(j.Delay)
	e.str(j.Correlation)
	e.str(j.Token)
	e.str(j.Worker)
	e.str(j.LastToken)
	e.uvarint(uint64(j.LastEnd))
	e.str(j.LastError)
	e.str(j.Reason)
	e.uvarint(uint64(j.Leases))
	e.uvarint(uint64(j.Deaths))
	e.uvarint(uint64(j.Replays))
	e.raw(j.Payload)
	if version == taskWithCharge {
		e.str(j.Charge.ID)
		e.uvarint(uint64(j.Charge.Attempt))
	}
	return e
}

// DecodeTask decodes a queue task.
func DecodeTask(k queue.Key, v []byte) (queue.Task, error) {
	d, version := newVersionedDec(v, taskWithCharge)
	j := queue.Task{Request: queue.Request{Key: k}}
	j.State = queue.State(d.bounded(255))
	if !j.State.Valid() {
		d.fail(ErrValue)
	}
	j.Attempt = uint32(d.bounded(1<<32 - 1))
	j.Due, j.Created, j.Ended = d.time(), d.time(), d.time()
	j.Policy.MaxAttempts = uint32(d.bounded(1<<32 - 1))
	j.Policy.Base, j.Policy.Max, j.Policy.Keep, j.Delay = d.duration(), d.duration(), d.duration(), d.duration()
	j.Correlation, j.Token, j.Worker, j.LastToken = d.str(), d.str(), d.str(), d.str()
	j.LastEnd = queue.End(d.bounded(255))
	if !j.LastEnd.Valid() {
		d.fail(ErrValue)
	}
	j.LastError, j.Reason = d.str(), d.str()
	j.Leases, j.Deaths, j.Replays = uint32(d.bounded(1<<32-1)), uint32(d.bounded(1<<32-1)), uint32(d.bounded(1<<32-1))
	j.Payload = d.raw()
	if version == taskWithCharge {
		j.Charge = queue.Charge{ID: d.str(), Attempt: uint32(d.bounded(ledger.MaxAttempts))}
		if j.Charge.ID == "" {
			d.fail(ErrValue) // EncodeTask uses version 1 for a task without a charge
		}
	}
	return j, d.end()
}

// Plus returns the operand of an atomic add of n, which may be negative.
func Plus(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

// DecodeCount decodes a counter. An absent counter is zero.
func DecodeCount(v []byte) int64 {
	if len(v) != 8 {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(v))
}

// One is the operand of an atomic increment.
var One = binary.LittleEndian.AppendUint64(nil, 1)
