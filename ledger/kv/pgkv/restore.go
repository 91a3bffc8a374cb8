package pgkv

import "context"

// hasPrimaryKeys holds once a dump is loaded, because a restore builds each table's index after it has copied the rows.
const hasPrimaryKeys = `(SELECT count(*) = 4 FROM pg_index WHERE indisprimary AND indrelid IN
  ('coffer.kv'::regclass, 'coffer.log'::regclass, 'coffer.gap'::regclass, 'coffer.head'::regclass))`

// checkWhole returns ErrRestoring if a dump is only partly loaded. Adopting such a database would lose the evidence of
// the restore, and a write could duplicate a row that is yet to come.
func (s *Store) checkWhole(ctx context.Context) error {
	row, err := s.query(ctx,
		"SELECT "+hasPrimaryKeys+", NOT EXISTS (SELECT FROM coffer.kv), version < $1 FROM coffer.head", s.seen.Load())
	if err != nil {
		return err
	}
	if row == nil {
		return ErrRestoring
	}
	indexed, empty, behind := isTrue(row[0]), isTrue(row[1]), isTrue(row[2])

	// A restore of only the rows keeps the indexes.
	emptied := empty && s.hadRows.Load()
	if !indexed || emptied {
		return ErrRestoring
	}
	if (empty || behind) && s.restoreIsConnected(ctx) {
		return ErrRestoring
	}
	return nil
}

// restoreIsConnected reports whether pg_restore is at work in the database, as far as the user may know.
func (s *Store) restoreIsConnected(ctx context.Context) bool {
	connected, _ := s.holds(ctx,
		"EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'pg_restore')")
	return connected
}
