package cli

import (
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// AmountFlags holds an optional amount, in major or minor units.
type AmountFlags struct {
	Amount string `help:"Amount in major units, such as 12.34." type:"decimal" xor:"amount" placeholder:"12.34" range:"more than 0"`
	Minor  *int64 `help:"Amount in minor units, such as 1234." xor:"amount" placeholder:"1234" range:"1 to 9223372036854775807"`
}

// RequiredAmount is like AmountFlags, but one of the two flags must be given.
type RequiredAmount struct {
	AmountFlags `embed:""`
}

// Check requires --amount or --minor.
func (RequiredAmount) Check(given map[string]bool) error {
	if !given["amount"] && !given["minor"] {
		return errors.New("a positive amount is required; pass --amount 12.34 or --minor 1234")
	}
	return nil
}

// Given reports whether either flag is set.
func (m AmountFlags) Given() bool { return m.Amount != "" || m.Minor != nil }

// IfGiven returns the result of MinorUnits as an optional field, which is nil if neither flag is set.
func (m AmountFlags) IfGiven(minor int64) *int64 {
	if !m.Given() {
		return nil
	}
	return &minor
}

// MinorUnits returns the amount in minor units of currency, or 0 if neither flag is set.
func (m AmountFlags) MinorUnits(currency string) (int64, error) {
	switch {
	case m.Minor != nil:
		return *m.Minor, nil
	case m.Amount == "":
		return 0, nil
	}
	v, err := terminal.ParseMajor("--amount", m.Amount, currency)
	if err != nil {
		return 0, Usage(err)
	}
	return v, nil
}

// KeyFlag holds the idempotency key of a command on a budget or wallet.
type KeyFlag struct {
	Key string `help:"Idempotency key. Each key takes effect once across all of the tenant's campaigns and wallets (default: a random key)." placeholder:"KEY" empty:"specify a key, or omit the flag to generate one"`

	generated bool // true if Key was generated
}

// IdempotencyKey returns the key, generating one if --key was omitted.
func (k *KeyFlag) IdempotencyKey() string {
	if k.Key == "" {
		k.Key, k.generated = "cli-"+rand.Text(), true
	}
	return k.Key
}

// WarnIfNoKey prints a warning if a command succeeded (err is nil) without --key, because repeating it would move the
// money again.
func (k *KeyFlag) WarnIfNoKey(c *Context, err error) {
	if k.generated && err == nil {
		c.Notef("warning: without --key, repeating this command moves the money again; use --key %s to retry it safely\n", k.Key)
	}
}

// WithKeyHint adds the key to err if the user will have to resend the command: its outcome is unknown, or it needs
// approval.
func (k *KeyFlag) WithKeyHint(err error) error {
	if !errors.Is(err, client.ErrOutcomeUnknown) && client.ReasonOf(err) != ledger.ApprovalRequired {
		return err
	}
	return fmt.Errorf("%w (to retry safely: --key %s)", err, k.Key)
}
