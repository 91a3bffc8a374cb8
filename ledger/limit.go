package ledger

import (
	"fmt"
	"strings"
	"time"
)

// Bounds of limits and attributes.
const (
	// MaxAttributes is the maximum number of attributes per command, and MaxLimits of limits per budget.
	MaxAttributes = 8
	MaxLimits     = 8
	// MaxAttributeName is the maximum length of an attribute name in bytes. Values are limited to MaxIDBytes.
	MaxAttributeName = 64
)

// Attribute is a label on a command, such as the customer ID.
type Attribute struct{ Name, Value string }

// IsAddress reports whether the attribute is an e-mail address, which people type in any case. A customer's ID never is one,
// because each of its spellings has its own wallets and coupons.
func (a Attribute) IsAddress() bool {
	return a.Name != CustomerAttribute && strings.Contains(a.Value, "@")
}

// subjectSeparator joins the values of a subject. It is a control character, so no value contains it.
const subjectSeparator = "\x1f"

// Limit caps how much each subject, such as a customer, may use per period. Usage is counted across all budgets and
// wallets that list the limit, and is the held and committed amount less refunds.
type Limit struct {
	Tenant, Name string
	// Created distinguishes the limit from an earlier one with the same name.
	Created time.Time
	// Currency is the currency that the limit counts. If it is empty, each reservation counts as one use.
	Currency string
	// By holds the sorted names of the attributes that identify a subject. If it is empty, the limit is global.
	By []string
	// Fold compares attribute values without regard to case, surrounding white space or Unicode form.
	Fold bool
	// FoldAddresses does that only for e-mail addresses. The store sets it at creation, from format 11 on. An older limit
	// keeps comparing exactly, because its counters are stored under each spelling.
	FoldAddresses bool
	// SkipMissing exempts a command from the limit if it lacks one of the attributes in By, as a guest's order might.
	// Without SkipMissing, such a command is rejected.
	SkipMissing bool
	// Max is the maximum per subject and period. Exceptions override it for individual subjects.
	Max        int64
	Exceptions []Exception
	// ExceptionRows is set if each exception is stored in a row of its own, because they are too many for the definition
	// or one has an end. Exceptions then holds only those that were read.
	ExceptionRows bool
	// MoreExceptions is set in the result of a read if Exceptions is incomplete. It is not stored.
	MoreExceptions bool
	// AlertPercents holds the percentages of its maximum at which a subject causes an event, in ascending order.
	AlertPercents []int
	// AlertOnHold lets a hold cause those events, and not only a command that spends. AlertOnSpend is set if the
	// opposite, which is the default, was stated.
	AlertOnHold, AlertOnSpend bool

	Per Period
	// PerCount, if above 1, makes a period that many times Per. It requires an Anchor.
	PerCount int
	// Zone is the IANA time zone of the period boundaries.
	Zone string
	// Anchor, if not zero, is the start of one period; see [Cycle]. Otherwise periods follow the calendar.
	Anchor time.Time
	// Starts and Ends bound the time in which the limit is active; zero means unbounded. Paused deactivates it.
	Starts, Ends time.Time
	Paused       bool
	// AllRegions makes the other regions of a budget that lists the limit create a copy, which also has Copied set.
	AllRegions, Copied bool
	// Version increases with each change.
	Version uint64
}

// Active reports whether the limit is active at the given time.
func (l *Limit) Active(now time.Time) bool {
	return !l.Paused && !now.Before(l.Starts) && (l.Ends.IsZero() || now.Before(l.Ends))
}

// Attributes returns the attributes of an encoded subject; see [Use.Subject].
func (l *Limit) Attributes(subject string) []Attribute {
	attributes := make([]Attribute, len(l.By))
	for i, name := range l.By {
		attributes[i].Name = name
		attributes[i].Value, subject, _ = strings.Cut(subject, subjectSeparator)
	}
	return attributes
}

// Use records that a reservation counts against a limit. The amount used is derived from the reservation's Leg.
type Use struct {
	Limit string
	// Created is the limit's creation time. Window is the start of the period that the use counts in; releases and
	// refunds are credited to that period.
	Created, Window time.Time
	// Of is a bit mask over the attempt's attributes. Bit i is set if attribute i is part of the subject.
	Of uint8
	// Money is set if the limit counts amounts rather than uses.
	Money bool
	// Fold and FoldAddresses are copied from the limit.
	Fold, FoldAddresses bool
	// AlertOnSpend is set if the limit had such alerts at the hold. Other settlements need not read their limits.
	AlertOnSpend bool
}

