// Package casefile defines cases: discrepancies and failures that need manual review, each with its evidence and the
// amount at stake. It is pure, and imports ledger, ledger/money and ledger/internal/ownid.
//
// A case opens when a discrepancy is found. It closes when the discrepancy is gone or an operator dismisses it, and
// reopens if the discrepancy returns.
//
// A case is identified by its kind and subject, so finding the same discrepancy again yields the same case. Cases are
// derived from state by pure functions such as [OfAttempt]. The store opens and closes them by comparing the results
// before and after a change.
package casefile

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// MaxText is the maximum length of the evidence and the resolution, in bytes.
const MaxText = 1024

// Types of the notes that a case writes to its budget's ledger.
const (
	NoteOpened = "case.opened"
	NoteClosed = "case.closed"
)

// Kind is the type of a case. Its number is stored.
type Kind uint8

// Kinds raised by payments and statements.
const (
	PaidAfterAll    Kind = iota + 1 // a payment succeeded after it had failed or been closed
	PartPaidTwice                   // two payments of the same part of an order succeeded
	StateDiffers                    // the channel contradicts its earlier report
	AmountDiffers                   // the channel reports a different amount
	StuckUnknown                    // the outcome is still unknown after the last scheduled query
	OverRefunded                    // refunds exceed the payment
	BookedTwice                     // statements contain the payment more than once
	MissingThere                    // a succeeded payment is missing from the statements
	MissingHere                     // a statement has bookings that match no payment
	UnappliedReport                 // a report, refund or chargeback waits for its payment or refund
)

// Kinds raised by reconciling the ledger with itself and with orders, payments and refunds.
const (
	ChainBreak          Kind = iota + 32 // a bucket's entries were altered or lost
	BalanceDrift                         // a bucket's balances differ from the sum of its entries
	EventGap                             // entries have no event
	PaidNotCommitted                     // the order was paid, and its benefit is not spent
	CommittedNotPaid                     // the benefit is spent, and the order was not paid
	HeldTwice                            // one benefit of an order is held or spent twice
	OrphanHold                           // a benefit is held for an order that has ended
	RefundNotReversed                    // the customer was refunded, but the benefit is still spent
	ReversedNotRefunded                  // only in stored cases: the benefit was reversed, but the customer was not refunded
	SagaStuck                            // a saga step is stuck
	LateCommit                           // a commit arrived after the hold expired and needs review
	PaymentDiffers                       // an order file has other amounts than the order
	NotInStatement                       // the statements of a commit's channel lack its payment

	// PaidWhileHeld is PaidNotCommitted as a warning. The two have one name, so a case keeps its ID when it becomes
	// critical.
	PaidWhileHeld
)

// Kinds raised by other components.
const (
	UnpaidWork    Kind = iota + 64 // the ledger has refused to charge for delivered work
	FactException                  // a fact could not be applied
	DeadLetters                    // a queue has tasks that failed permanently
	EventsParked                   // a sink's receiver rejects events
	ApprovalAsked                  // a request awaits approval
	TransferLate                   // a transfer to another region is overdue
)

// RegionOverspent is the kind of case in which a region spent funds that another region had already taken over.
const RegionOverspent Kind = 96

// StoreRestored is the kind of case in which the engine may have lost acknowledged commits.
const StoreRestored Kind = 97

// CardSoldTwice is the kind of case in which two regions have each made the same sale of a gift card. Its subject is
// the code's ID.
const CardSoldTwice Kind = 98

// PaidTwice is the kind of case in which a second payment has paid for one cart. Its subject is a fact, like that of a
// FactException.
const PaidTwice Kind = 104

// Kinds of cases in which an order cannot be shipped as it is paid. Their subject is a fact too.
const (
	Underpaid         Kind = iota + 105 // the customer has given less than the total
	Overpaid                            // the customer has given more
	OrderUnclear                        // an amount is unknown, or a problem is outside the total
	RefundOwed                          // the customer has been owed money for too long
	CollectionOverdue                   // money was not collected by its date
)

// RefundUnusable is the kind of case in which a refund has returned value that its customer cannot spend.
const RefundUnusable Kind = 120

// SoldCardUnpaid is the kind of case in which a customer has bought a gift card, and has got its price back.
const SoldCardUnpaid Kind = 121

