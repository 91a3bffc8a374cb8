package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Case tables:
//
//	C, tenant, opened, "", case                   case
//	a, tenant, case                               opening time, by case ID
//	a, tenant, 0, state, kind, opened, case       cases by state and kind, oldest first
//	a, tenant, 1, order, opened, case             cases of an order
//	a, "", kind, opened, tenant, case             open cases of all tenants
//
// Earlier releases stored late-commit cases as a key without a value:
//
//	C, tenant, opened, order, benefit, attempt
const (
	TableCase     = "C"
	tableCaseList = "a"
)

const (
	caseByKind  = 0
	caseByOrder = 1
)

// CaseFile returns the key of a case.
func (s *Keys) CaseFile(c *casefile.Case) Key { return s.CaseFileAt(c.Tenant, c.ID(), c.Opened) }

// CaseFileAt returns the key of the case with the given ID and opening time.
func (s *Keys) CaseFileAt(tenant, id string, opened time.Time) Key {
	return s.Table(TableCase).Str(tenant).Uint(ms(opened)).Str("").Str(id)
}

// CaseName returns the key of a case in the ID index.
func (s *Keys) CaseName(tenant, id string) Key { return s.Table(tableCaseList).Str(tenant).Str(id) }

// CaseLists returns the range of a tenant's case indexes by kind and by order.
func (s *Keys) CaseLists(tenant string) kv.Range {
	k := s.Table(tableCaseList).Str(tenant)
	return kv.Range{Begin: k.Uint(caseByKind).All().Begin, End: k.All().End}
}

// CasesOfKind returns the range of a tenant's cases of one state and kind, oldest first.
func (s *Keys) CasesOfKind(tenant string, st casefile.State, k casefile.Kind) kv.Range {
	return s.caseKind(tenant, st, k).All()
}

// CasesBefore is like CasesOfKind but, unless t is zero, covers only cases opened before t.
func (s *Keys) CasesBefore(tenant string, st casefile.State, k casefile.Kind, t time.Time) kv.Range {
	rng := s.CasesOfKind(tenant, st, k)
	if !t.IsZero() {
		rng.End = s.caseKind(tenant, st, k).Uint(ms(t))
	}
	return rng
}

func (s *Keys) caseKind(tenant string, st casefile.State, k casefile.Kind) Key {
	return s.Table(tableCaseList).Str(tenant).Uint(caseByKind).Uint(uint64(st)).Uint(uint64(k))
}

// CasesOfOrder returns the range of an order's cases, oldest first.
func (s *Keys) CasesOfOrder(tenant, order string) kv.Range {
	return s.Table(tableCaseList).Str(tenant).Uint(caseByOrder).Str(order).All()
}

// OpenCases returns the range of all tenants' open cases of a kind, oldest first.
func (s *Keys) OpenCases(k casefile.Kind) kv.Range {
	return s.Table(tableCaseList).Str("").Uint(uint64(k)).All()
}

// CasePlaces returns a case's index keys.
func (s *Keys) CasePlaces(c *casefile.Case) []Key {
	keys := []Key{s.caseKind(c.Tenant, c.State, c.Kind).Uint(ms(c.Opened)).Str(c.ID())}
	if c.Order != "" {
		keys = append(keys, s.Table(tableCaseList).Str(c.Tenant).Uint(caseByOrder).Str(c.Order).Uint(ms(c.Opened)).Str(c.ID()))
	}
	if c.State == casefile.Open {
		keys = append(keys, s.Table(tableCaseList).Str("").Uint(uint64(c.Kind)).Uint(ms(c.Opened)).Str(c.Tenant).Str(c.ID()))
	}
	return keys
}

// ReadCasePlace returns the key of the case that a key under CaseLists points to.
func (s *Keys) ReadCasePlace(k []byte) (Key, error) {
	r := s.Read(k, tableCaseList)
	tenant := r.Str()
	if r.Uint() == caseByKind {
		r.Uint() // state
		r.Uint() // kind
	} else {
		r.Str() // order
	}
	opened, id := r.Uint(), r.Str()
	return s.Table(TableCase).Str(tenant).Uint(opened).Str("").Str(id), r.End()
}

// ReadOpenCase returns the opening time in a key under OpenCases.
func (s *Keys) ReadOpenCase(k []byte) (opened time.Time, err error) {
	r := s.Read(k, tableCaseList)
	r.Str()
	r.Uint()                                       // kind
	opened = time.UnixMilli(int64(r.Uint())).UTC() //nolint:gosec // written by this package
	return opened, r.Err
}

// EarlierCase parses the legacy key of a late-commit case. ok is false for any other key.
func (s *Keys) EarlierCase(k []byte) (order ledger.OrderKey, attempt uint32, opened time.Time, ok bool) {
	r := s.Read(k, TableCase)
	order.Tenant = r.Str()
	opened = time.UnixMilli(int64(r.Uint())).UTC() //nolint:gosec // written by this package
	if order.Order = r.Str(); order.Order == "" {
		return order, 0, opened, false
	}
	order.Benefit, attempt = r.Str(), uint32(r.Uint()) //nolint:gosec // written by this package
	return order, attempt, opened, r.End() == nil
}
