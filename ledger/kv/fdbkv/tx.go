//go:build fdb

package fdbkv

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// tx is one transaction attempt. It is used by one goroutine, but its context may abort the underlying transaction
// at any time.
type tx struct {
	s     *Store
	tr    fdb.Transaction // valid once open has succeeded
	ctx   context.Context
	began time.Time
	stop  func() bool // stops ctx from aborting tr; nil until tr is valid
	err   error       // the first failed read or invalid argument, returned by Commit
	wrote bool
	ended bool
	// committed is set once Commit has succeeded.
	committed bool
	// nativeObjects counts the client library objects of this transaction that only the garbage collector frees, and
	// nativeBytes the keys and values in them.
	nativeObjects int64
	nativeBytes   int
	// recent is the earlier read version that the transaction reuses, or 0.
	recent kv.Version

	// options guards the options of tr, which abort sets and Cancel clears.
	options sync.Mutex
}

// snapshot reads without read conflicts.
type snapshot struct{ t *tx }

// open creates the client library's transaction, at the first operation. Each call into the library wakes its network thread,
// and many transactions find all that they need in memory.
func (t *tx) open() *kv.Error {
	if t.stop != nil {
		return nil
	}

	tr, err := t.s.nextDB().CreateTransaction()
	if err == nil {
		t.tr = tr
		err = t.configure()
	}
	if err != nil {
		failure, _ := errors.AsType[*kv.Error](wrap("begin", err)) // wrap returns no other type
		return failure
	}

	// The binding does not support contexts.
	t.stop = context.AfterFunc(t.ctx, t.abort)
	return nil
}

// configure sets only what differs from the library's defaults, which for most transactions is nothing.
func (t *tx) configure() error {
	var errs []error
	o := t.tr.Options()

	deadline, hasDeadline := t.ctx.Deadline()
	if endsInTime := hasDeadline && time.Until(deadline) <= t.s.opt.Timeout; !endsInTime {
		errs = append(errs, o.SetTimeout(t.s.opt.Timeout.Milliseconds()))
	}
	if t.s.opt.SizeLimit != kv.MaxTxBytes {
		errs = append(errs, o.SetSizeLimit(t.s.opt.SizeLimit))
	}
	if kv.PriorityOf(t.ctx) == kv.PriorityBatch {
		errs = append(errs, o.SetPriorityBatch())
	}
	if t.recent != 0 {
		t.tr.SetReadVersion(int64(t.recent))
	}
	return errors.Join(errs...)
}

// abort unblocks the transaction's reads and its commit. Any goroutine may call it.
func (t *tx) abort() {
	t.options.Lock()
	defer t.options.Unlock()

	// Until it has connected, the client library ignores cancellation and honors only timeouts.
	_ = t.tr.Options().SetTimeout(1) // the value is valid
	t.tr.Cancel()
}

// isSystemKey reports whether k is reserved for the system.
func isSystemKey(k []byte) bool { return len(k) > 0 && k[0] == 0xFF }

func checkKey(op string, k []byte) *kv.Error {
	switch {
	case isSystemKey(k):
		return &kv.Error{Code: kv.CodeKeyOutside, Op: op, Detail: fmt.Sprintf("key %.40q", k)}
	}
	return checkLength(op, kv.CodeKeyTooLarge, k, kv.MaxKeyBytes)
}

// checkLength checks the size of a key or value, including any stamp offset.
func checkLength(op string, code kv.Code, b []byte, limit int) *kv.Error {
	if len(b) > limit {
		return &kv.Error{Code: code, Op: op, Detail: fmt.Sprintf("%d bytes (allowed: %d)", len(b), limit)}
	}
	return nil
}

func checkRange(op string, r kv.Range) *kv.Error {
	switch {
	case bytes.Compare(r.Begin, r.End) > 0:
		return &kv.Error{Code: kv.CodeInvertedRange, Op: op, Detail: fmt.Sprintf("%.40q to %.40q", r.Begin, r.End)}
	case isSystemKey(r.Begin) || bytes.Compare(r.End, []byte{0xFF}) > 0:
		return &kv.Error{Code: kv.CodeKeyOutside, Op: op, Detail: fmt.Sprintf("range %.40q to %.40q", r.Begin, r.End)}
	}
	return nil
}