// Count returns the leg's usage of the limit. For a monetary limit, that is the held and committed amount less refunds.
// For a limit on uses, it is 1 if that amount is positive, and otherwise 0.
func (u *Use) Count(l *Leg) int64 {
	n := l.Held + l.Committed - l.Reversed
	if !u.Money && n > 0 {
		return 1
	}
	return n
}

// Subject returns the encoded subject of the use, given the attempt's attributes.
func (u *Use) Subject(attributes []Attribute) string {
	values := make([]string, 0, MaxAttributes)
	for i, a := range attributes {
		switch {
		case u.Of&(1<<i) == 0:
		case u.Folds(a):
			values = append(values, fold(a.Value))
		default:
			values = append(values, a.Value)
		}
	}
	return strings.Join(values, subjectSeparator)
}

// ViewOf returns a LimitView for each active limit, for a command that opens an attempt. It rejects the command if it
// lacks an attribute that a limit requires. The caller must fill in LimitView.Left.
func ViewOf(limits []*Limit, attributes []Attribute, now time.Time) ([]LimitView, *Rejection) {
	return ActiveAt(limits, now).Views(attributes)
}

// ActiveLimits holds the limits that are active at one time, with their periods. The commands of a batch share it,
// because finding a period in a time zone is expensive.
type ActiveLimits []LimitView

// ActiveAt returns the limits that are active at now.
func ActiveAt(limits []*Limit, now time.Time) ActiveLimits {
	active := make(ActiveLimits, 0, len(limits))
	for _, l := range limits {
		if !l.Active(now) {
			continue
		}

		start, _ := l.Window(now)
		active = append(active, LimitView{Limit: l, Use: Use{
			Limit: l.Name, Created: l.Created, Window: start, Money: l.Currency != "", Fold: l.Fold, FoldAddresses: l.FoldAddresses,
			AlertOnSpend: !l.AlertOnHold && len(l.AlertPercents) > 0,
		}})
	}
	return active
}

// Views returns a LimitView for each of the limits that applies to a command with these attributes; see [ViewOf].
func (active ActiveLimits) Views(attributes []Attribute) ([]LimitView, *Rejection) {
	views := make([]LimitView, 0, len(active))
	for _, v := range active {
		var missing string
		switch v.Use.Of, missing = v.Limit.subjectMask(attributes); {
		case missing == "":
			views = append(views, v)
		case !v.Limit.SkipMissing:
			return nil, Invalid("attributes."+missing, "", fmt.Sprintf("an identifier of 1 to %d bytes", MaxIDBytes), "is missing: limit "+v.Limit.Name+" counts by it")
		}
	}
	return views, nil
}

// LimitView is the state of a limit that a decision reads.
type LimitView struct {
	// Limit is nil if the limit was deleted.
	Limit *Limit
	Use   Use
	// Left is the subject's remaining allowance. It is negative if the maximum was lowered below the usage.
	Left int64
	// Exception is the exception that applies to the subject, if that has a row of its own. Its Subject is not set.
	Exception *Exception
}

// maximum returns the maximum of the subject that attributes identify.
func (v *LimitView) maximum(attributes []Attribute) int64 {
	if v.Exception != nil {
		return v.Exception.Max
	}
	return v.Limit.MaxOf(v.Use.Subject(attributes))
}

// LimitReached describes a limit that rejected a command.
type LimitReached struct {
	Limit string
	// Subject holds the attributes that identify the subject. It is empty for a global limit.
	Subject []Attribute
	// Left and Max are in uses, or in minor units if Currency is set.
	Left, Max int64
	Currency  string
	// Renews is the start of the next period, or zero if the limit never resets.
	Renews time.Time
}

// String returns a description for error messages.
func (r *LimitReached) String() string {
	unit, scope := "uses", "(global)"
	if r.Currency != "" {
		unit = "minor units of " + r.Currency
	}
	if len(r.Subject) > 0 {
		labels := make([]string, len(r.Subject))
		for i, a := range r.Subject {
			labels[i] = a.Name + " " + a.Value
		}
		scope = "for " + strings.Join(labels, ", ")
	}
	text := fmt.Sprintf("limit %s %s has %d of %d %s left", r.Limit, scope, max(0, r.Left), r.Max, unit)
	if !r.Renews.IsZero() {
		text += " until " + r.Renews.UTC().Format(time.RFC3339)
	}
	return text
}

