//go:build long

package storage

import (
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
)

func TestFDBMetrics(t *testing.T) {
	var names []string
	for s := range fdbMetrics(fdbkv.Stats{}) {
		names = append(names, s.desc.String())
	}
	for _, want := range []string{"coffer_kv_throttled_total", "coffer_kv_transactions", "coffer_kv_conflicts_total", "coffer_kv_unknown_total", "coffer_kv_too_old_total", "coffer_kv_watches", "coffer_kv_commits_total"} {
		if !slices.ContainsFunc(names, func(n string) bool { return strings.Contains(n, `"`+want+`"`) }) {
			t.Errorf("the FoundationDB engine has no metric %s", want)
		}
	}
}
