package pgkv

import (
	"context"
	"fmt"
)

// restoreIsRecorded holds unless the primary has yet to adopt a restored dump, or to handle the evidence of a restore.
const restoreIsRecorded = `restored IS NULL AND server LIKE '% ' || 'coffer.head'::regclass::oid`

// replicaSnapshot takes the place of the routine snapshot, to which a replica is a server that must be adopted. Among
// several replicas, it refuses one that is behind an earlier read.
const replicaSnapshot = `SELECT coalesce((SELECT version FROM coffer.head WHERE version >= $1 AND ` + restoreIsRecorded + `), -3),
  false FROM coffer.configure()`

// checkReplica refuses a replica whose ledger would hide a restore from the audit.
func (s *Store) checkReplica(ctx context.Context) error {
	if err := s.checkWhole(ctx); err != nil {
		return err
	}

	recorded, err := s.holds(ctx, "EXISTS (SELECT FROM coffer.head WHERE "+restoreIsRecorded+")")
	if err != nil || recorded {
		return err
	}
	return fmt.Errorf("%w, and no node has recorded the restore of its primary", ErrReadOnly)
}
