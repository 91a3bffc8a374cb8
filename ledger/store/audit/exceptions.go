package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// exceptionRow is the key of an exception, with the limit that it names.
type exceptionRow struct {
	key           []byte
	tenant, limit string
}

// readExceptions checks that the rows of exceptions are readable, and that their limits apply them.
func (a *audit) readExceptions(ctx context.Context, scan db.Scanner) error {
	var last exceptionRow
	return scan(func(rows []kv.KeyValue) error {
		var firsts []exceptionRow // the first row of each limit
		for _, row := range rows {
			tenant, limit, _, err := a.s.keys.ExceptionOf(row.Key)
			if err == nil {
				_, err = schema.DecodeException(row.Value)
			}

			switch {
			case err != nil:
				a.report(checkLimitCounts, "limit %s of tenant %s: %v", limit, tenant, err)
			case tenant != last.tenant || limit != last.limit:
				last = exceptionRow{row.Key, tenant, limit}
				firsts = append(firsts, last)
			}
		}

		problems, err := db.ReadEach(ctx, a.s.db, firsts, rowsPerTx, a.validateExceptionRow)
		for _, problem := range problems {
			if problem != "" {
				a.report(checkLimitCounts, "%s", problem)
			}
		}
		return err
	})
}

// validateExceptionRow describes why no command reads the row of an exception, or returns "".
func (a *audit) validateExceptionRow(r kv.Reader, e exceptionRow) (string, error) {
	limitRead := r.Get(a.s.keys.Limit(e.tenant, e.limit))
	_, exists, err := r.Get(e.key).Wait()
	if err != nil || !exists { // it was removed after the scan
		return "", err
	}

	raw, _, err := limitRead.Wait()
	if err != nil {
		return "", err
	}
	if l, err := schema.DecodeLimit(e.tenant, e.limit, raw); err == nil && l.ExceptionRows {
		return "", nil
	}
	return fmt.Sprintf("limit %s of tenant %s has rows of exceptions, but its definition is missing or does not refer to them", e.limit, e.tenant), nil
}
