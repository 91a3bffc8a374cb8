package blackbox

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAliasesAccumulate(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	for _, name := range []string{"old", "new", "old"} {
		if err := s.Approvals.AddAliases(t.Context(), "u1", []string{"u1", name}); err != nil {
			t.Fatal(err)
		}
	}

	var got []string
	err := s.DB().Read(t.Context(), func(r kv.Reader) error {
		raw, found, err := r.Get(s.DB().Keys.Aliases("u1")).Wait()
		if found {
			got, err = schema.DecodeAliases(raw)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"u1", "new", "old"}; !slices.Equal(got, want) {
		t.Errorf("the aliases are %q, want %q", got, want)
	}
}
