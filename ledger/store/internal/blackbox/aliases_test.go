package blackbox

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAliasesAccumulateFromFormat5(t *testing.T) {
	t.Parallel()
	for format, want := range map[uint64][]string{schema.Format4: nil, schema.Format5: {"u1", "new", "old"}} {
		s := storetest.NewAtFormat(t, format)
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
		if !slices.Equal(got, want) {
			t.Errorf("format %d has %q, want %q", format, got, want)
		}
	}
}
