package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// maxKeyProposals bounds the transactions in which a starting node proposes its key.
const maxKeyProposals = 5

// proposeKey checks the key file and proposes its first key. That is idempotent, so a commit that timed out is repeated
// instead of ending the node.
func (n *Node) proposeKey(ctx context.Context, st *store.Store) (err error) {
	for range maxKeyProposals {
		if err = st.ProposeKey(ctx); err == nil {
			return nil
		}
		if _, storeFailed := errors.AsType[*kv.TxError](err); !storeFailed {
			return fmt.Errorf("privacy.key_file is %q: %w", n.cfg.Privacy.KeyFile, err)
		}
	}
	return fmt.Errorf("the store accepts no writes; see coffer store check: %w", err)
}
