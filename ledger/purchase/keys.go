package purchase

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/google/uuid"

	"github.com/coffer-ledger/coffer/ledger"
)

// Stored commands have these keys, and the clients of release 0.10.0 have derived some of them too. They must never change.

const namePrefix = "payment/"

// NameOf returns the name of a payment, which is also the key of its first grant.
func NameOf(id string) string { return keyOf(namePrefix, id) }

// GrantKey returns the key of a payment's grant, counted from 0. The second month of payment/in-1 is payment-2/in-1.
func (p *Purchase) GrantKey(month int) string {
	if month == 0 {
		return p.Name
	}
	return keyOf(fmt.Sprintf("payment-%d/", month+1), strings.TrimPrefix(p.Name, namePrefix))
}

// CorrectionKey returns the key of the payment's next void or undo.
func (p *Purchase) CorrectionKey() string {
	return "reversal/" + digest(quoted(p.Name), strconv.FormatUint(p.Corrections, 10))
}

// ClientKeys returns the key under which the correction for each reversal is stored, if it is from release 0.10.0.
func (r *Report) ClientKeys() []string {
	keys := make([]string, len(r.Reversals))
	uses := map[string]int{}

	for i, reversal := range r.Reversals {
		uses[reversal.ID]++
		keys[i] = "reversal/" + digest(quoted(r.ID), quoted(reversal.ID), strconv.Itoa(uses[reversal.ID]))
	}
	return keys
}

func keyOf(prefix, id string) string {
	if len(prefix)+len(id) > ledger.MaxIDBytes {
		return prefix + digest(quoted(id))
	}
	return prefix + id
}

// digest returns the UUID of a list of JSON values, as Python writes it.
func digest(values ...string) string {
	return uuid.NewSHA1(uuid.NameSpaceOID, []byte("["+strings.Join(values, ", ")+"]")).String()
}

// quoted returns a JSON string in ASCII, as Python writes it. Stored keys are derived from that form.
func quoted(text string) string {
	const special, escaped = "\"\\\b\f\n\r\t", `"\bfnrt`

	ascii := []byte{'"'}
	for _, unit := range utf16.Encode([]rune(text)) {
		switch i := strings.IndexRune(special, rune(unit)); {
		case i >= 0:
			ascii = append(ascii, '\\', escaped[i])
		case unit < ' ' || unit > '~':
			ascii = fmt.Appendf(ascii, `\u%04x`, unit)
		default:
			ascii = append(ascii, byte(unit))
		}
	}
	return string(append(ascii, '"'))
}
