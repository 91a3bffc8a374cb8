package console

import (
	"context"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const keysArea = "API keys"

func (v *visit) keyList() (*page, error) {
	res, err := v.keys.ListKeys(v.ctx, &cofferv1.ListKeysRequest{})
	return &page{Title: keysArea, Area: keysArea, Name: "keys", Data: res, CLI: "coffer key list"}, err
}

// keyForm returns the form of an action on the key that the request names.
func (v *visit) keyForm(verb, text string, fields ...field) *confirmation {
	v.restoreValues(fields)
	return &confirmation{
		Title: verb + " key " + v.arg("id"), Area: keysArea, Text: text, Button: verb, Back: v.To("keys"), Fields: fields,
	}
}

func (v *visit) confirmCreateKey() (*confirmation, error) {
	return v.keyForm("Create", "The key acts in your name, so you cannot approve its requests.",
		field{Name: "id", Label: "Name", Hint: "Lowercase letters, digits and hyphens", Max: 48},
		field{
			Name: "roles", Label: "Roles", Hint: "Separated by commas",
			Suggestions: []string{"checkout", "gateway", "marketing", "support", "finance", "service", "limiter", "auditor"},
		},
		field{Name: "budgets", Label: "Only these campaigns", Hint: "Separated by commas. A restricted key cannot place orders", Optional: true},
		field{Name: "funders", Label: "Only these funders", Hint: "Separated by commas", Optional: true},
		field{Name: "rate", Label: "Calls per second", Hint: "On each node; empty for no limit", Kind: "number", Optional: true},
		field{Name: "days", Label: "Valid for days", Hint: "Empty for no expiry", Kind: "number", Optional: true},
	), nil
}

// listArg returns the items of a comma-separated form value.
func (v *visit) listArg(name string) (items []string) {
	if v.arg(name) == "" {
		return nil
	}
	for item := range strings.SplitSeq(v.arg(name), ",") {
		items = append(items, strings.TrimSpace(item))
	}
	return items
}

func (v *visit) createKey() (string, error) {
	rate, rateErr := strconv.ParseUint(v.argOr("rate", "0"), 10, 32)
	ttl, daysErr := v.keyTTL()
	if rateErr != nil || daysErr != nil {
		return "", formError("Enter whole numbers: up to 1000000 calls per second, and up to 3650 days.")
	}
	m := &cofferv1.CreateKeyRequest{
		Name: v.arg("id"), Roles: v.listArg("roles"), Budgets: v.listArg("budgets"), Funders: v.listArg("funders"),
		Rate: uint32(rate), Ttl: ttl,
	}
	return v.showToken(func(ctx context.Context) (any, error) { return v.keys.CreateKey(ctx, m) })
}

// keyTTL returns the form's validity period, or nil if the field is empty.
func (v *visit) keyTTL() (ttl *durationpb.Duration, err error) {
	days, err := strconv.ParseUint(v.argOr("days", "0"), 10, 16)
	if v.arg("days") != "" {
		ttl = durationpb.New(time.Duration(days) * 24 * time.Hour)
	}
	return ttl, err
}

func (v *visit) confirmRotateKey() (*confirmation, error) {
	return v.keyForm("Rotate", "The key gets a new token, which acts in your name.",
		field{Name: "hours", Label: "Hours until the old token ends", Hint: "0 ends it now", Kind: "number", Value: "1"},
		field{Name: "days", Label: "Valid for days", Hint: "From now. Empty keeps the expiry; required if the key has expired", Kind: "number", Optional: true},
	), nil
}

func (v *visit) rotateKey() (string, error) {
	hours, hoursErr := strconv.ParseUint(v.arg("hours"), 10, 16)
	ttl, daysErr := v.keyTTL()
	if hoursErr != nil || daysErr != nil {
		return "", formError("Enter whole numbers: up to 720 hours, and up to 3650 days.")
	}
	m := &cofferv1.RotateKeyRequest{
		Name: v.arg("id"), Overlap: durationpb.New(time.Duration(hours) * time.Hour), Ttl: ttl, IdempotencyKey: v.key,
	}
	return v.showToken(func(ctx context.Context) (any, error) { return v.keys.RotateKey(ctx, m) })
}

func (v *visit) confirmRevokeKey() (*confirmation, error) {
	form := v.keyForm("Revoke", "Its calls fail within seconds. This cannot be undone.",
		reasonField(v, "Recorded in the activity log"))
	form.Danger = true
	return form, nil
}

func (v *visit) revokeKey() (string, error) {
	_, err := v.keys.RevokeKey(v.ctx, &cofferv1.RevokeKeyRequest{Name: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "keys")
}
