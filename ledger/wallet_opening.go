package ledger

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var openingKeyPattern = regexp.MustCompile(`^opening:[0-9a-f]{24}:`)

// OpeningKey returns the idempotency key of one step in the import of a wallet's opening balance. grant distinguishes
// several balances of one wallet. The key is not internal, so approval rules apply, and callers can name its grant.
func OpeningKey(wallet BudgetID, grant, step string) string {
	sum := sha256.Sum256([]byte(wallet.String() + subjectSeparator + grant))
	return fmt.Sprintf("opening:%x:%s", sum[:12], step)
}

// IsOpeningKey reports whether key has the form that [OpeningKey] returns.
func IsOpeningKey(key string) bool { return openingKeyPattern.MatchString(key) }

// Replacement returns the void of the grant that a FUND replaces, or nil if it replaces none.
func (c *Command) Replacement() *Command {
	name := c.terms().Name
	if c.Op != OpFund || name == "" {
		return nil
	}

	terms := &Terms{Name: name, Replaced: true, Successor: c.ID}
	return &Command{Op: OpVoidGrant, Budget: c.Budget, ID: name + ":void", By: c.By, Terms: terms}
}

// Opening returns the FUND of an opening balance from its receipt, without its key. Terms is never nil.
func (r *BudgetReceipt) Opening() Command {
	field := func(name string) string { return requestField(r.Op, r.Request, name) }
	amount, _ := r.Amount()
	priority, _ := strconv.ParseUint(field("priority"), 10, 16)

	return Command{
		Op: OpFund, Budget: r.Budget, Amount: amount, Currency: field("currency"), Priority: uint16(priority), Price: r.price(),
		Kinds: strings.FieldsFunc(field("kinds"), func(r rune) bool { return r == ',' }),
		Terms: &Terms{Starts: r.requestTime("start_time"), Ends: r.requestTime("expire_time"), Free: field("free") != ""},
	}
}
