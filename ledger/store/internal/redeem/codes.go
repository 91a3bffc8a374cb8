// Package redeem checks coupon codes and limits their guessing within one transaction attempt.
//
// A code's uses are counted by limit counters, which Attempt.Uses lists along with the counters of the budget's limits.
// A use is therefore returned together with the money on release, expiry and full refund, and the audit recounts it. A
// unique code has one counter. A shared code's total is divided into shares like a global limit (see package usage).
// The transaction reads a code's row but never writes it.
package redeem

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Tried is what the decisions of a transaction have revealed about codes.
type Tried struct {
	// Evaluated is set once a decision has depended on a code. The command is then subject to the rate limit on guesses.
	Evaluated bool
	// Secret is set once a decision has depended on a new code that is not a valid shared one. The command is then also
	// subject to the rate limit of those that identify no shopper.
	Secret bool
	// Refused lists the IDs of the codes that were rejected.
	Refused []string
}

// Codes caches codes and failed guesses. It allocates nothing until a command has a code.
type Codes struct {
	Tried
	// Guesser, if set, names a caller who cannot redeem. Its failed guesses count against itself, not against customers.
	Guesser string
	// Unlocked is set if the subjects of all commands are known to have guesses left. Nothing may then record a guess.
	Unlocked bool

	tx     kv.Tx
	keys   *schema.Keys
	now    time.Time
	policy *coupon.GuessPolicy
	usage  *usage.Counters

	codes   cell.Map[Key, codeRow]
	guesses cell.Map[guessKey, guessRow]
	locks   []schema.Key // the rows of the subjects that the transaction has locked out
	limit   ledger.Limit // reused from one check of a counter to the next
}

// New returns the Codes of tx, which counts their uses in counters.
func New(tx kv.Tx, keys *schema.Keys, now time.Time, policy *coupon.GuessPolicy, counters *usage.Counters) Codes {
	return Codes{tx: tx, keys: keys, now: now, policy: policy, usage: counters}
}

// Key identifies a code.
type Key struct{ Tenant, ID string }

type codeRow struct {
	cell.Cell[*coupon.Code]
	// sharesRead is set once the reads of the code's shares have been issued.
	sharesRead bool
	// uses is the last result of counters, and attributes is its argument.
	uses       []ledger.Use
	attributes []ledger.Attribute
}

// row returns a code's row, issuing the read on first use.
func (s *Codes) row(k Key) *codeRow {
	return s.codes.Get(k, func() *codeRow {
		row := &codeRow{}
		row.Key = s.keys.Code(k.Tenant, k.ID)
		row.Prefetch(s.tx, cell.Serializable)
		return row
	})
}

func (s *Codes) load(k Key) (*codeRow, error) {
	row := s.row(k)
	return row, row.Load(s.tx, cell.Serializable, func(raw []byte) (*coupon.Code, error) {
		code, err := schema.DecodeCode(k.Tenant, k.ID, raw)
		if err != nil {
			return nil, schema.Corrupt("code "+k.ID, err)
		}
		return code, nil
	})
}

// Assume makes code the one that has the text which commands present as k, without a read. It is for a dry run.
func (s *Codes) Assume(k Key, code *coupon.Code) {
	row := s.codes.Get(k, func() *codeRow { return &codeRow{} })
	if row.Value != code {
		row.uses = nil
		row.Fill(code, cell.Serializable)
	}
}

// PrefetchAssumed issues the reads of a shopper's own counters of a code that was passed to Assume.
func (s *Codes) PrefetchAssumed(k Key, attributes []ledger.Attribute) {
	uses := s.codes[k].counters(attributes)
	for i := range uses {
		if !uses[i].Pooled() {
			s.usage.PrefetchCounter(k.Tenant, &uses[i], attributes)
		}
	}
}

// Code returns a code, or nil if it does not exist.
func (s *Codes) Code(k Key) (*coupon.Code, error) {
	row, err := s.load(k)
	return row.Value, err
}

// loadLatest loads the code that now has the text which a command presents as k.
func (s *Codes) loadLatest(k Key) (*codeRow, error) {
	row, err := s.load(k)
	if row.Value == nil || row.Value.Successor == "" {
		return row, err
	}
	return s.load(Key{k.Tenant, row.Value.Successor})
}

