package record

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

const (
	// interval is the time between flushes.
	interval = time.Second
	// maxPending is the maximum number of buffered rows.
	maxPending = 4096
	// maxLines is the maximum number of rows logged individually per flush.
	maxLines = 10
	// maxDetail is the maximum stored length of a rejection message, in bytes.
	maxDetail = 200
)

// Executor runs commands. It is implemented by *shard.Executor.
type Executor interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Store persists recorded calls. It is implemented by *calls.Calls.
type Store interface {
	Add(ctx context.Context, calls []schema.Calls) error
}

// Record buffers duplicate and rejected commands until Run writes them. Create one with New. It is safe for
// concurrent use.
type Record struct {
	store   Store
	now     func() time.Time
	log     zerolog.Logger
	observe func(c *ledger.Command, r *ledger.Reply)
	// refusals, carts and missed are nil unless KeepRefusals was called.
	refusals *refusalBuffer
	carts    *cartBuffer
	missed   *missedBuffer
	// flushing is a semaphore that is held while the calls are written.
	flushing chan struct{}

	mu      sync.Mutex
	pending map[schema.CallKey]*pendingRow
	limit   *admission.Limit // limits the size of pending
	dropped uint64           // commands that did not fit in pending
}

// pendingRow is a buffered row and its admission slot.
type pendingRow struct {
	schema.Calls
	share *admission.Share
}

// New returns a Record that writes to st. The function now must return the ledger's current time.
func New(st Store, now func() time.Time, log zerolog.Logger) *Record {
	return &Record{
		store: st, now: now, log: log, observe: func(*ledger.Command, *ledger.Reply) {}, pending: map[schema.CallKey]*pendingRow{},
		flushing: make(chan struct{}, 1),
		limit:    admission.New(admission.Config{Name: "recorded", Things: "calls", Slots: maxPending}),
	}
}

// Watch sets a callback for every duplicate or rejected command. It must be called before the first command.
func (r *Record) Watch(observe func(c *ledger.Command, reply *ledger.Reply)) { r.observe = observe }

// Dropped returns the number of commands dropped because the buffer was full.
func (r *Record) Dropped() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.dropped
}

