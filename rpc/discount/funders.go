package discount

import (
	"fmt"
	"strconv"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ParseFunders reads funders as a person has typed them, such as brand=70. It skips empty ones. Its error follows the name
// of the flag or field.
func ParseFunders(typed []string) (funders []*cofferv1.QuoteFunder, _ error) {
	for _, pair := range CleanTags(typed) {
		at := strings.LastIndex(pair, "=") // a name may have one too

		weight, err := strconv.ParseInt(strings.TrimSpace(pair[at+1:]), 10, 64)
		if at < 0 || err != nil {
			return nil, fmt.Errorf("is %.40q (allowed: a name and a whole weight, such as brand=70)", pair)
		}
		funders = append(funders, &cofferv1.QuoteFunder{FunderId: strings.TrimSpace(pair[:at]), Weight: weight})
	}
	return funders, nil
}
