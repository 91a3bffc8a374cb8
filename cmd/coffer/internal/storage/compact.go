package storage

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Compact removes overwritten and deleted rows from the files of an embedded store that is not in use. It returns the
// state of the store's encryption.
func (l Location) Compact(ctx context.Context) (schema.Encryption, error) {
	st, engine, err := l.OpenLedger(ctx, true)
	if err != nil {
		return schema.Encryption{}, err
	}
	state, err := st.Encryption(ctx)
	if err = errors.Join(err, engine.Close()); err != nil {
		return state, err
	}
	if len(state.Cursor) > 0 {
		return state, errors.New(`the store is still being encrypted; run its server until it logs "complete with key"`)
	}
	return state, embedded.Compact(ctx, embedded.Options{Dir: l.Path})
}
