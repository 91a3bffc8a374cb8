package ledger

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Folds reports whether the use counts all spellings of an attribute's value as one.
func (u *Use) Folds(a Attribute) bool { return u.Fold || u.FoldAddresses && a.IsAddress() }

// MayCountAddresses reports whether [Limit.FoldAddresses] would make a difference to the limit.
func (l *Limit) MayCountAddresses() bool {
	mayBeAddress := func(name string) bool { return name != CustomerAttribute }
	return !l.Fold && slices.ContainsFunc(l.By, mayBeAddress)
}

// fold normalizes an attribute value for a limit that folds it. The result is in Unicode normalization form KC,
// case folded, and without invisible format characters or surrounding white space. A result that is longer than
// MaxIDBytes is replaced by its digest.
//
// Stored counter keys depend on the result, so this function must never change. Unicode guarantees that the
// normalization and case folding of an assigned character stay the same in later versions.
func fold(value string) string {
	if !strings.ContainsFunc(value, func(c rune) bool { return c >= utf8.RuneSelf }) {
		return strings.ToLower(strings.TrimSpace(value))
	}
	visible := strings.Map(func(c rune) rune {
		if unicode.Is(unicode.Cf, c) {
			return -1
		}
		return c
	}, value)
	folded := strings.TrimSpace(norm.NFKC.String(cases.Fold().String(norm.NFKC.String(visible))))
	if len(folded) > MaxIDBytes {
		return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(folded)))
	}
	return folded
}

// checkOptions validates Fold, SkipMissing and Anchor.
func (l *Limit) checkOptions() *Rejection {
	switch {
	case l.Fold && len(l.By) == 0:
		return Invalid("fold", "true", "false for a global limit", "requires an attribute in by")
	case l.SkipMissing && len(l.By) == 0:
		return Invalid("skip_missing", "true", "false for a global limit", "requires an attribute in by")
	case !l.Anchor.IsZero():
		return l.cycle().Check()
	}
	return nil
}

func (l *Limit) cycle() Cycle { return Cycle{Per: l.Per, Anchor: l.Anchor, Zone: l.Zone} }

// subjectMask returns the Use.Of mask for the given attributes, or the name of a required attribute that is missing. A
// value that is empty after folding counts as missing.
func (l *Limit) subjectMask(attributes []Attribute) (mask uint8, missing string) {
	for _, name := range l.By {
		index := slices.IndexFunc(attributes, func(a Attribute) bool { return a.Name == name })
		if index < 0 || l.Fold && fold(attributes[index].Value) == "" {
			return 0, name
		}
		mask |= 1 << index
	}
	return mask, ""
}
