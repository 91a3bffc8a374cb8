package display

import (
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// collapseSpace replaces each run of white space in s with one space.
func collapseSpace(s string) string { return strings.Join(strings.Fields(s), " ") }

// CaseAmount formats the amount of money that a case concerns, or returns "" if it has none.
func CaseAmount(k *cofferv1.Case) string {
	if k.GetAmountMinor() == 0 {
		return ""
	}
	if k.GetCurrency() == "" {
		return terminal.Money(k.GetAmountMinor(), "")
	}
	return terminal.Major(k.GetAmountMinor(), k.GetCurrency())
}

// ShowCase prints a case's evidence, amount and status.
func ShowCase(c *cli.Context, k *cofferv1.Case) {
	c.Printf("%s: %s\n", k.GetCaseId(), collapseSpace(k.GetEvidence()))
	if k.GetAmountMinor() != 0 {
		c.Printf("at stake: %s\n", terminal.Money(k.GetAmountMinor(), k.GetCurrency()))
	}
	switch settle := k.GetSettleCommand(); {
	case k.GetCloseTime() != nil:
		c.Printf("closed at %s: %s\n", terminal.Timestamp(k.GetCloseTime()), collapseSpace(k.GetResolution()))
	case settle != "":
		c.Printf("open since %s; closes automatically when its cause is gone, or with %q\n", terminal.Timestamp(k.GetOpenTime()), settle)
	default:
		c.Printf("open since %s\n", terminal.Timestamp(k.GetOpenTime()))
	}
}
