package schema

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Reason is free text that a person gave for a command. The command and its entries hold only a reference to it.
type Reason struct {
	// ID has 13 characters of base 32, and must not be computable from the text.
	Tenant, ID string
	// An erasure replaces Text, and keeps Author.
	Text, Author string
	// Order, or else Budgets, is what the command concerns. A customer's ID may stand for the customer's wallet.
	Order   string
	Budgets []string
}

// ReasonPrefix precedes the ID in a reference to a Reason.
const ReasonPrefix = "reason:"

// maxReasonBudgets is the number of wallets in a transfer.
const maxReasonBudgets = 2

// Reference returns what the ledger stores.
func (r *Reason) Reference() string { return ReasonPrefix + r.ID }

// String returns what readers see in place of the reference. The ID keeps it unique, as the name of a grant must be.
func (r *Reason) String() string { return r.Text + " (" + r.Author + ", " + r.ID + ")" }

// RefundReasonID returns the ID of the reason for a refund or its undo. The console refers to its reasons by the correlation
// ID. Nothing refers to a reason that the API was given, so entries and events do not show it.
func RefundReasonID(order, refund string, undo bool, correlation string) string {
	if id, ofConsole := strings.CutPrefix(correlation, ReasonPrefix); ofConsole {
		return id
	}

	hash := sha256.Sum256(fmt.Appendf(nil, "%q %q %t", order, refund, undo))
	return base32.StdEncoding.EncodeToString(hash[:])[:13]
}

// Reasons is the table of reasons (format 5).
var Reasons = &Table[Reason]{
	Name: "reason", Layout: layout[Reason](TableErasure, reasonRows, reasonTenant, reasonID),
	Identify: func(r *Reason) (string, string) { return r.Tenant, r.ID },
	Encode:   EncodeReason,
	decode: func(_ *Keys, r *Reason, row kv.KeyValue) (*Reason, error) {
		return decodeReason(r.Tenant, r.ID, row.Value)
	},
}

// ReasonsByOrder indexes the reasons that concern an order.
var ReasonsByOrder = Reasons.index(Index[Reason]{
	Name: "order index", When: func(r *Reason) bool { return r.Order != "" },
	Layout: layout[Reason](TableErasure, reasonsByOrder, reasonTenant, reasonOrder, reasonID),
})

func reasonTenant(r *Reason) *string { return &r.Tenant }
func reasonID(r *Reason) *string     { return &r.ID }
func reasonOrder(r *Reason) *string  { return &r.Order }

// EncodeReason encodes a reason.
func EncodeReason(r *Reason) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(r.Text)
	e.str(r.Author)
	e.str(r.Order)
	e.strs(r.Budgets)
	return e
}

func decodeReason(tenant, id string, v []byte) (*Reason, error) {
	d := newDec(v)
	r := &Reason{Tenant: tenant, ID: id, Text: d.str(), Author: d.str(), Order: d.str(), Budgets: d.strs(maxReasonBudgets)}
	return r, d.end()
}
