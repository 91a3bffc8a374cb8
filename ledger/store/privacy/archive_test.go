package privacy

import (
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

func TestErasureStopsWithoutAnArchive(t *testing.T) {
	r := run{Store: &Store{views: views.New(&db.DB{}, nil, nil, nil, nil)}}

	if err := r.editFile(t.Context(), hints.File{}, everyOrder); !errors.Is(err, errKeepsAttributes) {
		t.Errorf("got %v, want %v", err, errKeepsAttributes)
	}
}