// ForeignReservation is the kind of case in which a reservation has money held or spent under the ID of an order. It
// requires format 11.
const ForeignReservation Kind = 122

// UpgradeReview is the kind of case in which the migration to format 11 has found a problem of a stored order that no verdict
// shows any more. Its subject is the order, and only a person closes it.
const UpgradeReview Kind = 123

// ReturnClaimed is the kind of case in which a call was taken for a repeat of a provisional return. It requires format 11.
const ReturnClaimed Kind = 126

// ReturnOverlap is the kind of case in which a provisional return and one of the shop both count, and may be the same. It
// requires format 11.
const ReturnOverlap Kind = 127

// OfFact reports whether the subject of such a case is a fact.
func (k Kind) OfFact() bool { return k == FactException || k >= PaidTwice && k <= CollectionOverdue }

// Severity is the urgency of a case.
type Severity uint8

// Severities.
const (
	Notice   Severity = iota + 1 // informational
	Warning                      // amounts may be wrong, but it can wait a day
	Critical                     // amounts are wrong or the ledger is corrupt
)

func (s Severity) String() string { return [...]string{"", "NOTICE", "WARNING", "CRITICAL"}[s] }

// kinds describes each kind.
var kinds = map[Kind]struct {
	name string
	Severity
	// settle is the CLI command that Kind.Settle returns.
	settle string
}{
	PaidAfterAll:  {"PAID_AFTER_ALL", Critical, "coffer payment settle"},
	PartPaidTwice: {"PART_PAID_TWICE", Critical, "coffer payment settle"},
	StateDiffers:  {"STATE_DIFFERS", Warning, "coffer payment settle"},
	AmountDiffers: {"AMOUNT_DIFFERS", Warning, "coffer payment settle"},
	StuckUnknown:  {"STUCK_UNKNOWN", Warning, "coffer payment settle"},
	OverRefunded:  {"OVER_REFUNDED", Critical, "coffer payment settle"},
	BookedTwice:   {"BOOKED_TWICE", Critical, "coffer payment settle"},
	MissingThere:  {"MISSING_THERE", Warning, "coffer payment settle"},
	MissingHere:   {"MISSING_HERE", Warning, "coffer statement resolve"},

	UnappliedReport: {"UNAPPLIED_REPORT", Warning, ""},

	ChainBreak:          {"CHAIN_BREAK", Critical, ""},
	BalanceDrift:        {"BALANCE_DRIFT", Critical, ""},
	EventGap:            {"EVENT_GAP", Warning, "coffer events restore"},
	PaidNotCommitted:    {"PAID_NOT_COMMITTED", Critical, ""},
	PaidWhileHeld:       {"PAID_NOT_COMMITTED", Warning, ""},
	CommittedNotPaid:    {"COMMITTED_NOT_PAID", Critical, ""},
	HeldTwice:           {"HELD_TWICE", Critical, ""},
	OrphanHold:          {"ORPHAN_HOLD", Notice, ""},
	RefundNotReversed:   {"REFUND_NOT_REVERSED", Warning, ""},
	ReversedNotRefunded: {"REVERSED_NOT_REFUNDED", Warning, ""},
	SagaStuck:           {"SAGA_STUCK", Warning, "coffer saga retry"},
	LateCommit:          {"LATE_COMMIT", Warning, ""},
	PaymentDiffers:      {"PAYMENT_DIFFERS", Warning, ""},
	NotInStatement:      {"NOT_IN_STATEMENT", Warning, ""},

	UnpaidWork:    {"UNPAID_WORK", Warning, ""},
	FactException: {"FACT_EXCEPTION", Warning, "coffer fact resolve"},
	PaidTwice:     {"PAID_TWICE", Critical, "coffer fact resolve"},
	Underpaid:     {"UNDERPAID", Critical, "coffer fact resolve"},
	Overpaid:      {"OVERPAID", Critical, "coffer fact resolve"},
	OrderUnclear:  {"ORDER_UNCLEAR", Warning, "coffer fact resolve"},
	RefundOwed:    {"REFUND_OWED", Warning, "coffer fact resolve"},
	DeadLetters:   {"DEAD_LETTERS", Notice, "coffer queue dead"},
	EventsParked:  {"EVENTS_PARKED", Notice, "coffer events parked"},
	ApprovalAsked: {"APPROVAL_ASKED", Notice, "coffer approval approve"},
	TransferLate:  {"TRANSFER_LATE", Warning, ""},

	RegionOverspent: {"REGION_OVERSPENT", Critical, ""},
	CardSoldTwice:   {"CARD_SOLD_TWICE", Critical, ""},
	FundedTwice:     {"FUNDED_TWICE", Critical, ""},
	StoreRestored:   {"STORE_RESTORED", Critical, ""},
	WalletHistory:   {"WALLET_HISTORY", Warning, ""},
	RefundUnusable:  {"REFUND_UNUSABLE", Warning, ""},

	CollectionOverdue: {"COLLECTION_OVERDUE", Warning, "coffer fact resolve"},
	SoldCardUnpaid:    {"SOLD_CARD_UNPAID", Warning, ""},
	ReturnClaimed:     {"RETURN_CLAIMED", Warning, ""},
	ReturnOverlap:     {"RETURN_OVERLAP", Warning, ""},
	TermsDiffer:       {"TERMS_DIFFER", Warning, ""},

	ForeignReservation: {"FOREIGN_RESERVATION", Warning, ""},
	UpgradeReview:      {"UPGRADE_REVIEW", Warning, ""},
}

