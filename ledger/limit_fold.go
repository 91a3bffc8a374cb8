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

// fold returns the form in which a folding limit compares an attribute value: in Unicode normalization form KC, case
// folded, and without invisible format characters or surrounding white space. A result that has grown beyond
// MaxIDBytes is replaced by its digest.
//
// Counter keys depend on the result, so the rule must never change. Unicode keeps it stable for assigned characters.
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

// Folded returns a copy of exceptions in the form that l stores and compares them.
func (l *Limit) Folded(exceptions []Exception) []Exception {
	out := slices.Clone(exceptions)
	for i := 0; l.Fold && i < len(out); i++ {
		out[i].Subject = slices.Clone(out[i].Subject)
		for j, a := range out[i].Subject {
			out[i].Subject[j].Value = fold(a.Value)
		}
	}
	return out
}

// Format3Feature names the option of l that requires store format 3, or returns "".
func (l *Limit) Format3Feature() string {
	switch {
	case l.Fold:
		return "a limit that folds its attributes"
	case l.SkipMissing:
		return "a limit that skips missing attributes"
	case !l.Anchor.IsZero():
		return "a limit with an anchor"
	}
	return ""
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
