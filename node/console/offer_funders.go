package console

import (
	"fmt"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// funderFields returns the field that says who shares the cost of a discount.
func funderFields(d *cofferv1.Discount) []field {
	var funders []string
	for _, f := range d.GetFunders() {
		funders = append(funders, fmt.Sprint(f.GetFunderId(), "=", f.GetWeight()))
	}

	const hint = "Such as brand=70, shop=30. Reports show the share of each"
	return folded("Shared cost", field{Name: "funders", Label: "Funders", Hint: hint, Value: strings.Join(funders, ", "), Optional: true, Max: 1200})
}

// readFunders gives d the funders in the field of funderFields.
func (v *visit) readFunders(d *cofferv1.Discount) (err error) {
	if d.Funders, err = discount.ParseFunders(strings.Split(v.arg("funders"), ",")); err != nil {
		return formError("A funder " + err.Error() + ".")
	}
	return nil
}