// check records the first error for Commit and reports whether the operation may proceed.
func (t *tx) check(e *kv.Error) bool {
	if e == nil && t.ended {
		e = &kv.Error{Code: kv.CodeUsedTx, Op: "use"}
	}
	if e == nil {
		e = t.open()
	}
	if e != nil && t.err == nil {
		t.err = e
	}
	return e == nil
}

// checkRead returns the error that prevents a read, or nil. The argument e is the result of validating the read's
// arguments, and is returned unless the transaction has ended.
func (t *tx) checkRead(op string, e *kv.Error) error {
	if t.ended {
		return &kv.Error{Code: kv.CodeUsedTx, Op: op}
	}
	if e == nil {
		e = t.open()
	}
	if e != nil {
		return e
	}
	return nil
}

// value is a pending point read.
type value struct {
	t   *tx
	f   fdb.FutureByteSlice
	err error
}

func (v *value) Wait() ([]byte, bool, error) {
	if v.err != nil {
		return nil, false, v.err
	}
	b, err := v.f.Get()
	if v.t.ctx.Err() != nil { // fail even if the read finished before the cancellation reached the transaction
		err = v.t.ctx.Err()
	}
	if err != nil {
		return nil, false, v.t.readError("get", err)
	}
	v.t.s.responses.record()
	v.t.nativeBytes += len(b)
	return b, b != nil, nil
}

// readError converts a read error to a *kv.Error, and records it for Commit. If the context is done, it reports that
// instead of err, because err is then only the resulting cancellation.
func (t *tx) readError(op string, err error) error {
	if t.ctx.Err() != nil {
		err = kv.ContextError(t.ctx, op)
	} else {
		err = wrap(op, err)
		t.s.count(err, false)
	}

	err = t.s.responses.explain(err, t.began)
	if t.err == nil {
		t.err = err
	}
	return err
}

func (t *tx) Get(k []byte) kv.Value {
	if err := t.checkRead("get", checkKey("get", k)); err != nil {
		return &value{err: err}
	}
	t.nativeObjects++
	return &value{t: t, f: t.tr.Get(fdb.Key(k))}
}

func (s snapshot) Get(k []byte) kv.Value {
	if err := s.t.checkRead("get", checkKey("get", k)); err != nil {
		return &value{err: err}
	}
	s.t.nativeObjects++
	return &value{t: s.t, f: s.t.tr.Snapshot().Get(fdb.Key(k))}
}

// rows is a pending range read.
type rows struct {
	t     *tx
	r     fdb.RangeResult
	limit int
	err   error
	done  bool
	out   []kv.KeyValue
}

func (r *rows) Wait() ([]kv.KeyValue, bool, error) {
	if r.err != nil || r.done {
		return r.out, r.limit > 0 && len(r.out) == r.limit, r.err
	}
	got, err := r.r.GetSliceWithError()
	if err != nil || r.t.ctx.Err() != nil {
		r.err = r.t.readError("range", err)
		return nil, false, r.err
	}
	r.done = true
	r.t.s.responses.record()
	r.out = make([]kv.KeyValue, len(got))
	for i, kvp := range got {
		r.out[i] = kv.KeyValue{Key: kvp.Key, Value: kvp.Value}
		r.t.nativeBytes += len(kvp.Key) + len(kvp.Value)
	}
	return r.out, r.limit > 0 && len(got) == r.limit, nil
}

func rangeOf(r kv.Range) fdb.KeyRange {
	return fdb.KeyRange{Begin: fdb.Key(r.Begin), End: fdb.Key(r.End)}
}

func rangeOptions(o kv.RangeOptions) fdb.RangeOptions {
	mode := fdb.StreamingModeWantAll
	if o.Limit > 0 {
		mode = fdb.StreamingModeExact
	}
	return fdb.RangeOptions{Limit: o.Limit, Reverse: o.Reverse, Mode: mode}
}

func (t *tx) Range(r kv.Range, o kv.RangeOptions) kv.Rows {
	if err := t.checkRead("range", checkRange("range", r)); err != nil {
		return &rows{err: err}
	}
	t.nativeObjects++
	return &rows{t: t, limit: o.Limit, r: t.tr.GetRange(rangeOf(r), rangeOptions(o))}
}

