package schema

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableCase holds the table [Cases], and tableCaseList holds the indexes of that table.
//
// Earlier releases stored late-commit cases as a key without a value:
//
//	C, tenant, opened, order, benefit, attempt
const (
	TableCase     = "C"
	tableCaseList = "a"
)

// Sub-tables of tableCaseList.
const (
	caseByKind  = 0
	caseByOrder = 1
)

// Cases is the table of cases.
var Cases = &Table[casefile.Case]{
	Name: "case", Layout: layout[casefile.Case](TableCase, caseTenant, caseOpened, "", caseID),
	Identify: func(c *casefile.Case) (string, string) { return c.Tenant, c.ID() },
	Encode:   EncodeCaseFile,
	decode: func(s *Keys, _ *casefile.Case, row kv.KeyValue) (*casefile.Case, error) {
		return pointerTo(s.DecodeCaseFile(row))
	},
}

// unindexedCaseEffect is the audit's explanation for a case that is missing from an index.
const unindexedCaseEffect = "it is not listed (the leader indexes the cases of earlier versions)"

// Indexes of cases. The audit checks that no index entry is missing, but does not look for stale entries.
var (
	casesByID = Cases.index(Index[casefile.Case]{
		Name: "id index", AllowStale: true, Layout: layout[casefile.Case](tableCaseList, caseTenant, caseID),
		Value:      func(c *casefile.Case) []byte { return EncodeOpened(c.Opened) },
		parseValue: func(v []byte, c *casefile.Case) (err error) { c.Opened, err = DecodeOpened(v); return err },
	})
	casesByKind = Cases.index(Index[casefile.Case]{
		Name: "kind index", Effect: unindexedCaseEffect, AllowStale: true,
		Layout: layout[casefile.Case](tableCaseList, caseTenant, caseByKind, caseState, caseKind, caseOpened, caseID),
	})
	casesByOrder = Cases.index(Index[casefile.Case]{
		Name: "order index", Effect: unindexedCaseEffect, AllowStale: true,
		Layout: layout[casefile.Case](tableCaseList, caseTenant, caseByOrder, caseOrder, caseOpened, caseID),
		When:   func(c *casefile.Case) bool { return c.Order != "" },
	})
	openCases = Cases.index(Index[casefile.Case]{
		Name: "index of open cases", Effect: unindexedCaseEffect, AllowStale: true,
		Layout: layout[casefile.Case](tableCaseList, "", caseKind, caseOpened, caseTenant, caseID),
		When:   func(c *casefile.Case) bool { return c.State == casefile.Open },
	})
)

func caseTenant(c *casefile.Case) *string    { return &c.Tenant }
func caseOrder(c *casefile.Case) *string     { return &c.Order }
func caseOpened(c *casefile.Case) *time.Time { return &c.Opened }
func caseState(c *casefile.Case) uint64      { return uint64(c.State) }
func caseKind(c *casefile.Case) uint64       { return uint64(c.Kind) }

// caseID is the key element for a case's ID, which has the form kind/subject.
var caseID = element[casefile.Case]{
	put: func(k Key, c *casefile.Case) Key { return k.Str(c.ID()) },
	get: func(k *KeyReader, c *casefile.Case) {
		kind, subject, _ := strings.Cut(k.Str(), "/")
		c.Kind, c.Subject = casefile.KindOf(kind), subject
		k.require(c.Kind.Valid())
	},
}

// CaseName returns the key of a case in the ID index.
func (s *Keys) CaseName(tenant, id string) Key { return casesByID.Prefix(s, tenant, id) }

// CaseLists returns the range of a tenant's case indexes by kind and by order.
func (s *Keys) CaseLists(tenant string) kv.Range {
	k := s.Table(tableCaseList).Str(tenant)
	return kv.Range{Begin: k.Uint(caseByKind).All().Begin, End: k.All().End}
}

// CasesOfKind returns the range of a tenant's cases of one state and kind, oldest first.
func (s *Keys) CasesOfKind(tenant string, st casefile.State, k casefile.Kind) kv.Range {
	return casesByKind.Prefix(s, tenant, uint64(st), uint64(k)).All()
}

// CasesBefore is like CasesOfKind but, unless t is zero, covers only cases opened before t.
func (s *Keys) CasesBefore(tenant string, st casefile.State, k casefile.Kind, t time.Time) kv.Range {
	rng := s.CasesOfKind(tenant, st, k)
	if !t.IsZero() {
		rng.End = casesByKind.Prefix(s, tenant, uint64(st), uint64(k), t)
	}
	return rng
}

// CasesOfOrder returns the range of an order's cases, oldest first.
func (s *Keys) CasesOfOrder(tenant, order string) kv.Range {
	return casesByOrder.Prefix(s, tenant, order).All()
}

// OpenCases returns the range of all tenants' open cases of a kind, oldest first.
func (s *Keys) OpenCases(k casefile.Kind) kv.Range { return openCases.Prefix(s, uint64(k)).All() }

// ReadOpenCase returns the opening time in a key under OpenCases.
func (s *Keys) ReadOpenCase(k []byte) (opened time.Time, err error) {
	c, err := openCases.Parse(s, k)
	return c.Opened, err
}

// ReadLegacyCase parses the legacy key of a late-commit case. ok is false for any other key.
func (s *Keys) ReadLegacyCase(k []byte) (order ledger.OrderKey, attempt uint32, opened time.Time, ok bool) {
	r := s.Read(k, TableCase)
	order.Tenant = r.Str()
	opened = time.UnixMilli(int64(r.Uint())).UTC()
	if order.Order = r.Str(); order.Order == "" {
		return order, 0, opened, false
	}
	order.Benefit, attempt = r.Str(), uint32(r.Uint())
	return order, attempt, opened, r.End() == nil
}