// Latest is like Code for the ID in a command, whose text may have been reused.
func (s *Codes) Latest(k Key) (*coupon.Code, error) {
	row, err := s.loadLatest(k)
	return row.Value, err
}

// counters is like [coupon.Code.Counters]. The result depends only on the names of the attributes, so it is cached.
func (r *codeRow) counters(attributes []ledger.Attribute) []ledger.Use {
	sameName := func(x, y ledger.Attribute) bool { return x.Name == y.Name }
	if r.uses == nil || !slices.EqualFunc(r.attributes, attributes, sameName) {
		r.uses, r.attributes = r.Value.Counters(attributes), attributes
	}
	return r.uses
}

// Check sets v.Code to the state of the command's code. If the code is rejected, it records a failed guess.
func (s *Codes) Check(c *ledger.Command, v *ledger.View) error {
	s.Evaluated = true
	if err := s.Evaluate(c, v); err != nil || v.Code.Refusal == nil {
		return err
	}

	s.Refused = append(s.Refused, c.CodeID)
	s.addGuess(c, c.CodeID)
	return nil
}

// Evaluate is like Check, but records no guess. The command's sender must therefore not learn of a refusal.
func (s *Codes) Evaluate(c *ledger.Command, v *ledger.View) error {
	if err := s.checkGuesses(c); err != nil {
		return err
	}
	row, err := s.loadLatest(Key{c.Key.Tenant, c.CodeID})
	if err != nil {
		return err
	}
	v.Code = &ledger.CodeView{}
	if row.Exists {
		v.Code.Uses = row.counters(c.Attributes)
	}
	reason := excusingEnd(row.Value.Following(v.Budget), v).Refusal(c, s.now)
	replacesHold := c.Step != nil && c.Step.Continues != nil
	if reason == "" && row.Value.Kind == coupon.GiftCard && !replacesHold && s.cardHasEnded(v) {
		reason = ledger.CodeExpired
	}
	if reason == "" && v.Bucket != nil {
		if reason, err = s.exhaustedCounter(c, row.Value, v.Code.Uses, v.Bucket.ID); err != nil {
			return err
		}
	}

	// A guesser must not stop a sale for all guests, so a valid shared code passes, and so does a code that the order holds.
	// All other codes get the same answer, whether or not they exist.
	isPublic := reason == "" && (row.Value.Kind == coupon.Shared || replacesHold)
	if !isPublic {
		s.Secret = true
		if err := s.checkAnonymous(c); err != nil {
			return err
		}
	}

	if reason == "" {
		if v.Budget != nil && len(v.Budget.Limits) == 0 {
			v.Limits = []ledger.LimitView{} // nothing else to load
		}
		return nil
	}
	v.Code.Refusal, err = s.refusal(c, reason)
	return err
}

func (s *Codes) cardHasEnded(v *ledger.View) bool {
	return v.Bucket != nil && v.Bucket.Ended(s.now) && !v.Excuses(v.Bucket.End())
}

// excusingEnd returns code, which may be nil, or a copy that never expires if v excuses its expiry.
func excusingEnd(code *coupon.Code, v *ledger.View) *coupon.Code {
	if code == nil || !v.Excuses(code.Expires()) || code.StateAt(v.Now) != coupon.Expired {
		return code
	}

	valid := *code
	valid.State, valid.Ends, valid.ValidFor = coupon.Active, time.Time{}, 0
	return &valid
}

// CheckHeld sets v.Code to the state of the code that an attempt has redeemed, for a command that adds to the attempt.
func (s *Codes) CheckHeld(tenant string, a *ledger.Attempt, v *ledger.View) error {
	code, err := s.Code(Key{tenant, a.RedeemedCode()})
	v.Code = &ledger.CodeView{}
	if code == nil {
		return err
	}
	switch excusingEnd(code.Following(v.Budget), v).StateAt(s.now) {
	case coupon.Revoked:
		v.Code.Refusal = ledger.RefuseCode(ledger.CodeRevoked)
	case coupon.Expired:
		v.Code.Refusal = ledger.RefuseCode(ledger.CodeExpired)
	default:
		if code.Suspended() {
			v.Code.Refusal = ledger.RefuseCode(ledger.CodePaused)
		}
	}
	return nil
}