// checkUsage returns a rejection that lists every limit that would be exceeded, or nil. additional[i] is the usage to
// add to limits[i]; zero or less always passes.
func checkUsage(limits []LimitView, additional []int64, attributes []Attribute, now time.Time) *Rejection {
	var reached []LimitReached
	for i := range limits {
		v := &limits[i]
		if additional[i] <= 0 || additional[i] <= v.Left || v.Limit == nil || !v.Limit.Active(now) {
			continue
		}
		r := LimitReached{Limit: v.Limit.Name, Left: v.Left, Max: v.maximum(attributes), Currency: v.Limit.Currency}
		for j, a := range attributes {
			if v.Use.Of&(1<<j) != 0 {
				r.Subject = append(r.Subject, a)
			}
		}
		// A reclaim or reinstatement may count in a period that has already ended. Report no renewal time for it.
		if _, end := v.Limit.Window(v.Use.Window); end.After(now) {
			r.Renews = end
		}
		reached = append(reached, r)
	}
	if reached == nil {
		return nil
	}
	return limitRejection(reached)
}

func limitRejection(reached []LimitReached) *Rejection {
	messages := make([]string, len(reached))
	for i := range reached {
		messages[i] = reached[i].String()
	}
	return &Rejection{Code: LimitReachedCode, Limits: reached, Message: strings.Join(messages, "; ")}
}

// CheckAttributes validates a command's attributes, which must be sorted by name.
func CheckAttributes(attributes []Attribute) *Rejection {
	if len(attributes) > MaxAttributes {
		return Invalid("attributes", fmt.Sprint(len(attributes)), fmt.Sprint(MaxAttributes), "exceeds the maximum count")
	}
	for i, a := range attributes {
		if r := checkAttributeName("attributes", a.Name); r != nil {
			return r
		}
		if i > 0 && attributes[i-1].Name >= a.Name {
			return Invalid("attributes."+a.Name, Excerpt(a.Value), "one value per name", "is repeated")
		}
		if r := checkID(a.Name, a.Value); r != nil {
			r.Field = "attributes." + r.Field
			return r
		}
	}
	return nil
}

func checkAttributeName(field, name string) *Rejection {
	disallowed := func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '_' && c != '-' }
	if name != "" && len(name) <= MaxAttributeName && !strings.ContainsFunc(name, disallowed) {
		return nil
	}
	allowed := fmt.Sprintf("a name of 1 to %d of the characters a-z, 0-9, _ and -", MaxAttributeName)
	return Invalid(field, Excerpt(name), allowed, "is not a valid attribute name")
}

// Check validates the limit's definition.
func (l *Limit) Check() *Rejection {
	if r := checkID("limit", l.Name); r != nil {
		return r
	}
	if strings.Contains(l.Name, ",") { // commas separate the names in a budget's list of limits
		return Invalid("limit", Excerpt(l.Name), "a name without commas", "contains a comma")
	}
	if l.Currency != "" {
		if r := CheckUnit("currency", l.Currency); r != nil {
			return r
		}
	}
	if len(l.By) > MaxAttributes {
		return Invalid("by", fmt.Sprint(len(l.By)), fmt.Sprint(MaxAttributes), "exceeds the maximum count")
	}
	for i, name := range l.By {
		if r := checkAttributeName("by", name); r != nil {
			return r
		}
		if i > 0 && l.By[i-1] >= name {
			return Invalid("by", Excerpt(name), "each attribute once, sorted", "is repeated or out of order")
		}
	}
	if l.Max < 0 || l.Max > MaxSum {
		return Invalid("max", itoa(l.Max), fmt.Sprintf("0 to %d", int64(MaxSum)), "is out of range")
	}
	if r := l.checkExceptions(); r != nil {
		return r
	}
	if !l.Per.Valid() {
		return Invalid("per", l.Per.String(), "HOUR, DAY, WEEK, MONTH, YEAR, or unset to never reset", "is not a valid period")
	}
	if r := checkZone(l.Zone); r != nil {
		return r
	}
	if r := l.checkOptions(); r != nil {
		return r
	}
	if r := l.checkPerCount(); r != nil {
		return r
	}
	if r := l.checkAlerts(); r != nil {
		return r
	}
	if !l.Ends.IsZero() && !l.Ends.After(l.Starts) {
		return Invalid("ends", l.Ends.UTC().Format(time.RFC3339), "after the start time, "+l.Starts.UTC().Format(time.RFC3339), "is too early")
	}
	return nil
}
