package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Bounds of limits and attributes.
const (
	// MaxAttributes is how many attributes a command may carry, and MaxLimits how many
	// limits a budget or wallet may have.
	MaxAttributes = 8
	MaxLimits     = 8
	// MaxAttributeName is the longest name of an attribute, in bytes. A value is as long as
	// an identifier may be.
	MaxAttributeName = 64
	// MaxExceptions is how many subjects of a limit may have a maximum of their own, and
	// MaxExceptionBytes how long their attributes may be together.
	MaxExceptions     = 256
	MaxExceptionBytes = 64 << 10
)

// Attribute says something of what a command is for, such as its customer.
type Attribute struct{ Name, Value string }

// subjectSeparator stands between the values of a subject. No value holds it, since it is a
// control character.
const subjectSeparator = "\x1f"

// Limit bounds how much each of its subjects may take within a period, over all budgets and
// wallets that list it. What is held, spent and not refunded counts.
type Limit struct {
	Tenant, Name string
	// Created tells it from an earlier limit of that name.
	Created time.Time
	// Currency of the money that it counts; empty: it counts uses, one a reservation.
	Currency string
	// By names the attributes whose values make a subject, sorted; none: all share one
	// maximum.
	By []string
	// Max is what each subject may take in a period. Exceptions have another one.
	Max        int64
	Exceptions []Exception
	Per        Period
	// Zone is the time zone that periods begin in, an IANA name.
	Zone string
	// Starts and Ends bound when it counts; zero: always. Paused: it counts nothing now.
	Starts, Ends time.Time
	Paused       bool
	// Version counts its changes.
	Version uint64
}

// Exception is a subject with a maximum of its own. It has the attributes that the limit counts
// by, sorted.
type Exception struct {
	Subject []Attribute
	Max     int64
}

// Counts reports whether the limit counts what is taken at a time.
func (l *Limit) Counts(now time.Time) bool {
	return !l.Paused && !now.Before(l.Starts) && (l.Ends.IsZero() || now.Before(l.Ends))
}

// MaxOf is the maximum of a subject.
func (l *Limit) MaxOf(subject string) int64 {
	if len(l.Exceptions) == 0 {
		return l.Max
	}
	values := strings.Split(subject, subjectSeparator)
	for i := range l.Exceptions {
		if e := &l.Exceptions[i]; slices.EqualFunc(e.Subject, values, func(a Attribute, v string) bool { return a.Value == v }) {
			return e.Max
		}
	}
	return l.Max
}

// Use is what a reservation takes of one limit. How much follows from its leg.
type Use struct {
	Limit string
	// Created is the limit's, Window where the period begins that the use belongs to: what is
	// returned goes back there.
	Created, Window time.Time
	// Of has a bit for each of the attempt's attributes whose value is part of the subject.
	Of uint8
	// Money: it counts money, and not uses.
	Money bool
}

// Count is how much a leg takes of the limit: what is held and spent, or one use as long as
// that is anything.
func (u *Use) Count(l *Leg) int64 {
	n := l.Held + l.Committed - l.Reversed
	if !u.Money && n > 0 {
		return 1
	}
	return n
}

// Subject is whose use it is, given the attributes of its attempt.
func (u *Use) Subject(attributes []Attribute) string {
	values := make([]string, 0, MaxAttributes)
	for i, a := range attributes {
		if u.Of&(1<<i) != 0 {
			values = append(values, a.Value)
		}
	}
	return strings.Join(values, subjectSeparator)
}

// ViewOf says which limits count what an opening command takes. One that asks for an attribute
// which the command does not carry refuses it. What is left of them is for the caller to see.
func ViewOf(limits []*Limit, attributes []Attribute, now time.Time) ([]LimitView, *Rejection) {
	views := make([]LimitView, 0, len(limits))
	for _, l := range limits {
		if !l.Counts(now) {
			continue
		}
		start, _ := l.Window(now)
		u := Use{Limit: l.Name, Created: l.Created, Window: start, Money: l.Currency != ""}
		for _, name := range l.By {
			at := slices.IndexFunc(attributes, func(a Attribute) bool { return a.Name == name })
			if at < 0 {
				return nil, invalid("attributes."+name, "", fmt.Sprintf("an identifier of 1 to %d bytes", MaxIDBytes), "is missing: limit "+l.Name+" counts by it")
			}
			u.Of |= 1 << at
		}
		views = append(views, LimitView{Limit: l, Use: u})
	}
	return views, nil
}

// LimitView is what a decision sees of a limit.
type LimitView struct {
	// Limit is nil where it was deleted.
	Limit *Limit
	Use   Use
	// Left is how much the subject may still take of it, negative where the maximum was
	// lowered below what is taken.
	Left int64
}

// LimitReached says which limit refused a command, whose it is, what is left of it, and when it
// starts anew.
type LimitReached struct {
	Limit string
	// Subject has the attributes that the limit counts by; none: it is everybody's.
	Subject []Attribute
	// Left of Max: uses, or minor units of Currency.
	Left, Max int64
	Currency  string
	// Renews is when the next period begins; zero: never.
	Renews time.Time
}

// String says it in words.
func (r *LimitReached) String() string {
	unit, whose := "uses", "of everybody"
	if r.Currency != "" {
		unit = "minor units of " + r.Currency
	}
	if len(r.Subject) > 0 {
		of := make([]string, len(r.Subject))
		for i, a := range r.Subject {
			of[i] = a.Name + " " + a.Value
		}
		whose = "of " + strings.Join(of, ", ")
	}
	text := fmt.Sprintf("limit %s %s has %d of %d %s left", r.Limit, whose, max(0, r.Left), r.Max, unit)
	if !r.Renews.IsZero() {
		text += " until " + r.Renews.UTC().Format(time.RFC3339)
	}
	return text
}