// Kinds lists all kinds, most severe first.
var Kinds = func() []Kind {
	all := slices.Collect(maps.Keys(kinds))
	slices.SortFunc(all, func(a, b Kind) int { return cmp.Or(cmp.Compare(b.Severity(), a.Severity()), cmp.Compare(a, b)) })
	return all
}()

// KindNames returns the comma-separated names of all kinds, for errors and help.
func KindNames() string {
	var names []string
	for _, k := range Kinds {
		if KindOf(k.String()) == k {
			names = append(names, k.String())
		}
	}
	return strings.Join(names, ", ")
}

func (k Kind) String() string {
	if k.Valid() {
		return kinds[k].name
	}
	return "UNKNOWN"
}

// Is reports whether two kinds are the same, but for their severity.
func (k Kind) Is(other Kind) bool { return k.String() == other.String() }

// Valid reports whether k is a known kind.
func (k Kind) Valid() bool { return kinds[k].name != "" }

// Severity returns the severity of cases of this kind.
func (k Kind) Severity() Severity { return kinds[k].Severity }

// Settle returns the CLI command that fixes the cause of a case of this kind, after which the case closes
// automatically. It returns "" if the operator must close the case directly.
func (k Kind) Settle() string { return kinds[k].settle }

// Freezes reports whether opening a case of this kind freezes a budget with risk class r. It does not cover cases about
// an inconsistent ledger; the code that detects those freezes the budget itself, in every risk class.
func (k Kind) Freezes(r ledger.Risk) bool {
	return r == ledger.RiskStrict && (k == HeldTwice || k == PaidNotCommitted)
}

// KindOf returns the most severe kind with the given name, or 0.
func KindOf(name string) Kind {
	for _, k := range Kinds {
		if kinds[k].name == name {
			return k
		}
	}
	return 0
}

// State is the state of a case.
type State uint8

// Case states.
const (
	Open State = iota + 1
	Closed
)