func (s snapshot) Range(r kv.Range, o kv.RangeOptions) kv.Rows {
	if err := s.t.checkRead("range", checkRange("range", r)); err != nil {
		return &rows{err: err}
	}
	s.t.nativeObjects++
	return &rows{t: s.t, limit: o.Limit, r: s.t.tr.Snapshot().GetRange(rangeOf(r), rangeOptions(o))}
}

func (t *tx) Snapshot() kv.Reader { return snapshot{t} }

// checkWrite validates a key and value and reports whether the write may proceed. If so, it also sets t.wrote.
func (t *tx) checkWrite(op string, k, v []byte) bool {
	e := checkKey(op, k)
	if e == nil {
		e = checkLength(op, kv.CodeValueTooLarge, v, kv.MaxValueBytes)
	}
	if !t.check(e) {
		return false
	}
	t.wrote = true
	t.nativeBytes += len(k) + len(v)
	return true
}

func (t *tx) Set(k, v []byte) {
	if t.checkWrite("set", k, v) {
		t.tr.Set(fdb.Key(k), v)
	}
}

func (t *tx) Clear(k []byte) {
	if t.checkWrite("clear", k, nil) {
		t.tr.Clear(fdb.Key(k))
	}
}

func (t *tx) ClearRange(r kv.Range) {
	if t.check(checkRange("clear range", r)) {
		t.wrote = true
		t.tr.ClearRange(rangeOf(r))
	}
}

func (t *tx) Add(k, operand []byte) {
	if t.checkWrite("add", k, operand) {
		t.tr.Add(fdb.Key(k), operand)
	}
}

// appendOffset returns a copy of b followed by the stamp offset, in the format that the client library expects. It
// returns false if the stamp does not fit in b.
func (t *tx) appendOffset(op string, b []byte, offset int) ([]byte, bool) {
	if offset < 0 || offset+10 > len(b) {
		return nil, t.check(&kv.Error{Code: kv.CodeBadStampOffset, Op: op, Detail: fmt.Sprintf("offset %d in %d bytes", offset, len(b))})
	}
	out := make([]byte, 0, len(b)+4)
	return binary.LittleEndian.AppendUint32(append(out, b...), uint32(offset)), true
}

func (t *tx) SetStampedKey(k []byte, offset int, v []byte) {
	const op = "set stamped key"
	if p, ok := t.appendOffset(op, k, offset); ok && t.check(checkLength(op, kv.CodeKeyTooLarge, p, kv.MaxKeyBytes)) && t.checkWrite(op, k, v) {
		t.tr.SetVersionstampedKey(fdb.Key(p), v)
	}
}

func (t *tx) SetStampedValue(k, v []byte, offset int) {
	const op = "set stamped value"
	if p, ok := t.appendOffset(op, v, offset); ok && t.check(checkLength(op, kv.CodeValueTooLarge, p, kv.MaxValueBytes)) && t.checkWrite(op, k, v) {
		t.tr.SetVersionstampedValue(fdb.Key(k), p)
	}
}

func (t *tx) AddReadConflict(r kv.Range) {
	if t.check(checkRange("add read conflict", r)) {
		if err := t.tr.AddReadConflictRange(rangeOf(r)); err != nil {
			t.recordError("add read conflict", err)
		}
	}
}

func (t *tx) AddWriteConflict(r kv.Range) {
	if t.check(checkRange("add write conflict", r)) {
		t.wrote = true
		if err := t.tr.AddWriteConflictRange(rangeOf(r)); err != nil {
			t.recordError("add write conflict", err)
		}
	}
}

func (t *tx) recordError(op string, err error) {
	if e, ok := wrap(op, err).(*kv.Error); ok { //nolint:errorlint // wrap returns a *kv.Error directly
		t.check(e)
	}
}

func (t *tx) ReadVersion() (kv.Version, error) {
	if err := t.checkRead("read version", nil); err != nil {
		return 0, err
	}
	v, err := t.tr.GetReadVersion().Get()
	if err != nil {
		return 0, t.readError("read version", err)
	}
	t.s.responses.record()
	return kv.Version(v), nil
}
