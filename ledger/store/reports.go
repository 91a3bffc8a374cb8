package store

import "github.com/coffer-ledger/coffer/ledger/store/reports"

// Reports returns a reader for exports and reports.
func (s *Store) Reports() *reports.Reports {
	return reports.New(s.db, s.Views, s.Coupons).UseIndex(s.Lists)
}
