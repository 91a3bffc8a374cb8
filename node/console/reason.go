package console

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// keyLength is the length of a form's key, and of a reason's ID.
	keyLength = 13
	// maxBudgetBytes is the maximum length of "funder/key".
	maxBudgetBytes = 2*maxIDBytes + 1
)

// reasonField returns the form field for the reason of a change.
func reasonField(v *visit, hint string) field {
	return field{Name: "reason", Label: "Reason", Hint: hint, Value: v.arg("reason"), Max: 80}
}

// reason returns the form's reason, with its author and what it concerns.
func (v *visit) reason() *schema.Reason {
	r := &schema.Reason{Tenant: v.Tenant, Text: v.arg("reason"), Author: cmp.Or(v.person.Holder(), "console")}

	id := ledger.Truncate(v.arg("id"), maxBudgetBytes)
	onWholeOrder := slices.Contains([]string{releaseOrderPath, returnPath, payoutPath, undoRefundPath, undoCollectionPath}, v.Path())
	if v.arg("benefit") != "" || onWholeOrder {
		r.Order = id
	} else {
		// An erasure also looks for a wallet with the customer's ID as its name. No form has both fields.
		other := cmp.Or(v.arg("into"), v.arg("customer"))
		r.Budgets = []string{id, ledger.Truncate(other, maxBudgetBytes)}

		// Store credit is about its order, whoever owns the wallet.
		r.Order = ledger.Truncate(v.arg("order"), maxIDBytes)
	}

	// Another text is another reason. The session's secret keeps the ID from confirming a guess of an erased text.
	mac := hmac.New(sha256.New, []byte(v.secret))
	_, _ = mac.Write([]byte(v.key + " " + r.Text))
	r.ID = base32.StdEncoding.EncodeToString(mac.Sum(nil))[:keyLength]
	return r
}

// attributedReason returns what stands for the form's reason in a command, and stores the reason if the command is about
// to run. Budget commands use the result as their idempotency key.
func (v *visit) attributedReason() (string, error) {
	r := v.reason()
	maxBytes := maxIDBytes - (len(r.String()) - len(r.Text))
	switch {
	case r.Text == "":
		return "", formError("Enter a reason; it is recorded with the ledger entry.")
	case len(r.Text) > maxBytes || !utf8.ValidString(r.Text):
		return "", formError(fmt.Sprintf("The reason has %d bytes (allowed: up to %d).", len(r.Text), maxBytes))
	}

	// Readers get the text in place of an ID, so it must be a valid one.
	if rejection := ledger.CheckID("reason", r.String()); rejection != nil {
		return "", v.storeError(rejection)
	}
	if !v.submitting {
		return r.String(), nil
	}
	return r.Reference(), v.storeError(v.server.KeepReason(v.ctx, r))
}

// wasSent reports whether the submitted form has been sent before, which has stored its reason. Its idempotency key then
// makes the API repeat the first response.
func (v *visit) wasSent() (bool, error) {
	if !v.submitting {
		return false, nil
	}
	isKept, err := v.server.HasReason(v.ctx, v.reason())
	return isKept, v.storeError(err)
}

// formKeySuffix matches the ID at the end of an attributed reason.
var formKeySuffix = regexp.MustCompile(`, [A-Z2-7]{13}\)$`)

// madeUpKeys has the keys that Coffer derives for commands, each with its words. The first that matches counts.
var madeUpKeys = []struct {
	key   *regexp.Regexp
	words string
}{
	{regexp.MustCompile(`^payment/` + uuidPattern + `$`), "a payment"}, // its ID was too long for a key
	{regexp.MustCompile(`^payment-(\d+)/` + uuidPattern + `$`), "a payment, month $1"},
	{regexp.MustCompile(`^payment/(.+)$`), "payment $1"},
	{regexp.MustCompile(`^payment-(\d+)/(.+)$`), "payment $2, month $1"},
	{regexp.MustCompile(`^reversal/` + uuidPattern + `$`), paymentReversal},
	{regexp.MustCompile(`^console-[A-Z2-7]{13}$`), "entered in the console"},
}

const (
	uuidPattern     = `[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`
	paymentReversal = "refund or dispute of a payment"
)

// displayReason removes the ID from the text of an attributed reason, and puts a key that Coffer has made up into words. Other
// strings are unchanged.
func displayReason(reason string) string {
	for _, k := range madeUpKeys {
		if k.key.MatchString(reason) {
			return k.key.ReplaceAllString(reason, k.words)
		}
	}
	return formKeySuffix.ReplaceAllString(reason, ")")
}
