package convert

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// Nodes of the last release send and expect these texts.
func TestOmissionsKeepTheirTexts(t *testing.T) {
	texts := map[string]ledger.Omission{
		"":                      {},
		"payment":               {Kind: ledger.OmitsPayment},
		"amount_minor=0":        {Kind: ledger.StatesZero},
		"revision":              {Kind: ledger.OmitsRevision},
		"amount_minor":          {Kind: ledger.OmitsAmount},
		"payment_id":            {Kind: ledger.OmitsPaymentID},
		"code_type":             {Kind: ledger.OmitsCodeType},
		"lines[12].price_minor": {Kind: ledger.OmitsPriceOfLine, Item: 12},
		"benefits[0].code_type": {Kind: ledger.OmitsCodeTypeOfBenefit},
		"lines":                 {Kind: ledger.OmitsLines},       // which the last release refuses as unknown
		"operation_id":          {Kind: ledger.OmitsOperationID}, // as above
	}
	if len(texts) != int(ledger.OmissionKinds) {
		t.Errorf("%d of %d kinds have a text", len(texts), ledger.OmissionKinds)
	}

	for text, o := range texts {
		if got := omissionText(o); got != text {
			t.Errorf("%+v is sent as %q, want %q", o, got, text)
		}
		if got := readOmission(text); got != o {
			t.Errorf("%q is read as %+v, want %+v", text, got, o)
		}
	}
}

func TestUnknownOmissionIsRejected(t *testing.T) {
	m := ForwardedOf(&ledger.Command{Op: ledger.OpSettle, Key: ledger.ChargeKey("shop", "j")})
	m.Omitted = "lines[1].colour"

	if c, err := ReadCommand(m); err == nil {
		t.Errorf("the command is read with %+v", c.Omitted)
	}
}