func (r *Record) addDropped(n uint64) {
	if n == 0 {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropped += n
}

// Wrap returns an executor that wraps the executor next and records its replies. It never waits for the store.
func (r *Record) Wrap(next Executor) Executor { return recordingExecutor{next, r} }

// recordingExecutor is the wrapper that logs duplicate and rejected commands. It changes no command and no reply.
type recordingExecutor struct {
	next     Executor
	recorder *Record
}

// DoAll implements Executor.
func (n recordingExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := n.next.DoAll(ctx, cmds)
	for i := range replies {
		// A hold with unconfirmed terms is sent again after a check of its code, which records any refusal.
		isRejected := replies[i].Err != nil && !ledger.IsUnconfirmed(replies[i].Err)
		if isRejected || replies[i].Result.Replayed {
			n.recorder.record(&cmds[i], replies[i].Err)
			n.recorder.observe(&cmds[i], &replies[i])
		}
	}
	return replies
}

// record buffers a duplicate or rejected command if it is relevant to an order's history.
func (r *Record) record(c *ledger.Command, err error) {
	if c.Op.OnBudget() || c.Op == ledger.OpResolve || !hasValidIDs(c) {
		return
	}
	if rej, ok := errors.AsType[*ledger.Rejection](err); ok && isCartRound(c, rej) {
		return
	}

	now := r.now()
	if r.refusals != nil {
		r.refusals.record(c, err, now)
	}
	row := schema.Calls{
		CallKey: schema.CallKey{OrderKey: c.Key, Attempt: max(c.Attempt, 1), Op: c.Op, ID: c.ID},
		Count:   1, First: now, Last: now,
	}
	if err != nil {
		var rej *ledger.Rejection
		if !errors.As(err, &rej) || !worthRecording(c, rej) {
			return
		}
		row.Reason, row.Detail = rej.Code, ledger.Truncate(detailOf(c, rej), maxDetail)
	}
	if c.Correlation != "" {
		row.Correlations = []string{c.Correlation}
	}
	r.add(&row)
}

// detailOf returns the message to store for a rejection. The confidential reason why a coupon code was refused is
// stored only if the rejection code is CODE_REFUSED, so that readers can tell from the code which messages to hide.
func detailOf(c *ledger.Command, r *ledger.Rejection) string {
	if r.Code == ledger.CodeRefused && r.CodeReason != "" {
		return r.CodeReason.Describe(refusedCode(c, r))
	}
	text := r.Reason()
	for _, f := range r.Refusals { // format amounts now, because readers do not know each benefit's currency
		detail := f.Rejection.Reason()
		text = strings.Replace(text, detail, money.Reword(detail, f.Rejection.Currency), 1)
	}
	return coupon.MaskLikely(text)
}

// refusedCode returns the masked form of the coupon code that r rejects.
func refusedCode(c *ledger.Command, r *ledger.Rejection) string {
	for i := 0; len(r.Refusals) > 0 && i < len(c.Order.Benefits); i++ {
		if b := &c.Order.Benefits[i]; b.Key == r.Refusals[0].Benefit {
			return coupon.Mask(b.Code)
		}
	}
	return coupon.Mask(c.Code)
}

// hasValidIDs reports whether a command's identifiers are well formed, which may not be true of a rejected command.
func hasValidIDs(c *ledger.Command) bool {
	return ledger.CheckID("tenant", c.Key.Tenant) == nil && ledger.CheckID("order_id", c.Key.Order) == nil && (c.Op.OnOrder() || ledger.CheckID("benefit_key", c.Key.Benefit) == nil) &&
		ledger.CheckOptionalID("id", c.ID) == nil && ledger.CheckOptionalID("correlation_id", c.Correlation) == nil
}

// worthRecording reports whether a rejection concerns the order and is not already recorded in a receipt.
func worthRecording(c *ledger.Command, r *ledger.Rejection) bool {
	info := r.Code.Info()
	switch info.Class {
	case ledger.ClassInvalid, ledger.ClassNotFound, ledger.ClassConflict, ledger.ClassState, ledger.ClassUnknown:
		// The refusal of a coupon code may lack a receipt, so it is always worth recording.
		hasReceipt := info.Recorded && c.Op.Opens() && r.CodeReason == ""
		return !hasReceipt || r.Replayed
	default:
		return r.Code == ledger.TooManyGuesses
	}
}

// add buffers calls for the next flush.
func (r *Record) add(c *schema.Calls) {
	r.mu.Lock()
	defer r.mu.Unlock()
	row := r.pending[c.CallKey]
	if row == nil {
		share, rejection := r.limit.Acquire(c.Tenant, 1)
		if rejection != nil {
			r.dropped += c.Count
			return
		}
		row = &pendingRow{schema.Calls{CallKey: c.CallKey}, share}
		r.pending[c.CallKey] = row
	}
	row.Join(c)
}

// take empties the buffer and returns its rows, oldest first.
func (r *Record) take() []schema.Calls {
	r.mu.Lock()
	rows := make([]schema.Calls, 0, len(r.pending))
	for _, row := range r.pending {
		rows = append(rows, row.Calls)
		r.limit.Release(row.share, 1)
	}
	clear(r.pending)
	r.mu.Unlock()
	slices.SortFunc(rows, func(a, b schema.Calls) int { return a.First.Compare(b.First) })
	return rows
}

// Run flushes the buffer about once a second, and a final time when ctx is done.
func (r *Record) Run(ctx context.Context) error {
	for more := true; more; {
		more = pause.For(ctx, interval)
		r.Flush(context.WithoutCancel(ctx))
	}
	return nil
}

// Flush writes the buffers to the store. Rows that fail are buffered again.
func (r *Record) Flush(ctx context.Context) {
	if r.refusals != nil {
		if err := r.refusals.flush(ctx); err != nil {
			r.log.Warn().Err(err).Msg("could not record refused orders; will retry")
		}
	}
	r.flushing <- struct{}{}
	defer func() { <-r.flushing }()
	r.flushCalls(ctx)
	r.flushCarts(ctx)
}

// FlushOrder flushes the buffer now if it has calls for the given order, so that a subsequent read includes them.
func (r *Record) FlushOrder(ctx context.Context, tenant, order string) {
	select {
	case r.flushing <- struct{}{}: // wait for any flush in progress, which may hold the order's calls
		defer func() { <-r.flushing }()
	case <-ctx.Done():
		return
	}
	if r.hasOrder(tenant, order) {
		r.flushCalls(context.WithoutCancel(ctx))
	}
	if r.carts != nil && (r.carts.hasOrder(tenant, order) || r.missed.hasOrder(tenant, order)) {
		r.flushCarts(context.WithoutCancel(ctx))
	}
}

func (r *Record) flushCarts(ctx context.Context) {
	if r.carts == nil {
		return
	}

	if err := errors.Join(r.carts.flush(ctx), r.missed.flush(ctx)); err != nil {
		r.log.Warn().Err(err).Msg("could not record the refusals of carts; will retry")
	}
}

func (r *Record) hasOrder(tenant, order string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for k := range r.pending {
		if k.Tenant == tenant && k.Order == order {
			return true
		}
	}
	return false
}

func (r *Record) flushCalls(ctx context.Context) {
	rows, written := r.take(), 0
	for written < len(rows) {
		end := min(written+calls.MaxAdded, len(rows))
		if err := r.store.Add(ctx, rows[written:end]); err != nil {
			r.log.Warn().Err(err).Int("calls", len(rows)-written).Msg("could not record duplicate and rejected commands; will retry")
			break
		}
		written = end
	}
	r.logCalls(rows[:written])
	for i := range rows[written:] {
		r.add(&rows[written+i])
	}
}

// logCalls logs up to maxLines rows, followed by the number omitted.
func (r *Record) logCalls(rows []schema.Calls) {
	for i := range rows[:min(len(rows), maxLines)] {
		c := &rows[i]
		e := r.log.Info().Str("tenant", c.Tenant).Str("order", c.Order).Str("benefit", c.Benefit).Uint32("attempt", c.Attempt).
			Str("operation", c.Op.String()).Str("id", c.ID).Uint64("count", c.Count)
		if len(c.Correlations) > 0 {
			e = e.Str("correlation_id", c.Correlations[0])
		}
		if c.Reason == "" {
			e.Msg("command repeated")
		} else {
			e.Str("reason", string(c.Reason)).Str("detail", c.Detail).Msg("command refused")
		}
	}
	if more := len(rows) - maxLines; more > 0 {
		r.log.Info().Int("more", more).Msg("more commands were repeated or refused")
	}
}
