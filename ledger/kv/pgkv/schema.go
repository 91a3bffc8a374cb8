package pgkv

import (
	"context"
	_ "embed" // for the schema
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

var (
	//go:embed tables.sql
	tablesSQL string
	//go:embed routines.sql
	routinesSQL string
)

const (
	// layout is the version of tables.sql.
	layout = "1"

	// routinesAreCurrent tests the revision that the last line of routines.sql records. Release 0.4.0 recorded none.
	routinesAreCurrent = `coalesce(obj_description('coffer.adopt'::regproc, 'pg_proc') >= 'revision 004', false)`
)

// createSchema needs no privilege on the database if the schema exists. The lock orders nodes that start together.
const createSchema = `DO $create$ BEGIN
  PERFORM pg_advisory_xact_lock(hashtext('coffer.head'));
  IF NOT EXISTS (SELECT FROM pg_namespace WHERE '"' || nspname || '"' = '%[1]s') THEN
    CREATE SCHEMA %[1]s;
  END IF;
  IF NOT EXISTS (SELECT FROM pg_tables WHERE '"' || schemaname || '"' = '%[1]s' AND tablename = 'head') THEN
    EXECUTE $schema$ %[2]s $schema$;
    INSERT INTO coffer.head VALUES (true, 1, 1, 0, coffer.server(), coffer.origin(), false);
    PERFORM coffer.configure();
  END IF;
END $create$`

// replaceRoutines leaves the older routines in place for a user who does not own them.
const replaceRoutines = `DO $replace$ BEGIN
  PERFORM coffer.configure(), pg_advisory_xact_lock(hashtext('coffer.head'));
  EXECUTE $routines$ %s $routines$;
EXCEPTION WHEN insufficient_privilege THEN
END $replace$`

// prepareSchema creates the schema if it is missing, and checks its layout.
func (s *Store) prepareSchema(ctx context.Context) error {
	// The type is the first object to be created, and the last to be dropped.
	exists, err := s.holds(ctx, "EXISTS (SELECT FROM pg_type WHERE typname = 'span' AND typnamespace = to_regnamespace($1))", s.schema)
	if err != nil {
		return err
	}
	if !exists {
		if err := s.create(ctx); err != nil {
			return err
		}
	}

	row, err := s.query(ctx, "SELECT layout FROM coffer.head")
	switch {
	case err != nil:
		return err
	case row == nil:
		return ErrRestoring
	case string(row[0]) != layout:
		return ErrNewerLayout
	}
	return nil
}

// create creates the schema. If the store must exist, it returns ErrNoSchema with any reason why a node could not
// create it either.
func (s *Store) create(ctx context.Context) error {
	missing := fmt.Errorf("%w in the schema %s", ErrNoSchema, s.schema)
	switch {
	case s.replica:
		return fmt.Errorf("%w, and %w", missing, ErrReadOnly)
	case s.restoreIsConnected(ctx): // it has dropped the schema, or has yet to create it
		return ErrRestoring
	case !s.opt.MustExist:
		return s.runCreation(ctx, "COMMIT")
	}

	if err := s.runCreation(ctx, "ROLLBACK"); err != nil {
		return fmt.Errorf("%w, and this user cannot create it: %w", missing, err)
	}
	return missing
}

func (s *Store) runCreation(ctx context.Context, end string) error {
	c, err := s.acquire(ctx)
	if err != nil {
		return err
	}
	defer c.release()

	var b pgconn.Batch
	queue(&b, "BEGIN ISOLATION LEVEL READ COMMITTED")
	queue(&b, fmt.Sprintf(s.qualify(createSchema), s.schema, s.qualify(tablesSQL+routinesSQL)))
	queue(&b, end)
	_, err = c.send(ctx, &b)
	return err
}

// updateRoutines replaces the routines of an earlier release, which a restore can also bring back.
func (s *Store) updateRoutines(ctx context.Context) error {
	current, err := s.holds(ctx, routinesAreCurrent)
	if err != nil || current {
		return err
	}

	_, err = s.query(ctx, fmt.Sprintf(replaceRoutines, routinesSQL))
	return err
}

// inspectRoutines adds the warnings that depend on the user's privileges.
func (s *Store) inspectRoutines(ctx context.Context) error {
	current, err := s.holds(ctx, routinesAreCurrent)
	if err != nil {
		return err
	}
	if !current {
		s.warnings = append(s.warnings,
			"the store's routines are outdated, and can misjudge a failover: run coffer store check as their owner")
		return nil
	}

	blind, err := s.holds(ctx, "coffer.origin() LIKE '%?%'")
	if blind {
		s.warnings = append(s.warnings, "PostgreSQL denies pg_control_system, pg_current_wal_lsn or pg_walfile_name: "+
			"after a failover or point-in-time recovery, only a running node can notice lost commits")
	}
	return err
}
