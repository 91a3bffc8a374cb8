package coupon

import (
	"cmp"
	"encoding/json"
	"maps"
	"time"
)

// Keeping returns a record that is not normalized yet, with the fields for which keep is true taken from the stored code.
// used is the number of uses that the code's last record stated.
func (r *Record) Keeping(now time.Time, old *Code, used int64, keep func(field string) bool) Record {
	next := *r

	// A revoked code cannot be redeemed either, so a pause has nothing to change.
	if next.Paused && old.State == Revoked {
		next.State, next.Paused = Revoked, false
	}
	if next.repeats(old) {
		return next
	}

	for _, field := range termFields {
		if keep(field.name) {
			field.take(&next.Terms, &old.Terms)
		}
	}
	switch {
	case r.claimable:
		next.Terms.NoClaims = false
	case r.withheld:
		next.Terms.NoClaims = old.NoClaims
	}

	next.Terms.Payload = keepMembers(next.Terms.Payload, old.Payload, keep)
	if keep("max_uses") {
		next.Terms.Uses = old.maximumOfRecord()
	}
	if keep("used") {
		next.Used = used - old.Origin.Implied
	}
	if keep("customer") && old.Claim.Key == "" { // a claim stays in any case
		next.Holder = old.Holder
	}

	if keep("expired") {
		next.keepEnd(now, old)
	}
	if keep("state") {
		next.keepSwitch(old)
	}
	return next
}

// keepMembers adds to a JSON object those members of another for which keep is true. Their fields are named payload.NAME.
func keepMembers(payload, old string, keep func(field string) bool) string {
	var members map[string]json.RawMessage
	_ = json.Unmarshal([]byte(old), &members) // other payloads have no members
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool { return !keep("payload." + name) })
	if len(members) == 0 {
		return payload
	}

	if err := json.Unmarshal([]byte(cmp.Or(payload, "{}")), &members); err != nil {
		return payload
	}
	merged, _ := json.Marshal(members) // they are valid
	return string(merged)
}

// repeats reports whether r, as it stands, was the last record of a code.
func (r *Record) repeats(old *Code) bool {
	normal := *r
	return normal.Normalize() == nil && normal.origin().Digest == old.Origin.Digest
}

// maximumOfRecord returns the maximum that a record must state to leave the code's as it is.
func (c *Code) maximumOfRecord() int64 {
	if c.hasImportedMaximum() {
		return cmp.Or(c.Origin.Uses, NoUses)
	}
	return cmp.Or(c.Uses, NoUses)
}

// keepEnd keeps a code used up or expired if a state said so, rather than a count or a date.
func (r *Record) keepEnd(now time.Time, old *Code) {
	r.UsedUp = old.Origin.Implied > 0

	end := old.Expires()
	byState := old.State == Expired && (end.IsZero() || end.After(now))
	if byState && r.State != Revoked {
		r.State = Expired
	}
}

// keepSwitch keeps a code paused or revoked.
func (r *Record) keepSwitch(old *Code) {
	r.Paused = old.Paused && !old.pausedHere()
	if old.State == Revoked {
		r.State = Revoked
	}
}

// termFields lists the terms that are kept as they are.
var termFields = []struct {
	name string
	take func(to, from *Terms)
}{
	{"per_customer", func(to, from *Terms) { to.PerCustomer = from.PerCustomer }},
	{"starts", func(to, from *Terms) { to.Starts = from.Starts.UTC() }},
	{"ends", func(to, from *Terms) { to.Ends = from.Ends.UTC() }},
	{"valid_for_ms", func(to, from *Terms) { to.ValidFor = from.ValidFor }},
	{"notice_ms", func(to, from *Terms) { to.Notice = from.Notice }},
	{"claims_per_customer", func(to, from *Terms) { to.ClaimLimit = from.ClaimLimit }},
	{"events", func(to, from *Terms) { to.Events = from.Events }},
	{"fold", func(to, from *Terms) { to.Fold = from.Fold }},
	{"no_claims", func(to, from *Terms) { to.NoClaims = from.NoClaims }},
	{"payload", func(to, from *Terms) { to.Payload = from.Payload }},
}

// Differences names the fields in which a code, with its imported uses, differs from what r alone would create. r is not
// normalized yet.
func (r *Record) Differences(now time.Time, c *Code, used int64) (fields []string) {
	alone := *r
	if r.withheld && c.State != InStock { // no claim gets the code either way
		alone.Terms.NoClaims = c.NoClaims
	}
	_ = alone.Normalize() // even a record that is valid only with its kept fields gets its defaults
	note := func(field string, differs bool) {
		if differs {
			fields = append(fields, field)
		}
	}

	for _, field := range termFields {
		terms := alone.Terms
		field.take(&terms, &c.Terms)
		note(field.name, terms != alone.Terms)
	}

	created := Code{State: alone.State, Terms: alone.Terms}
	note("state", created.StateAt(now) != c.StateAt(now) || alone.Paused != c.Paused)
	note("kind", alone.Kind != c.Kind)
	note("max_uses", alone.Terms.Uses != c.Uses)
	note("used", alone.Used != used)
	note("customer", alone.Holder != c.Holder)
	return fields
}
