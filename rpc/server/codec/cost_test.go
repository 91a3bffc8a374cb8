package codec

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// cartOf returns a request whose lines have a tax rate and three tags, and a response with a near miss.
func cartOf(lines, tagBytes int) (*cofferv1.HoldCartRequest, *cofferv1.HoldCartResponse) {
	request := &cofferv1.HoldCartRequest{OrderId: "order", Currency: "USD", Customer: "ann", Codes: []string{"TENTH"}, UseWallet: true}
	response := &cofferv1.HoldCartResponse{
		Applied:    []*cofferv1.AppliedBenefit{{Kind: cofferv1.BenefitKind_BENEFIT_KIND_COUPON, CodeIndex: new(uint32(0))}},
		NearMisses: []*cofferv1.NearMiss{{Tier: &cofferv1.DiscountTier{Percent: 12.5}}},
	}

	for i := range lines {
		id, tag := fmt.Sprint(strings.Repeat("l", 2*tagBytes), i), strings.Repeat("t", tagBytes)
		request.Lines = append(request.Lines, &cofferv1.CartLine{LineId: id, PriceMinor: new(int64(1999)), TaxPercent: 8.25, Tags: []string{tag, tag, tag}})
		response.Lines = append(response.Lines, &cofferv1.CartLinePrice{LineId: id, TaxMinor: 165})
	}
	return request, response
}

// A line takes seven allocations: itself, its ID, its price, its three tags and their list. JSON that falls back to
// protojson takes several times as many.
func TestAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the race detector changes allocations")
	}

	binary, json := codecs()[0], codecs()[1]
	for _, c := range []struct {
		name            string
		isJSON          bool
		lines, tagBytes int
		mostToDecode    float64
	}{
		{"an ordinary cart in JSON", true, 3, 8, 34},
		{"an ordinary cart in Protobuf", false, 3, 8, 39},
		{"the most lines in JSON", true, ledger.MaxQuoteLines, 8, 1430},
		{"over 64 KiB of JSON", true, ledger.MaxQuoteLines, 60, 1430},
	} {
		codec := binary
		if c.isJSON {
			codec = json
		}

		request, response := cartOf(c.lines, c.tagBytes)
		var text, out bytes.Buffer
		if err := codec.MarshalWrite(t.Context(), &text, request); err != nil {
			t.Fatal(err)
		}

		var decoded *cofferv1.HoldCartRequest
		var err error
		toDecode := testing.AllocsPerRun(10, func() {
			decoded = new(cofferv1.HoldCartRequest)
			err = codec.UnmarshalRead(t.Context(), bytes.NewBuffer(text.Bytes()), decoded)
		})
		if err != nil || !proto.Equal(decoded, request) || toDecode > c.mostToDecode {
			t.Errorf("%s: decoding allocates %v times, want at most %v; error %v", c.name, toDecode, c.mostToDecode, err)
		}

		toEncode := testing.AllocsPerRun(10, func() {
			out.Reset()
			err = codec.MarshalWrite(t.Context(), &out, response)
		})
		if err != nil || toEncode > 0 {
			t.Errorf("%s: encoding allocates %v times, want 0; error %v", c.name, toEncode, err)
		}
	}
}

func TestCheckOfKnownFieldsAllocatesNothing(t *testing.T) {
	request, _ := cartOf(3, 8)
	shapes := Shapes{}
	if err := shapes.Load(request.ProtoReflect().Descriptor()); err != nil {
		t.Fatal(err)
	}

	var r *ledger.Rejection
	if n := testing.AllocsPerRun(10, func() { r = shapes.Check(request) }); r != nil || n > 0 {
		t.Errorf("%v allocations, rejection %v", n, r)
	}
}
