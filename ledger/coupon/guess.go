package coupon

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// maxGuessLimit is the largest limit of a policy.
	maxGuessLimit = 100
	// anonymousShoppers is how many shoppers' guesses the commands that identify nobody may make together.
	anonymousShoppers = 10
	// MaxGuesses is the maximum number of failed guesses stored in one row. Beyond that, the oldest are dropped.
	MaxGuesses = anonymousShoppers * maxGuessLimit
)

// GuessPolicy limits how many invalid codes a subject, such as a customer, may try.
type GuessPolicy struct {
	// Limit is the number of distinct refused codes within Window after which a subject must wait.
	Limit  int           `yaml:"limit"`
	Window time.Duration `yaml:"window"`
	// Attributes holds the comma-separated names of the attributes that identify subjects. Each is counted separately.
	Attributes string `yaml:"attributes"`
}

// DefaultGuessPolicy allows each customer and each address ten invalid codes in ten minutes.
func DefaultGuessPolicy() GuessPolicy {
	return GuessPolicy{Limit: 10, Window: 10 * time.Minute, Attributes: ledger.CustomerAttribute + ",address"}
}

// Validate reports every field that is out of range.
func (p GuessPolicy) Validate() error {
	errs := []error{bounds.Check("limit", p.Limit, 1, maxGuessLimit), bounds.Check("window", p.Window, time.Second, 30*24*time.Hour)}
	for name := range strings.SplitSeq(p.Attributes, ",") {
		if ledger.CheckAttributes([]ledger.Attribute{{Name: name, Value: "-"}}) != nil {
			errs = append(errs, fmt.Errorf("attributes is %q (allowed: attribute names separated by commas, such as customer,address)", p.Attributes))
			break
		}
	}
	return errors.Join(errs...)
}

// Subject is a party whose failed guesses are counted, such as a customer or an address. Only its hash is stored.
type Subject struct {
	// Name is the attribute's name, "order" or "anonymous".
	Name string
	Hash uint64
}

// Subjects returns a subject for each of the command's attributes that the policy names. If the command has none of
// those attributes, its order ID is the only subject. An IP address counts without its port, and IPv6 by its /64 network.
func (p GuessPolicy) Subjects(c *ledger.Command) []Subject {
	return p.subjectsIn(make([]Subject, 0, 2), c) // once inlined, the buffer can stay on the caller's stack
}

// subjectsIn is like Subjects, and stores the result in an empty buffer.
func (p GuessPolicy) subjectsIn(subjects []Subject, c *ledger.Command) []Subject {
	for name := range strings.SplitSeq(p.Attributes, ",") {
		if value := ledger.AttributeValue(c.Attributes, name); value != "" {
			subjects = append(subjects, Subject{name, ledger.Hash64(0, c.Key.Tenant, name, guesserOf(name, value))})
		}
	}
	if len(subjects) == 0 && c.Key.Order != "" {
		return append(subjects, Subject{"order", ledger.Hash64(1, c.Key.Tenant, c.Key.Order)})
	}
	return subjects
}

// Anonymous returns the subject that a tenant's commands share if only their order identifies them, or false for any other
// command. A guesser can take a new order ID for each try.
func (p GuessPolicy) Anonymous(c *ledger.Command) (Subject, bool) {
	for name := range strings.SplitSeq(p.Attributes, ",") {
		if ledger.AttributeValue(c.Attributes, name) != "" {
			return Subject{}, false
		}
	}
	return Subject{"anonymous", ledger.Hash64(3, c.Key.Tenant)}, c.Key.Order != ""
}

// ForAnonymous returns the policy for the subject of [GuessPolicy.Anonymous].
func (p GuessPolicy) ForAnonymous() GuessPolicy {
	p.Limit *= anonymousShoppers
	return p
}

// ipv6NetworkBits is the prefix that one subscriber gets, and within which a device chooses its own addresses.
const ipv6NetworkBits = 64

// guesserOf returns the part of an attribute's value that a shopper cannot change at will. An IP address loses its port, and
// an IPv6 address becomes its network. Other values, and customer IDs, stay as they are.
func guesserOf(name, value string) string {
	if name == ledger.CustomerAttribute {
		return value
	}

	address, err := netip.ParseAddr(strings.Trim(value, "[]"))
	if err != nil {
		withPort, err := netip.ParseAddrPort(value)
		if err != nil {
			return value
		}
		address = withPort.Addr()
	}

	// All IPv4-mapped addresses, such as ::ffff:203.0.113.7, are in one IPv6 network.
	address = address.Unmap()
	if address.Is4() {
		return address.String()
	}

	network, _ := address.Prefix(ipv6NetworkBits) // valid for every IPv6 address
	return network.String()
}

// Guess records that a subject presented a code that was refused. Subject and Code are hashes.
type Guess struct {
	Subject, Code uint64
	At            time.Time
}

// Wait returns how long a subject must wait before it may present another code, or 0. The guesses must be ordered by
// time, and may include guesses of other subjects.
func (p GuessPolicy) Wait(guesses []Guess, subject uint64, now time.Time) time.Duration {
	n := 0
	for _, g := range slices.Backward(guesses) {
		if g.Subject != subject {
			continue
		}
		if n++; n == p.Limit {
			return max(0, g.At.Add(p.Window).Sub(now))
		}
	}
	return 0
}

// Blameless reports whether a subject is a customer without a failed guess in the window. Others at the same address
// cannot lock such a customer out.
func (p GuessPolicy) Blameless(guesses []Guess, s Subject, now time.Time) bool {
	p.Limit = 1
	return s.Name == ledger.CustomerAttribute && p.Wait(guesses, s.Hash, now) == 0
}

// Add records a refused code in the list of guesses, drops the expired guesses and returns the new list. A code counts
// once per subject, so a retried request does not count as another guess.
func (p GuessPolicy) Add(guesses []Guess, subject uint64, codeID string, now time.Time) (updated []Guess, changed bool) {
	guess := Guess{Subject: subject, Code: ledger.Hash64(0, codeID), At: now}
	for _, g := range guesses {
		if !g.At.Add(p.Window).After(now) {
			continue
		}
		if g.Subject == guess.Subject && g.Code == guess.Code {
			return guesses, false
		}
		// A node with a faster clock may have written g. Moving the new guess forward keeps the list ordered by time.
		updated, guess.At = append(updated, g), ledger.Later(guess.At, g.At)
	}
	updated = append(updated, guess)
	return updated[max(0, len(updated)-MaxGuesses):], true
}
