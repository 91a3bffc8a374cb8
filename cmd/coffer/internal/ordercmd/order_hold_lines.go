package ordercmd

import (
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// describeLines applies --replaces and --line-tax to the lines of a request.
func (o *orderHold) describeLines(req *cofferv1.HoldOrderRequest) error {
	for _, text := range o.Replaces {
		line, old, err := lineOfFlag(req, "--replaces", text, "NEW=OLD, such as boots=shoes")
		if err != nil {
			return err
		}
		line.Replaces = append(line.Replaces, old)
	}

	for _, text := range o.LineTax {
		line, tax, err := lineOfFlag(req, "--line-tax", text, "LINE=AMOUNT, such as boots=10.00")
		if err != nil {
			return err
		}

		line.TaxMinor, err = terminal.ParseMajor("--line-tax "+line.GetLineId(), tax, req.GetCurrency())
		if err != nil {
			return cli.Usage(err)
		}
	}
	return nil
}

// lineOfFlag splits LINE=VALUE. An ID may contain "=", so LINE is the longest ID of the cart that text begins with.
func lineOfFlag(req *cofferv1.HoldOrderRequest, flag, text, allowed string) (_ *cofferv1.PricedLine, value string, _ error) {
	for at := len(text) - 2; at > 0; at-- {
		isNamed := func(l *cofferv1.PricedLine) bool { return l.GetLineId()+"=" == text[:at+1] }
		if i := slices.IndexFunc(req.GetLines(), isNamed); i >= 0 {
			return req.GetLines()[i], text[at+1:], nil
		}
	}
	return nil, "", cli.Usagef("%s is %.80q (allowed: %s, which begins with a line of --item or --shipping)", flag, text, allowed)
}
