package blackbox

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
)

// The audit detects wrong counters and suggests the command that repairs them.
func TestStoreRecount(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	for i := range 3 {
		s.cli(t, "queue", "enqueue", "mail", fmt.Sprint("j", i))
	}
	s.end(t)
	corruptCounters(t, dir)
	fails(t, exitFailed, "coffer store recount", "audit", "--store", dir)
	for _, want := range []string{"3 rows counted: 2 of 2 counters were wrong and have been repaired\n", "3 rows counted: 0 of 2 counters were wrong and have been repaired\n"} {
		contains(t, must(t, "store", "recount", "--store", dir), want)
	}
	checkAudit(t, must(t, "audit", "--store", dir))
	fails(t, exitUsage, "a cluster's counters do not require repair", "store", "recount", "--store", "fdb:/etc/fdb.cluster")
}

// corruptCounters corrupts all task counters.
func corruptCounters(t *testing.T, dir string) {
	t.Helper()
	st, err := embedded.Open(embedded.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	_, err = kv.Transact(t.Context(), st, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		rows, _, err := tx.Range(kv.PrefixRange([]byte("coffer\x02Q\x00")), kv.RangeOptions{}).Wait()
		for _, row := range rows {
			if len(row.Value) == 8 {
				tx.Set(row.Key, []byte{1, 0, 0, 0, 0, 0, 0, 0})
			}
		}
		return err
	})
	if err := errors.Join(err, st.Close()); err != nil {
		t.Fatal(err)
	}
}
