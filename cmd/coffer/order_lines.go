package main

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxQuoteBytes is the maximum size of a --quote file.
const maxQuoteBytes = 1 << 20

// readQuote reads a JSON quote. It returns nil if file is empty.
func readQuote(file string) (*cofferv1.Quote, error) {
	if file == "" {
		return nil, nil
	}
	raw, err := readText(file, maxQuoteBytes)
	if errors.Is(err, errTooLarge) {
		return nil, usagef("--quote %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("--quote: %w", err)
	}
	q := &cofferv1.Quote{}
	if err := protojson.Unmarshal(raw, q); err != nil {
		return nil, usagef("--quote %s is not a valid quote: %v (for the format, see \"coffer order reserve --help\")", file, err)
	}
	return q, nil
}

// allocationTable prints the paid and refunded amounts of a quoted benefit, by line and funder.
func (c *cli) allocationTable(r *cofferv1.Reservation) {
	a, cur := r.GetAllocation(), r.GetCurrency()
	name := "quote"
	if a.GetQuoteId() != "" {
		name += " " + a.GetQuoteId()
	}
	c.Printf("\n%s of %s, attempt %d\n\n", name, r.GetBenefitKey(), r.GetAttempt())
	t := c.Table([]string{"line", "quantity", "refunded units", "funder", "weight", "paid", "refunded"}, "quantity", "refunded units", "weight", "paid", "refunded")
	for _, l := range a.GetLines() {
		for i, f := range l.GetFunders() {
			line, quantity, refunded, weight := "", "", "", ""
			if i == 0 {
				line, quantity, refunded = l.GetLineId(), fmt.Sprint(l.GetQuantity()), fmt.Sprint(l.GetRefundedQuantity())
			}
			if f.GetFunderId() != "" {
				weight = fmt.Sprint(f.GetWeight())
			}
			t.Row(line, quantity, refunded, f.GetFunderId(), weight, terminal.Major(f.GetPaidMinor(), cur), terminal.Major(f.GetRefundedMinor(), cur))
		}
	}
	t.Print()
}
