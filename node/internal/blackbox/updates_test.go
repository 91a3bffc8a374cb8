package blackbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// replacing lists the calls that are documented as replacing everything.
var replacing = []string{"SetApprovalPolicy", "SetChannel", "SetPlan", "UpdateSink"}

// updates describes the other calls that change something. Each object is created with no default value. A change names
// one field, and is followed by a part of the paths that may differ afterwards.
var updates = []struct {
	create, update, get, values string
	changes                     []string
}{
	{
		"LimitService.CreateLimit", "LimitService.UpdateLimit", "LimitService.GetLimit",
		`"limit": {"limit": "once", "by": ["customer"], "max": 5, "per": "LIMIT_PERIOD_DAY", "time_zone": "Asia/Seoul", "fold": true,
		"skip_missing": true, "start_time": "2030-01-01T00:00:00Z", "end_time": "2040-01-01T00:00:00Z"}`,
		[]string{
			`"exceptions": [{"attributes": {"customer": "a"}, "max": 9}]`, "exceptions.0",
			`"exceptions": [{"attributes": {"customer": "b"}, "max": 8}]`, "exceptions.1",
			`"paused": true`, "paused", `"max": 6`, "limit.max",
			`"start_time": "2031-01-01T00:00:00Z"`, "start_time", `"end_time": "2041-01-01T00:00:00Z"`, "end_time",
		},
	},
	{
		"BudgetService.CreateBudget", "BudgetService.UpdateBudget", "BudgetService.GetBudget",
		`"buckets": 2, "limits": ["once"], "display_name": "a", "start_time": "2030-01-01T00:00:00Z", "end_time": "2040-01-01T00:00:00Z",
		"alerts": {"spent_percent": 80}, "policy": {"late_commit": 2, "exhaustion": 2, "on_unavailable": 2, "risk": 2,
		"over_commit": {"percent": 5}, "max_lifetime": "600s", "retention": "9000s"}`,
		[]string{
			`"display_name": "b"`, "display_name", `"alerts": {"spent_percent": 70}`, "spent_percent",
			`"start_time": "2031-01-01T00:00:00Z"`, "start_time", `"end_time": "2041-01-01T00:00:00Z"`, "end_time",
			`"policy": {"late_commit": 3}`, "late_commit", `"policy": {"over_commit": {"percent": 6}}`, "over_commit.percent",
			`"policy": {"max_lifetime": "700s"}`, "max_lifetime", `"policy": {"retention": "9900s"}`, "retention",
			`"policy": {"exhaustion": 1}`, "exhaustion", `"policy": {"on_unavailable": 1}`, "on_unavailable",
			`"policy": {"risk": 1}`, "risk", `"limits": {}`, "limits",
		},
	},
	{
		"CreditService.CreateWallet", "CreditService.UpdateWallet", "CreditService.GetWallet",
		`"limits": ["once"], "policy": {"overdraft_minor": 5, "debt_cap_minor": 50, "alert_below_minor": 7, "late_settle": 1,
		"over_commit": {"percent": 5}, "max_lifetime": "600s", "refund_grace": "60s", "settle_into_debt": true}`,
		[]string{
			`"overdraft_minor": 6`, "overdraft_minor", `"debt_cap_minor": 60`, "debt_cap_minor", `"late_settle": 3`, "late_settle",
			`"alert_below_minor": 8`, "alert_below_minor", `"over_commit": {"percent": 6}`, "over_commit.percent",
			`"max_lifetime": "700s"`, "max_lifetime", `"refund_grace": "70s"`, "refund_grace", `"limits": {}`, "limits",
			`"settle_into_debt": false`, "settle_into_debt",
		},
	},
	{
		"CreditService.Grant", "CreditService.UpdateGrant", "CreditService.GetWallet",
		`"idempotency_key": "g", "amount_minor": 9, "priority": 3, "kinds": ["gpu"], "free": true, "expires_in": "600s"`,
		[]string{`"grant": "g", "expire_time": "2041-01-01T00:00:00Z"`, "expire_time"},
	},
	{
		"CouponService.CreateCode", "CouponService.UpdateCode", "CouponService.GetCode",
		`"idempotency_key": "", "terms": {"uses": 5, "uses_per_customer": 1, "fold": true, "payload": "a", "notice": "60s",
		"start_time": "2030-01-01T00:00:00Z", "end_time": "2040-01-01T00:00:00Z"}`,
		[]string{
			`"exceptions": [{"attributes": {"customer": "a"}, "max": 9}]`, "exceptions.0", `"paused": true`, "paused",
			`"uses": 6`, "uses", `"uses_per_customer": 2`, "uses_per_customer", `"payload": "b"`, "payload",
			`"start_time": "2031-01-01T00:00:00Z"`, "start_time", `"end_time": "2041-01-01T00:00:00Z"`, "end_time",
		},
	},
	{
		"ImportService.ImportRecords", "CouponService.UpdateCodeBatch", "CouponService.GetCodeBatch",
		`"claimable": true, "records": [{"code": {"code": "PRINTED", "budget": "B", "batch_id": "b"}}]`,
		[]string{`"no_claims": true`, "no_claims", `"paused": true`, "paused", `"no_claims": false`, "no_claims"},
	},
}

// leaves adds the values of a JSON document to paths.
func leaves(paths map[string]any, path string, v any) map[string]any {
	switch v := v.(type) {
	case map[string]any:
		for name, part := range v {
			leaves(paths, path+"."+name, part)
		}
	case []any:
		for i, part := range v {
			leaves(paths, fmt.Sprint(path, ".", i), part)
		}
	default:
		paths[path] = v
	}
	return paths
}

func TestChangesKeepWhatTheyDoNotName(t *testing.T) {
	onEngine(t, func(w *world) {
		defer http.DefaultClient.CloseIdleConnections()
		all, sent := tenantProcedures(), 0
		send := func(name, fields string) map[string]any {
			sent++
			values := map[string]any{"budget": "B", "wallet": "w", "limit": "once", "currency": "BRL", "idempotency_key": fmt.Sprint(sent)}
			values["code"], values["batch_id"] = "HI", "b"
			if err := json.Unmarshal([]byte("{"+fields+"}"), &values); err != nil {
				t.Fatal(err)
			}
			answer, reason := calls{w, "ours"}.make(all[name], values)
			if reason != "" {
				t.Errorf("%s: %v", name, answer)
			}
			return leaves(map[string]any{}, "", answer)
		}
		derived := regexp.MustCompile(`version$|(coupon|batch)\.state$|coupon\.expire_time$|spendable_minor$|top_up_due$|availability$|\.buckets\.`)
		unchecked := maps.Clone(all)
		for _, u := range updates {
			delete(unchecked, u.update)
			send(u.create, u.values)
			for change := range slices.Chunk(u.changes, 2) {
				before := send(u.get, "")
				send(u.update, change[0])
				after, applied := send(u.get, ""), false
				for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)) {
					switch {
					case before[path] == after[path], derived.MatchString(path):
					case strings.Contains(path, change[1]):
						applied = true
					default:
						t.Errorf("%s of %s changed %s from %v to %v", u.update, change[0], path, before[path], after[path])
					}
				}
				if !applied {
					t.Errorf("%s of %s had no effect", u.update, change[0])
				}
			}
		}
		changing := regexp.MustCompile(`\.(Update|Set)[A-Z]`)
		for name, m := range unchecked {
			if changing.MatchString(name) && !slices.Contains(replacing, string(m.Name())) {
				t.Errorf("add %s to updates or, if it is documented as replacing, to replacing", name)
			}
		}
	})
}