// refusedBy names all limits that a change does not fit: wanted[i] is how much it takes of
// limits[i]. It is nil where all have room. What is not taken anew always fits.
func refusedBy(limits []LimitView, wanted []int64, attributes []Attribute, now time.Time) *Rejection {
	var reached []LimitReached
	for i := range limits {
		v := &limits[i]
		if wanted[i] <= 0 || wanted[i] <= v.Left || v.Limit == nil || !v.Limit.Counts(now) {
			continue
		}
		r := LimitReached{Limit: v.Limit.Name, Left: v.Left, Max: v.Limit.MaxOf(v.Use.Subject(attributes)), Currency: v.Limit.Currency}
		for j, a := range attributes {
			if v.Use.Of&(1<<j) != 0 {
				r.Subject = append(r.Subject, a)
			}
		}
		if _, end := v.Limit.Window(v.Use.Window); end.After(now) { // what is taken again may be of a period that has passed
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
	words := make([]string, len(reached))
	for i := range reached {
		words[i] = reached[i].String()
	}
	return &Rejection{Code: LimitReachedCode, Limits: reached, Message: strings.Join(words, "; ")}
}

// CheckAttributes refuses attributes that no command may carry. They must be sorted.
func CheckAttributes(attributes []Attribute) *Rejection {
	if len(attributes) > MaxAttributes {
		return invalid("attributes", fmt.Sprint(len(attributes)), fmt.Sprint(MaxAttributes), "are too many")
	}
	for i, a := range attributes {
		if r := checkAttributeName("attributes", a.Name); r != nil {
			return r
		}
		if i > 0 && attributes[i-1].Name >= a.Name {
			return invalid("attributes."+a.Name, clip(a.Value), "one value a name", "comes twice")
		}
		if r := checkID(a.Name, a.Value); r != nil {
			r.Field = "attributes." + r.Field
			return r
		}
	}
	return nil
}

func checkAttributeName(field, name string) *Rejection {
	foreign := func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '_' && c != '-' }
	if name != "" && len(name) <= MaxAttributeName && !strings.ContainsFunc(name, foreign) {
		return nil
	}
	allowed := fmt.Sprintf("a name of 1 to %d of the characters a-z, 0-9, _ and -", MaxAttributeName)
	return invalid(field, clip(name), allowed, "is no name of an attribute")
}

// Check refuses a limit that can never be right.
func (l *Limit) Check() *Rejection {
	if r := checkID("limit", l.Name); r != nil {
		return r
	}
	if strings.Contains(l.Name, ",") { // which stands between the names of a budget's limits
		return invalid("limit", clip(l.Name), "a name without commas", "holds a comma")
	}
	if l.Currency != "" {
		if r := CheckUnit("currency", l.Currency); r != nil {
			return r
		}
	}
	if len(l.By) > MaxAttributes {
		return invalid("by", fmt.Sprint(len(l.By)), fmt.Sprint(MaxAttributes), "are too many")
	}
	for i, name := range l.By {
		if r := checkAttributeName("by", name); r != nil {
			return r
		}
		if i > 0 && l.By[i-1] >= name {
			return invalid("by", clip(name), "each attribute once, sorted", "comes twice, or too late")
		}
	}
	if l.Max < 0 || l.Max > MaxSum {
		return invalid("max", itoa(l.Max), fmt.Sprintf("0 to %d", int64(MaxSum)), "is out of range")
	}
	if r := l.checkExceptions(); r != nil {
		return r
	}
	if !l.Per.Valid() {
		return invalid("per", l.Per.String(), "HOUR, DAY, WEEK, MONTH, YEAR, or none for ever", "is no period")
	}
	if _, err := zone(l.Zone); err != nil {
		return invalid("time_zone", clip(l.Zone), "a name of the time zone database, such as America/Sao_Paulo", "is unknown")
	}
	if !l.Ends.IsZero() && !l.Ends.After(l.Starts) {
		return invalid("ends", l.Ends.UTC().Format(time.RFC3339), "after it starts, "+l.Starts.UTC().Format(time.RFC3339), "is too early")
	}
	return nil
}

// CheckSubject refuses attributes that are not just those by which the limit counts.
func (l *Limit) CheckSubject(subject []Attribute) *Rejection {
	if len(l.By) == 0 || !slices.EqualFunc(subject, l.By, func(a Attribute, name string) bool { return a.Name == name }) {
		return invalid("exceptions", clip(canonicalAttributes(subject)), "a value for each of "+cmp.Or(strings.Join(l.By, ", "), "no attributes"), "is no subject of limit "+l.Name)
	}
	return CheckAttributes(subject)
}

func (l *Limit) checkExceptions() *Rejection {
	if len(l.Exceptions) > MaxExceptions {
		return invalid("exceptions", fmt.Sprint(len(l.Exceptions)), fmt.Sprint(MaxExceptions), "are too many")
	}
	size, seen := 0, map[string]bool{}
	for _, e := range l.Exceptions {
		if r := l.CheckSubject(e.Subject); r != nil {
			return r
		}
		if e.Max < 0 || e.Max > MaxSum {
			return invalid("exceptions", itoa(e.Max), fmt.Sprintf("0 to %d", int64(MaxSum)), "is out of range")
		}
		subject := canonicalAttributes(e.Subject)
		if seen[subject] {
			return invalid("exceptions", clip(subject), "one maximum for each subject", "comes twice")
		}
		seen[subject] = true
		if size += len(subject); size > MaxExceptionBytes {
			return invalid("exceptions", fmt.Sprintf("%d bytes", size), fmt.Sprintf("%d bytes of attributes in all", MaxExceptionBytes), "are too long")
		}
	}
	return nil
}
