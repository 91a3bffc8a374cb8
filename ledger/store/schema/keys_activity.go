package schema

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// TableActivity holds the table [Activities] (format 3).
const TableActivity = "x"

// Activities is the log of administrative calls, ordered by tenant and time.
var Activities = &Table[report.Activity]{
	Name: "activity",
	Layout: layout[report.Activity](TableActivity,
		func(a *report.Activity) *string { return &a.Tenant },
		func(a *report.Activity) *time.Time { return &a.Time },
		func(a *report.Activity) *string { return &a.ID }),
	Identify: func(a *report.Activity) (string, string) { return a.Tenant, a.ID },
	Encode:   EncodeActivity,
	hasText:  func(a *report.Activity) bool { return strings.Contains(a.Subject, `"reason"`) },
	decode: func(_ *Keys, a *report.Activity, row kv.KeyValue) (*report.Activity, error) {
		return DecodeActivity(*a, row.Value)
	},
}

// EncodeActivity encodes the fields of an activity that are not in its key.
func EncodeActivity(a *report.Activity) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(a.Actor)
	e.str(a.Action)
	e.str(a.Subject)
	e.str(a.Outcome)
	return e
}

// DecodeActivity decodes an activity. The argument keyFields supplies the fields that are stored in the row's key.
func DecodeActivity(keyFields report.Activity, v []byte) (*report.Activity, error) {
	a, d := keyFields, newDec(v)
	a.Actor, a.Action, a.Subject, a.Outcome = d.str(), d.str(), d.str(), d.str()
	return &a, d.end()
}
