package privacy

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxValuesPerName keeps an attribute that differs on every order from crowding out the others.
	maxValuesPerName = 64
	// maxTaskBytes is the size of a task's row above which it learns nothing more.
	maxTaskBytes = 64 << 10
	// distinctiveBytes is the length from which a value is unlikely to mean something else in a text.
	distinctiveBytes = 8
)

func (r *run) subject() ledger.Attribute { return r.task.Values[0].Attribute }

// NamesSame reports whether two attributes name the same person.
func NamesSame(a, b ledger.Attribute) bool {
	if a.IsAddress() {
		return a.Name == b.Name && strings.EqualFold(strings.TrimSpace(a.Value), strings.TrimSpace(b.Value))
	}
	return a == b
}

// hasSubject reports whether one of the attributes names the subject.
func (r *run) hasSubject(attributes []ledger.Attribute) bool {
	return slices.ContainsFunc(attributes, func(a ledger.Attribute) bool { return NamesSame(a, r.subject()) })
}

func (r *run) hasRoom(items int) bool {
	return items < schema.MaxErasureItems && len(schema.EncodeErasure(r.task)) < maxTaskBytes
}

// learn adds an attribute of one of the subject's orders.
func (r *run) learn(a ledger.Attribute) {
	isSomebodyElse := a.Name == r.subject().Name && !NamesSame(a, r.subject())
	if !a.Personal(r.keep) || isSomebodyElse {
		return
	}
	sameName := 0
	for _, v := range r.task.Values {
		if v.Attribute == a {
			return
		}
		if v.Name == a.Name {
			sameName++
		}
	}
	if sameName >= maxValuesPerName || !r.hasRoom(len(r.task.Values)) {
		note(&r.task.Remaining, "counters and texts with some of the many values of "+a.Name)
		return
	}
	r.task.Values = append(r.task.Values, schema.PersonalValue{Attribute: a})
}

// learnWallet adds a budget that may be a wallet of the subject.
func (r *run) learnWallet(name string) {
	if name != "" && !slices.Contains(r.task.Wallets, name) && r.hasRoom(len(r.task.Wallets)) {
		r.task.Wallets = append(r.task.Wallets, name)
	}
}

// markShared records the attributes of somebody else's order.
func (r *run) markShared(attributes []ledger.Attribute) {
	for _, a := range attributes {
		for i := range r.task.Values {
			v := &r.task.Values[i]
			v.Shared = v.Shared || v.Name == a.Name && schema.Folded(v.Value) == schema.Folded(a.Value)
		}
	}
}

// own returns the values that identify only the subject, and optionally their folded forms.
func (r *run) own(folded bool) iter.Seq[ledger.Attribute] {
	return func(yield func(ledger.Attribute) bool) {
		for _, v := range r.task.Values {
			isOwn := !v.Shared || NamesSame(v.Attribute, r.subject())
			if isOwn && !yield(v.Attribute) {
				return
			}
			if !folded || v.Shared {
				continue
			}
			if f := schema.Folded(v.Value); f != v.Value && f != "" && !yield(ledger.Attribute{Name: v.Name, Value: f}) {
				return
			}
		}
	}
}

// customers returns the subject's customer IDs.
func (r *run) customers() (ids []string) {
	for v := range r.own(false) {
		if v.Name == ledger.CustomerAttribute {
			ids = append(ids, v.Value)
		}
	}
	return ids
}

func (r *run) isCustomer(id string) bool { return slices.Contains(r.customers(), id) }

// owns reports whether the subject of a limit has one of the own values. An empty name matches every name.
func (r *run) owns(subject []ledger.Attribute) bool {
	for v := range r.own(true) {
		if slices.Contains(subject, v) || slices.Contains(subject, ledger.Attribute{Value: v.Value}) {
			return true
		}
	}
	return false
}

func distinctive(value string) bool { return len(value) >= distinctiveBytes }

// scrub replaces the own values in the texts, and returns the original texts that had one.
func (r *run) scrub(texts ...*string) (found string) {
	for _, text := range texts {
		original := *text
		for v := range r.own(true) {
			*text = replaceValue(*text, v)
		}
		if *text != original {
			found += original + "\n"
		}
	}
	return strings.TrimSuffix(found, "\n")
}

// replaceValue replaces an attribute's value where it is a whole word. A short value, such as 42, is replaced only
// after the attribute's name.
func replaceValue(text string, a ledger.Attribute) string {
	for from := 0; ; {
		i := indexValue(text[from:], a.Value)
		if i < 0 {
			return text
		}
		before, after := text[:from+i], text[from+i+len(a.Value):]
		from += i + 1
		label := strings.TrimSuffix(strings.ToLower(strings.TrimRight(before, ` ":=\`)), "id")
		named := strings.HasSuffix(strings.TrimRight(label, "_ "), strings.TrimSuffix(a.Name, "_id"))
		previous, _ := utf8.DecodeLastRuneInString(strings.TrimSuffix(before, "."))
		next, _ := utf8.DecodeRuneInString(strings.TrimPrefix(after, "."))
		if (named || distinctive(a.Value)) && !inWord(previous) && !inWord(next) {
			text, from = before+ledger.ErasedAttribute+after, len(before)+len(ledger.ErasedAttribute)
		}
	}
}

// indexValue is like strings.Index, but ignores the case of an e-mail address, as people who type one do.
func indexValue(text, value string) int {
	if !strings.Contains(value, "@") || !strings.Contains(text, "@") {
		return strings.Index(text, value)
	}

	for i := range len(text) - len(value) + 1 {
		if strings.EqualFold(text[i:i+len(value)], value) {
			return i
		}
	}
	return -1
}

func inWord(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) || c == '-' || c == '_' }

func describe(subject []ledger.Attribute) string {
	labels := make([]string, len(subject))
	for i, a := range subject {
		labels[i] = strings.TrimSpace(a.Name + " " + a.Value)
	}
	return strings.Join(labels, ", ")
}
