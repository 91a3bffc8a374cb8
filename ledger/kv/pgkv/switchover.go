package pgkv

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// announce disowns the server, so that every transaction of any release needs an adoption. The routine adopt refuses
// that on this server until the deadline has passed.
const announce = `UPDATE coffer.head
  SET server = concat_ws(' ', 'switchover', extract(epoch FROM clock_timestamp()) + $1, server)
  FROM coffer.configure() WHERE one AND server = coffer.server() RETURNING true`

// AnnounceSwitchover stops all transactions of all processes until a standby is promoted, or else for 5 seconds more
// than the given time. A standby that has the announcement, and is adopted in time, does not count as restored.
func (s *Store) AnnounceSwitchover(ctx context.Context, within time.Duration) error {
	row, err := s.query(ctx, "SELECT "+routinesAreCurrent+", split_part(coffer.origin(), ' ', 2) = '?'")
	if err != nil {
		return diagnose(err)
	}
	current, blind := isTrue(row[0]), isTrue(row[1])
	if !current {
		return fmt.Errorf("%w: the store's routines are outdated, and only their owner can replace them", ErrPermission)
	}
	if blind {
		return errors.New("PostgreSQL hides its timeline, so a switchover looks like a restart and needs no announcement")
	}

	row, err = s.query(ctx, announce, within.Seconds())
	if err != nil {
		return diagnose(err)
	}
	if row == nil {
		return fmt.Errorf("%w: the server has just changed, or a switchover is already announced", ErrUnavailable)
	}
	return nil
}
