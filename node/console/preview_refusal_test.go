package console_test

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The ledger has no preview of a command whose wallet, campaign or limit does not exist yet.
func TestPreviewRefusesWhatTheConfirmationWould(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.must(s.api.CreateLimit(t.Context(), &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}))
	b := s.as(t, "operator")

	const card, goodwill, campaign = "sell-card", "goodwill?id=c-1", "create-campaign?offer=percent&via=none&edit=1"
	credits := []string{"amount", "5", "currency", "BRL", "reason", "r"}
	valid := map[string][]string{
		card:                    append([]string{"price", "4"}, credits...),
		goodwill:                credits,
		"redeem-code?id=card-1": credits,
		"fund?id=AUTUMN":        credits,
		campaign:                {"id", "NEW", "amount", "5", "currency", "BRL", "percent", "10"},
		"create-limit":          {"id", "new", "max", "2"},
		"set-exception?id=once": {"by.customer", "c-1", "max", "3"},
		"limit-alerts?id=once":  {"alerts", "80"},
	}
	for path, values := range valid {
		b.previewOf(b.open(path), values...).has(t, "preview; nothing has changed yet")
	}

	for _, tc := range []struct{ path, field, value, want string }{
		{card, "until", "2020-01-01", "is in the past"},
		{card, "until", "9999-01-01", "is out of range"},
		{card, "currency", "XQZ", "is not a known currency"},
		{card, "notice", "5", "needs an expiry"},
		{card, "origin", "Free", "cannot be combined with a price"},
		{goodwill, "until", "2020-01-01", "is in the past"},
		{goodwill, "notice", "5", "needs an expiry"},
		{"redeem-code?id=card-1", "until", "2020-01-01", "is in the past"},
		{"fund?id=AUTUMN", "reason", "<i>a\tb", "control character"},
		{campaign, "currency", "XQZ", "is not a known currency"},
		{campaign, "name", "<i>a\tb", "control character"},
		{"create-limit", "currency", "B$", "is not a known currency"},
		{"create-limit", "by", "a b", "not a valid attribute name"},
		{"set-exception?id=once", "by.customer", "*", "would apply to everyone"},
		{"limit-alerts?id=once", "alerts", "1,2,3,4,5,6,7,8,9", "(allowed: up to 8)"},
	} {
		p := b.previewOf(b.open(tc.path), append(valid[tc.path], tc.field, tc.value)...)
		p.has(t, tc.want, ">Preview<")
		wantNoMarkup(t, p)
	}
}
