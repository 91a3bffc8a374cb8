package pgkv

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

func TestOnlyTheOwnerUpdatesOlderRoutines(t *testing.T) {
	t.Parallel()
	owner := newOptions(t)
	open(t, owner)
	role, schema := "r"+strings.ToLower(strings.TrimPrefix(owner.Name, "test/")), `"coffer_`+owner.Name+`"`
	execute(t, owner, "COMMENT ON FUNCTION coffer.adopt IS NULL", "CREATE ROLE "+role+" LOGIN",
		"GRANT USAGE ON SCHEMA "+schema+" TO "+role, "GRANT ALL ON ALL TABLES IN SCHEMA "+schema+" TO "+role)
	t.Cleanup(func() { execute(t, owner, "DROP OWNED BY "+role, "DROP ROLE "+role) })
	guest := owner
	guest.URL = strings.Replace(guest.URL, "postgres@", role+"@", 1)

	for i, opt := range []Options{guest, owner, guest} {
		s := open(t, opt)
		set(t.Context(), t, s, "a")
		if outdated := strings.Contains(fmt.Sprint(s.Warnings()), "outdated"); outdated != (i == 0) {
			t.Errorf("process %d has the warnings %q", i, s.Warnings())
		}
	}
}

func TestHalfRestoredStoreDoesNotOpen(t *testing.T) {
	t.Parallel()
	for _, damage := range []string{
		"ALTER TABLE coffer.kv DROP CONSTRAINT kv_pkey",
		"ALTER TABLE coffer.log DROP CONSTRAINT log_pkey",
		"DELETE FROM coffer.head",
		"DROP TABLE coffer.kv",
		"DROP TABLE coffer.head CASCADE",
	} {
		opt := newOptions(t)
		open(t, opt)
		execute(t, opt, damage)
		if _, err := Open(t.Context(), opt); !errors.Is(err, ErrRestoring) {
			t.Errorf("after %s: %v", damage, err)
		}
	}
}

// This process has seen no version beyond the dump's. Its write would make the store look whole to those that have.
func TestNothingCommitsIntoTruncatedTables(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	s := open(t, opt)
	set(t.Context(), t, s, "a")
	s.hadRows.Store(true)

	execute(t, opt, `DO $$ DECLARE dumped coffer.head; BEGIN
		SELECT * INTO dumped FROM coffer.head;
		TRUNCATE coffer.head, coffer.gap, coffer.log, coffer.kv;
		INSERT INTO coffer.head VALUES (dumped.*);
	END $$`)

	tx, _ := s.Begin(t.Context())
	tx.Set([]byte("heartbeat"), nil)
	if _, err := tx.Commit(t.Context()); !errors.Is(err, ErrRestoring) {
		t.Errorf("commit: got %v, want %v", err, ErrRestoring)
	}
}

func TestGrantOfAFunctionIsNoRestore(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	opt.OnRestore = func(_ context.Context, _ kv.Store, evidence string) error { return errors.New(evidence) }
	s := open(t, opt)

	execute(t, opt, `UPDATE coffer.head SET server = 'old', origin = regexp_replace(origin, '^\S+ \S+', '? ?')`)
	set(t.Context(), t, s, "a")
	if got := kv.EraOf(s); got != 1 {
		t.Errorf("after one restart, the era is %d", got)
	}
}
