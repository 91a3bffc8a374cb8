package coupon

import (
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Change lists the values to set in a code or a batch. Nil fields are left unchanged.
type Change struct {
	Uses, PerCustomer *int64
	// A zero time removes the bound.
	Starts, Ends *time.Time
	Payload      *string
	// ExpectedPayload is the payload that the caller has read. It is a condition, and is not stored.
	ExpectedPayload *string
	// Paused applies to codes and batches, and NoClaims only to batches.
	Paused, NoClaims *bool
	// Exceptions are as for [ledger.Limit.SetExceptions].
	Exceptions []ledger.Exception
}

// Protective reports whether the change only pauses or excludes. Like a freeze, it never waits for approval.
func (ch *Change) Protective() bool {
	lifts := ch.Paused != nil && !*ch.Paused || ch.NoClaims != nil && !*ch.NoClaims
	setsUses := ch.Uses != nil || ch.PerCustomer != nil || len(ch.Exceptions) > 0
	return !lifts && !setsUses && ch.Starts == nil && ch.Ends == nil && ch.Payload == nil
}

func set[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// Apply returns a changed copy of old. The caller passes it to [Code.Revised] if it stores it.
func (ch *Change) Apply(now time.Time, old *Code) (*Code, *ledger.Rejection) {
	if r := ch.checkAllowed(old); r != nil {
		return nil, r
	}
	c := *old
	set(&c.Uses, ch.Uses)
	set(&c.PerCustomer, ch.PerCustomer)
	set(&c.Starts, ch.Starts)
	set(&c.Payload, ch.Payload)
	set(&c.Paused, ch.Paused)
	c.Starts = c.Starts.UTC().Truncate(time.Millisecond)
	if ch.Starts != nil && c.beginsBefore(c.Starts) {
		c.Assigned, c.Noticed = c.Starts, false
	}
	if ch.Ends != nil {
		c.setEnd(now, ch.Ends.UTC().Truncate(time.Millisecond))
	}
	if r := c.check(); r != nil {
		r.Field = strings.TrimPrefix(r.Field, "terms.")
		return nil, r
	}
	if len(ch.Exceptions) > 0 && !c.limitsCustomers() {
		return nil, old.illegal("does not count uses by customer", "raise its uses, or set uses per customer")
	}
	limit := c.CustomerLimit()
	if r := limit.SetExceptions(ch.Exceptions); r != nil {
		return nil, r
	}
	c.Exceptions = nil
	if len(limit.Exceptions) > 0 {
		c.Exceptions = &limit.Exceptions
	}
	return &c, nil
}

func (ch *Change) checkAllowed(c *Code) *ledger.Rejection {
	switch {
	case c.State == Revoked:
		return c.illegal("is revoked", "create a new code")
	case c.Successor != "":
		return c.illegal("has ended, and its text was reused", "change code "+c.Successor)
	case ch.overwritesPayload(c):
		return c.illegal("has got another payload since it was read", "read the code again, and repeat the change")
	case c.Kind == GiftCard && ch.Ends != nil && c.Expires().IsZero():
		return c.illegal("is a gift card, which ends with its balance", "extend the card (coffer card extend)")
	case c.BatchPaused && !c.Paused && ch.Paused != nil && !*ch.Paused:
		return c.illegal("is paused with its batch", "resume batch "+c.Batch)
	}
	return nil
}

// overwritesPayload reports whether the change would undo another. Ana reads 25 % and sends 30 %, while Ben adds a minimum of
// 80.00, which her payload lacks.
func (ch *Change) overwritesPayload(c *Code) bool {
	isRepeat := ch.Payload != nil && *ch.Payload == c.Payload
	return ch.ExpectedPayload != nil && *ch.ExpectedPayload != c.Payload && !isRepeat
}

func (c *Code) illegal(message, instead string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.CodeIllegalState, Field: "code", Value: c.Masked(), State: c.State.String(),
		Message: message, Instead: instead,
	}
}

// setEnd makes end the code's expiry, and revives the code if that is still to come.
func (c *Code) setEnd(now, end time.Time) {
	c.Noticed = c.Noticed && c.Expires().Equal(end)
	c.Ends = end
	if c.Holder != "" || end.IsZero() {
		c.ValidFor = 0
	}
	if c.State == Expired && (end.IsZero() || end.After(now)) {
		c.State = Active
	}
}

// Revised marks c as an update of old, and returns the note that reports it.
func (c *Code) Revised(now time.Time, old *Code) *ledger.Noted {
	if old.Changes == 0 {
		c.FirstTerms = old.digest()
	}
	c.Changes, c.Version = old.Changes+1, old.Version+1
	switch {
	case c.Paused == old.Paused:
		return c.Note(now, NoteUpdated)
	case c.Paused:
		return c.Note(now, NotePaused)
	}
	return c.Note(now, NoteResumed)
}

// digest identifies the terms other than Uses. It is stored.
func (t *Terms) digest() uint64 {
	numbers := fmt.Sprint(t.PerCustomer, t.Starts.UnixMilli(), t.Ends.UnixMilli(), int64(t.ValidFor), int64(t.Notice),
		t.ClaimLimit, t.Events, t.Fold)
	return ledger.Hash64(0, numbers, t.Payload)
}

// Update starts a pass that applies the change to the batch's codes, unless it changes nothing.
func (b *Batch) Update(now time.Time, ch *Change) *ledger.Rejection {
	if b.State != Completed && b.State != Failed {
		return &ledger.Rejection{
			Code: ledger.CodeIllegalState, Field: "batch_id", Value: b.ID, State: b.State.String(),
			Message: "is " + strings.ToLower(b.State.String()), Instead: "change a batch once it has completed",
		}
	}
	old := *b
	set(&b.Paused, ch.Paused)
	set(&b.NoClaims, ch.NoClaims)
	if *b != old {
		b.Updating, b.Cursor, b.Due = true, "", now
	}
	return nil
}

// Updated ends the pass, and returns the note that reports it.
func (b *Batch) Updated(now time.Time) *ledger.Noted {
	b.Updating, b.Cursor, b.Due = false, "", time.Time{}
	return &ledger.Noted{Budget: b.Budget, What: NoteBatchUpdated, About: b.ID, At: now}
}

// Conform returns a copy of one of the batch's codes that is paused and excluded from claims as the batch is.
func (b *Batch) Conform(c Code) *Code {
	c.BatchPaused = b.Paused
	c.restock(b.NoClaims)
	return &c
}

// restock takes a code out of the stock, or puts back one that was taken out in this way.
func (c *Code) restock(noClaims bool) {
	switch {
	case noClaims && c.State == InStock:
		c.State, c.NoClaims = Active, true
	case !noClaims && c.NoClaims && c.State == Active && c.Holder == "":
		c.State, c.NoClaims = InStock, false
	}
}