var stateNames = [...]string{"", "OPEN", "CLOSED"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Valid reports whether s is a known state.
func (s State) Valid() bool { return s > 0 && int(s) < len(stateNames) }

// Case is a problem that needs manual review.
type Case struct {
	Tenant string
	Kind   Kind
	// Subject identifies the affected object, such as a payment, PAYMENT/REFUND, CHANNEL/STATEMENT, a bucket or a
	// benefit (see [SubjectOf]). Order is the affected order, if any.
	Subject, Order string
	// Budget is the affected budget, if any. Its ledger gets notes about the case.
	Budget ledger.BudgetID
	// Amount is the money at stake, in minor units.
	Amount   int64
	Currency string
	// Refund is the ID of the one refund that a stored ReversedNotRefunded case is about, if any.
	Refund string
	// Evidence describes the problem.
	Evidence string
	State    State
	// Opened is when the case was first found, and Closed is when it was closed.
	Opened, Closed time.Time
	// Resolution is why the case was closed. Dismissed is set if an operator closed the case. A dismissed case is not
	// reopened when the same problem is found again.
	Resolution string
	Dismissed  bool
	// Earlier is nil or has the earlier closings. It is a pointer so that cases are comparable.
	Earlier *[]Closing
}

// ID returns "KIND/SUBJECT", which is the same each time the problem is found.
func (c *Case) ID() string { return c.Kind.String() + "/" + c.Subject }

// Find records that the problem c was detected, and returns the case to store. cur is the case that is stored now, or
// nil. Find also reports whether the returned case differs from cur (changed), and whether it is new or reopened
// (opened).
func (c Case) Find(now time.Time, cur *Case) (next Case, changed, opened bool) {
	c.State, c.Opened, c.Closed, c.Resolution, c.Dismissed = Open, now, time.Time{}, "", false
	c.Evidence = ledger.Truncate(c.Evidence, MaxText)
	switch {
	case cur == nil:
		return c, true, true
	case c.Settled(cur):
		return *cur, false, false
	}
	c.Opened, c.Earlier = cur.Opened, cur.Earlier
	return c, c != *cur, cur.State == Closed
}

// Settled reports whether an operator has already dismissed the problem c: the stored case cur was dismissed and has
// the same amount. For ChainBreak the evidence must match too, because the amount does not identify the altered entry.
func (c *Case) Settled(cur *Case) bool {
	if cur == nil || cur.Kind.Severity() < c.Kind.Severity() { // only the warning was dismissed
		return false
	}
	return cur.Dismissed && cur.Amount == c.Amount && (c.Kind != ChainBreak || cur.Evidence == ledger.Truncate(c.Evidence, MaxText))
}

// Acknowledge returns the command that records in the ledger that an operator has reviewed the case. Only an open case
// about a tampered ledger needs this command, which must run before the case is closed or events are restored. The
// command includes the case's digest, so an approval of it applies only to the current evidence.
func (c *Case) Acknowledge() (cmd ledger.Command, needed bool) {
	if c.State != Open || !slices.Contains(tamperKinds, c.Kind) || c.Budget.IsZero() {
		return cmd, false
	}
	return ledger.Acknowledge(c.Budget, c.ID(), c.Digest()), true
}

// tamperKinds lists the kinds of case that indicate a tampered ledger.
var tamperKinds = []Kind{ChainBreak, BalanceDrift, EventGap}

// Digest returns a fingerprint of the case's ID, amount and evidence.
func (c *Case) Digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %d %s %q", c.ID(), c.Amount, c.Currency, c.Evidence))
	return hex.EncodeToString(sum[:16])
}

// CheckDigest checks that the case has not changed since an operator reviewed it. The argument is the digest that the
// operator saw. It is required only if the case concerns a tampered ledger, and may otherwise be empty.
func (c *Case) CheckDigest(digest string) *ledger.Rejection {
	r := &ledger.Rejection{
		Code: ledger.CaseIllegalState, Field: "digest", Value: fmt.Sprintf("%.40q", digest), Limit: c.Digest(), State: c.State.String(),
		Message: "does not match the case, whose evidence is now: " + c.Evidence, Instead: "review the case again (coffer case get), and pass its digest",
	}
	if digest == c.Digest() {
		return nil
	}
	if _, needed := c.Acknowledge(); digest == "" {
		if !needed {
			return nil
		}
		r.Limit, r.Message = "the digest of the case that you reviewed", "is required, because closing this case does not repair the ledger"
	}
	return r
}

// Close returns the case closed with the given resolution.
func (c Case) Close(now time.Time, resolution string) Case {
	c.State, c.Closed, c.Resolution, c.Dismissed = Closed, now, ledger.Truncate(resolution, MaxText), false
	return c
}

// Check returns an error if the stored case violates an invariant.
func (c *Case) Check() error {
	closed := c.State == Closed
	switch {
	case c.Dismissed && !closed:
		return errors.New("it is open but marked as dismissed")
	case closed == c.Closed.IsZero(), closed == (c.Resolution == ""):
		return fmt.Errorf("it is %s, with close time %v and resolution %q", c.State, c.Closed.UTC(), c.Resolution)
	case c.Evidence == "":
		return errors.New("it has no evidence")
	}
	return nil
}
