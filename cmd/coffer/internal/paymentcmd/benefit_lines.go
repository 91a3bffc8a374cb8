package paymentcmd

import (
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The server accepts --benefit only in the retry of a stored fact or refund. Otherwise its error says what to send instead.

// parseLines parses --benefit values of the form BENEFIT or BENEFIT=AMOUNT, splitting at the last equals sign. An amount
// with a decimal point is in major units and requires a currency. An integer is in minor units; because --amount reads
// integers as major units, parseLines prints a note about the difference.
func parseLines(c *cli.Context, values []string, currency string) ([]*cofferv1.FactLine, error) {
	var lines []*cofferv1.FactLine
	for _, s := range values {
		l := &cofferv1.FactLine{BenefitKey: s}
		if i := strings.LastIndexByte(s, '='); i >= 0 {
			minor, err := lineAmount(c, s, s[i+1:], currency)
			if err != nil {
				return nil, err
			}
			l.BenefitKey, l.AmountMinor = s[:i], &minor
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// lineAmount parses the AMOUNT part of a flag value and returns it in minor units. Messages quote the whole line.
func lineAmount(c *cli.Context, line, amount, currency string) (int64, error) {
	if strings.Contains(amount, ".") {
		if currency == "" {
			return 0, cli.Usagef("--benefit %.80q is in major units, which requires --currency", line)
		}
		minor, err := terminal.ParseMajor("--benefit", amount, currency)
		if err != nil {
			return 0, cli.Usage(err)
		}
		return minor, nil
	}
	minor, err := strconv.ParseInt(amount, 10, 64)
	switch {
	case err != nil:
		return 0, cli.Usagef("--benefit is %.80q (allowed: BENEFIT, or BENEFIT=AMOUNT with a whole number of minor units, or with major units such as 3.00)", line)
	case currency == "":
		c.Notef("note: --benefit %s means %s; for major units, write a decimal point and pass --currency\n", line, terminal.Count(minor, "minor unit"))
	case ledger.Digits(currency) > 0:
		c.Notef("note: --benefit %s means %s, in minor units; for %s %s, write %s.%s\n", line, terminal.Money(minor, currency), amount, currency, line, strings.Repeat("0", ledger.Digits(currency)))
	}
	return minor, nil
}
