package coupon

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// Alphabet holds the characters of generated codes. It omits 0, 1, I, L and O, which look alike.
	Alphabet = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"
	// DefaultPattern is the pattern used if none is given.
	DefaultPattern = "####-####-####"

	placeholder = '#'
)

// Pattern describes generated codes. Each # stands for a random character of Alphabet.
type Pattern struct{ text, canonical string }

// ParsePattern validates a pattern.
func ParsePattern(s string) (Pattern, *ledger.Rejection) {
	p := Pattern{text: norm.NFKC.String(strings.TrimSpace(s))}
	var rej *ledger.Rejection
	if _, rej = Canonical("pattern", s); rej == nil {
		p.canonical, rej = Canonical("pattern", p.text) // check again: the normalized text may exceed the length limit
	}
	if rej == nil && p.Placeholders() == 0 {
		rej = ledger.Invalid("pattern", ledger.Excerpt(s), "a # for each random character, such as SP-####-####", "has no placeholder")
	}
	return p, rej
}

// Placeholders returns the number of random characters.
func (p Pattern) Placeholders() int { return strings.Count(p.canonical, string(placeholder)) }

// Len returns the length in bytes of the canonical form of the pattern's codes.
func (p Pattern) Len() int { return len(p.canonical) }

// Capacity returns how many of a tenant's codes may match the pattern: half of its combinations. The result saturates
// instead of overflowing.
func (p Pattern) Capacity() int64 {
	const base = int64(len(Alphabet))
	combinations := int64(1)
	for range p.Placeholders() {
		if combinations > math.MaxInt64/base {
			break
		}
		combinations *= base
	}
	return combinations / 2
}

// CheckCapacity rejects a request for count more codes if the pattern has no room for them. The argument taken is the
// number of existing codes that match the pattern.
func (p Pattern) CheckCapacity(taken, count int64) *ledger.Rejection {
	room := p.Capacity()
	if count <= room-taken {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.PatternExhausted, Field: "pattern", Value: ledger.Excerpt(p.text),
		Message: fmt.Sprintf("has room for %d more codes, and %d were requested: it allows %d, half of its combinations, and %d are taken", max(0, room-taken), count, room, taken),
	}
}

// Matches reports whether the pattern can generate a code with this text.
func (p Pattern) Matches(text string) bool { return p.intersects(fold(text), false) }

// Overlaps reports whether both patterns can generate the same code.
func (p Pattern) Overlaps(q Pattern) bool { return p.intersects(q.canonical, true) }

// intersects reports whether p can generate the given code, which must be in canonical form. If isPattern is set, that
// string is a pattern instead, and intersects reports whether the two patterns have a code in common.
func (p Pattern) intersects(other string, isPattern bool) bool {
	if len(other) != len(p.canonical) {
		return false
	}
	inAlphabet := func(c byte) bool { return strings.IndexByte(Alphabet, c) >= 0 }
	for i := range len(other) {
		switch a, b := p.canonical[i], other[i]; {
		case a == placeholder && inAlphabet(b), isPattern && b == placeholder && inAlphabet(a):
		case a != b, a == placeholder && !isPattern:
			return false
		}
	}
	return true
}

// Generator returns a function that generates random codes. seed must be secret for the codes to be unpredictable.
func (p Pattern) Generator(seed [32]byte) func() string {
	random := rand.New(rand.NewChaCha8(seed)) // ChaCha8 is cryptographically strong
	return func() string {
		text := []byte(p.text)
		for i, c := range text {
			if c == placeholder {
				text[i] = Alphabet[random.IntN(len(Alphabet))]
			}
		}
		return string(text)
	}
}
