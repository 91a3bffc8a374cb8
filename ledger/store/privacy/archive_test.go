package privacy

import (
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/node/blobstore"
)

// The interface is asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ attributeFiles = (*blobstore.Files)(nil)
	_ listedFiles    = (*blobstore.Files)(nil)
)

// A wrapper hides the methods that its interface lacks.
func TestErasureStopsAtAWrappedArchive(t *testing.T) {
	r := run{Store: &Store{views: views.New(&db.DB{}, nil, nil, nil, struct{ archive.Files }{})}}

	if err := r.editFile(t.Context(), hints.File{}, everyOrder); !errors.Is(err, errKeepsAttributes) {
		t.Errorf("got %v, want %v", err, errKeepsAttributes)
	}
}

func TestErasureAcceptsAWrapperThatOnlyDrops(t *testing.T) {
	type wrapper struct {
		archive.Files
		droppingFiles
	}

	if _, err := editorOf(wrapper{droppingFiles: (*blobstore.Files)(nil)}); err != nil {
		t.Error(err)
	}
}