// PrefetchHeld issues the read of the code that an attempt has redeemed, if any. a may be nil.
func (s *Codes) PrefetchHeld(tenant string, a *ledger.Attempt) {
	if a != nil && a.RedeemedCode() != "" {
		s.row(Key{tenant, a.RedeemedCode()})
	}
}

// exhaustedCounter returns the rejection reason for the first of a code's counters that has no uses left, or "".
func (s *Codes) exhaustedCounter(c *ledger.Command, code *coupon.Code, uses []ledger.Use, bucket ledger.BucketID) (ledger.CodeReason, error) {
	claim := usage.Claim{Step: c.Step, Attributes: c.Attributes, Bucket: bucket, Amount: 1}
	for _, u := range uses {
		s.limit = code.Limit(&u)
		left, err := s.usage.Remaining(&ledger.LimitView{Limit: &s.limit, Use: u}, claim)
		switch {
		case err != nil:
			return "", err
		case left > 0:
		case u.Of != 0 && s.limit.MaxOf(u.Subject(c.Attributes)) == 0:
			return ledger.CodeExcluded, nil
		case u.Of != 0:
			return ledger.CodeCustomerLimit, nil
		default:
			return ledger.CodeUsedUp, nil
		}
	}
	return "", nil
}

// refusal returns the rejection for an unusable code. If the order names a different region as its home, the code may
// be valid there, so the rejection is WRONG_REGION, whatever makes the code unusable here.
func (s *Codes) refusal(c *ledger.Command, reason ledger.CodeReason) (*ledger.Rejection, error) {
	if home := ledger.AttributeValue(c.Attributes, ledger.HomeAttribute); home != "" {
		_, known, err := s.tx.Snapshot().Get(s.keys.Region(home)).Wait()
		if err != nil || known {
			return &ledger.Rejection{
				Code: ledger.WrongRegion, Field: "attributes." + ledger.HomeAttribute, Value: home, CodeReason: reason,
				Message: "is another region, and a code is redeemed in the customer's home region",
			}, err
		}
	}
	return ledger.RefuseCode(reason), nil
}

// limitName returns the name under which a rejection lists the counter of a code.
func limitName(code *coupon.Code) string { return "code " + code.Masked() }

// Reacquire fills in the view of a code's counter. It is for a command, such as a late commit, that takes back a use of
// the code after the attempt a has released that use.
func (s *Codes) Reacquire(c *ledger.Command, a *ledger.Attempt, v *ledger.LimitView) error {
	code, err := s.Code(Key{c.Key.Tenant, v.Use.CodeID()})
	if code == nil {
		return err
	}
	v.Limit = new(code.Limit(&v.Use))
	v.Limit.Name = limitName(code)
	// A reinstatement collects what the customer has already received, so a revoked code must not prevent it.
	if code.CanRedeemAgain(a) || c.Op == ledger.OpReinstate || c.Step != nil && c.Step.Undo {
		v.Left, err = s.usage.Remaining(v, usage.Claim{Step: c.Step, Attributes: a.Attributes, Bucket: a.Leg.Bucket, Amount: 1})
	}
	return err
}

// Clarify rewords r if an attempt, which may be nil, cannot reacquire its code because the code was revoked or
// reassigned. The attempt has held the code before, so the message does not reveal a code that the caller did not know.
func (s *Codes) Clarify(r *ledger.Rejection, tenant string, a *ledger.Attempt) {
	if a == nil {
		return
	}
	row := s.codes[Key{tenant, a.RedeemedCode()}]
	if row == nil || !row.Exists || row.Value.CanRedeemAgain(a) {
		return
	}
	name := limitName(row.Value)
	others := slices.DeleteFunc(slices.Clone(r.Limits), func(l ledger.LimitReached) bool { return l.Limit == name })
	if len(others) == len(r.Limits) {
		return
	}
	r.Field, r.Value, r.Limits, r.Instead = "code", row.Value.Masked(), others, "continue without the benefit"
	if r.Message = "now belongs to another customer"; row.Value.State == coupon.Revoked {
		r.Message = "was revoked"
	}
	r.Message += ", so the order cannot use it again"
}
