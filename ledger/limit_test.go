package ledger

import (
	"fmt"
	"strings"
	"testing"
)

// Check rejects ambiguous names, exceptions without a valid subject, and oversized limits.
func TestCheckLimit(t *testing.T) {
	long := strings.Repeat("x", MaxIDBytes-4)
	most := Limit{Name: "long", By: []string{"a", "b", "c"}}
	for i := range MaxExceptions {
		most.Exceptions = append(most.Exceptions, Exception{Subject: []Attribute{{"a", fmt.Sprint(long, i)}, {"b", long}, {"c", long}}})
	}
	by := func(names ...string) Limit {
		l := Limit{Name: "once", By: []string{"customer"}}
		for i, name := range names {
			l.Exceptions = append(l.Exceptions, Exception{Subject: []Attribute{{name, "c1"}}, Max: int64(i)})
		}
		return l
	}
	for want, l := range map[string]Limit{
		`limit "a,b" contains a comma (allowed: a name without commas)`:                                 {Name: "a,b"}, // would parse as two names in a budget's list
		`exceptions "customer=c1" is repeated (allowed: one maximum for each subject)`:                  by("customer", "customer"),
		`exceptions "code=c1" is not a subject of limit once (allowed: a value for each of customer)`:   by("code"),
		"exceptions 65766 bytes exceeds the maximum size (allowed: 65536 bytes of attributes in total)": most,
	} {
		if r := l.Check(); r == nil || r.Reason() != want {
			t.Errorf("limit %s: %v, want %s", l.Name, r, want)
		}
	}
}
