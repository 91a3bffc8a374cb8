package node

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Configured tenant limits are enforced. The rejection names the tenant, and other tenants are unaffected.
func TestTenantLimits(t *testing.T) {
	cfg := testConfig()
	if err := cfg.LoadYAML([]byte("executor:\n  tenants: hot=0/1, other=5/5\n")); err != nil {
		t.Fatal(err)
	}
	n, err := New(cfg, testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	calling := func(tenant string, opts ...client.Option) *client.Client {
		c := client.New(r.url, append(opts, client.WithTenant(tenant), client.WithAttemptTimeout(time.Minute), client.WithoutBatching())...)
		t.Cleanup(c.Close)
		return c
	}
	hot, quiet := calling("hot", client.WithMaxAttempts(1)), calling("quiet")
	var batch []*cofferv1.Command // one oversized batch is admitted, and uses up 1000 seconds of the rate
	for i := range 1000 {
		batch = append(batch, &cofferv1.Command{Command: &cofferv1.Command_Release{Release: &cofferv1.ReleaseRequest{OrderId: fmt.Sprint("o", i), BenefitKey: "coupon:A"}}})
	}
	if _, err := hot.Execute(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	var e *client.Error
	err = reserve(t.Context(), hot, "o1", time.Minute)
	if !errors.As(err, &e) || e.Reason() != ledger.Overloaded || e.Detail.GetField() != "rate" || e.Detail.GetLimit() != "1" ||
		!strings.Contains(e.Error(), `tenant "hot"`) || e.Detail.GetRetryAfterMs() < 60_000 {
		t.Errorf("refused with %v", err)
	}
	fund(t, quiet, 4)
	for i := range 20 {
		if err := reserve(t.Context(), quiet, fmt.Sprint("o", i), time.Minute); err != nil {
			t.Fatalf("the other tenant: %v", err)
		}
	}
	code, text := get(t, r.url+"/metrics")
	for _, want := range []string{
		"coffer_tenant_limited_total 1\n", "coffer_overloaded_total 1\n", "coffer_tenants_pending 0\n", "coffer_tenant_pending_max 0\n",
		`coffer_rpc_open_calls{kind="command"} `, `coffer_rpc_tenant_limited_total{kind="scan"} 0` + "\n",
	} {
		if code != http.StatusOK || !strings.Contains(text, want) {
			t.Errorf("metrics lack %q", want)
		}
	}
}
