package record

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// The clauses of this file follow "code SAVE10 was refused: ". Support staff read them to shoppers, and they outlast the
// erasure of a customer who is not known to have made the order. So they quote no attribute's value.

const (
	notLoggedIn = "the shopper was not logged in"
	alreadyUsed = "this customer has already used it, or has it in another cart"
)

var codeClauses = map[ledger.CodeReason]string{
	ledger.CodeUnknown:       "no such code exists",
	ledger.CodeRevoked:       "it was revoked",
	ledger.CodeExpired:       "it has expired",
	ledger.CodeNotStarted:    "it is not valid yet",
	ledger.CodeOtherHolder:   "it belongs to another customer",
	ledger.CodeOtherBudget:   "it has moved to another campaign",
	ledger.CodeNeedsCustomer: notLoggedIn,
	ledger.CodeUsedUp:        "it is used up, or other carts hold its last uses",
	ledger.CodeCustomerLimit: alreadyUsed,
	ledger.CodeExcluded:      "it has an exception that keeps this customer from using it",
	ledger.CodeRepeated:      "the order already has it",
	ledger.CodePaused:        "it is paused",
}

var rejectionClauses = map[ledger.Code]string{
	ledger.TooManyGuesses:     "it was not checked, because too many invalid codes had been tried",
	ledger.InsufficientBudget: "not enough funds are left for it",
	ledger.BudgetFrozenCode:   "its funds are frozen",
	ledger.BudgetClosedCode:   "its campaign or wallet is closed",
	ledger.BudgetNotStarted:   "the campaign has not started",
	ledger.BudgetEnded:        "the campaign has ended",
	ledger.BudgetNotFound:     "no such campaign exists",
	ledger.CurrencyMismatch:   "it is for another currency",
	ledger.TTLTooLong:         "the checkout asked to hold it for longer than is allowed",
	ledger.OperationLimit:     "this order has held it too often",
}

// whyRefused explains why a cart was refused a benefit. Equal reasons give equal texts, so it quotes no amount of the cart.
func whyRefused(rej *ledger.Rejection) string {
	switch attribute := missingAttribute(rej); {
	case rej.CodeReason != "" && rej.Region != "":
		return "it belongs to region " + rej.Region
	case rej.CodeReason != "":
		return cmp.Or(codeClauses[rej.CodeReason], rej.Message)
	case len(rej.Limits) > 0:
		return describeLimit(&rej.Limits[0])
	case attribute == ledger.CustomerAttribute:
		return notLoggedIn
	case attribute != "":
		return "the cart lacks the attribute " + attribute + ", which a limit requires"
	}
	return cmp.Or(rejectionClauses[rej.Code], "its hold was rejected with "+string(rej.Code))
}

// missingAttribute returns the attribute for whose lack a limit has rejected a benefit, or "".
func missingAttribute(rej *ledger.Rejection) string {
	name, isAttribute := strings.CutPrefix(rej.Field, "attributes.")
	if rej.Code != ledger.InvalidArgument || !isAttribute {
		return ""
	}
	return name
}

func describeLimit(l *ledger.LimitReached) string {
	allowance := fmt.Sprint(l.Max, " uses")
	switch {
	case l.Currency != "":
		allowance = money.Text(l.Max, l.Currency)
	case l.Max == 1:
		allowance = "1 use"
	}

	scope := "in all"
	if len(l.Subject) > 0 {
		names := make([]string, len(l.Subject))
		for i, a := range l.Subject {
			names[i] = a.Name
		}
		scope = "per " + strings.Join(names, " and ")
	}

	limit := fmt.Sprintf("limit %s allows %s %s", l.Limit, allowance, scope)
	if !l.Renews.IsZero() {
		limit += " until " + l.Renews.UTC().Format("2006-01-02 15:04:05 UTC")
	}

	isOwnUse := l.Currency == "" && l.Max > 0 && ledger.AttributeValue(l.Subject, ledger.CustomerAttribute) != ""
	if isOwnUse {
		return alreadyUsed + " (" + limit + ")"
	}
	return limit + ", and too little of that is left"
}
