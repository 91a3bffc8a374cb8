package approval

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Aliases holds, for each actor whom an identity provider has verified, all the names that it has given for them, such as
// their subject and their addresses. Other actors, such as the holders of a token file, have no entry.
type Aliases map[string][]string

// same reports whether two actors are one person.
func (all Aliases) same(a, b string) bool {
	namesA, namesB := all[a], all[b]

	// A provider spells an account's subject the same way each time, and two accounts' subjects may differ only in case.
	bothVerified := len(namesA) > 0 && len(namesB) > 0
	if bothVerified {
		return overlap(namesA, namesB)
	}
	return overlap(folded(a, namesA), folded(b, namesB))
}

// among reports whether an actor is the same person as one of the others.
func (all Aliases) among(actor string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool { return all.same(actor, other) })
}

// countedTwice returns an approver of r who is also a proposer or an earlier approver, or "". Such an approval was given
// under release 0.4.0, or before the provider linked the two names.
func (all Aliases) countedTwice(r *Request) string {
	counted := slices.Clone(r.Proposers)
	for _, approver := range r.Approvers() {
		if all.among(approver, counted) {
			return approver
		}
		counted = append(counted, approver)
	}
	return ""
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// folded returns the names of an actor for comparison. IŞIK is the capital form of Işık, so a dotless ı counts as i. FoldPerson
// cannot do that, because stored sums have its result as their key.
func folded(actor string, aliases []string) (names []string) {
	for _, name := range append([]string{actor}, aliases...) {
		names = append(names, strings.ReplaceAll(FoldPerson(name), "ı", "i"))
	}
	return names
}

// FoldPerson returns the person behind an actor, in a form that is the same however their name is typed: without case,
// accents, invisible characters or differences of Unicode form. An API key, named PERSON/KEY, counts as its person.
func FoldPerson(actor string) string {
	name, _, _ := strings.Cut(actor, "/")
	name = strings.ReplaceAll(name, "%25", "%") // a provider's names are escaped, and a token file's need not be
	name = cases.Fold().String(norm.NFKD.String(name))

	name = strings.Map(func(r rune) rune {
		isAccent := r >= '\u0300' && r <= '\u036f' // the marks of other scripts are vowels, which tell names apart
		if isAccent || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, name)
	return strings.TrimSpace(name)
}
