package convert

import (
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// omissionText encodes an omission for another node, as the path of its field where it has one.
func omissionText(o ledger.Omission) string {
	switch o.Kind {
	case ledger.OmitsPayment:
		return "payment"
	case ledger.StatesZero:
		return "amount_minor=0"
	}
	return o.Field()
}

// readOmission is the inverse of omissionText. It drops a text that it does not know, for which [ReadCommand] then rejects
// the message.
func readOmission(text string) ledger.Omission {
	var o ledger.Omission
	if _, rest, hasItem := strings.Cut(text, "["); hasItem {
		index, _, _ := strings.Cut(rest, "]")
		item, _ := strconv.ParseInt(index, 10, 32)
		o.Item = int32(item)
	}

	for o.Kind = range ledger.OmissionKinds {
		if omissionText(o) == text {
			return o
		}
	}
	return ledger.Omission{}
}
