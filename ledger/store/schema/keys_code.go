package schema

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableCode holds the table [Codes], and TableCodeBatch holds the batches that create codes.
const (
	TableCode      = "k"
	TableCodeBatch = "q"
)

// Sub-tables of TableCode.
const (
	codeRows = iota
	codesByBudget
	codeStock
	codesByHolder
	codeStateCounts
	codeClaimCounts
	codeLengthCounts
)

// MetaCodeSecret names the metadata row that holds the coupon.Secret. It is written with the first code.
const MetaCodeSecret = "code-secret"

// Codes is the table of coupon codes.
var Codes = &Table[coupon.Code]{
	Name: "code", Layout: layout[coupon.Code](TableCode, codeTenant, codeRows, codeID),
	Identify: func(c *coupon.Code) (string, string) { return c.Budget.Tenant, c.ID },
	Encode:   EncodeCode,
	hasText:  func(c *coupon.Code) bool { return c.Exceptions != nil || c.Reason != "" },
	decode: func(_ *Keys, c *coupon.Code, row kv.KeyValue) (*coupon.Code, error) {
		return DecodeCode(c.Budget.Tenant, c.ID, row.Value)
	},
}

// Indexes and counters of codes.
var (
	CodesByBudget = Codes.index(Index[coupon.Code]{
		Name: "budget index", Layout: layout[coupon.Code](TableCode, codeTenant, codesByBudget, codeFunder, codeBudget, codeKind, codeBatch, codeID),
	})
	// CodeStock indexes a budget's unclaimed codes. It is ordered by the end of validity, so that a claim can skip
	// expired codes.
	CodeStock = Codes.index(Index[coupon.Code]{
		Name: "stock index", Effect: "it cannot be claimed",
		Layout: layout[coupon.Code](TableCode, codeTenant, codeStock, codeFunder, codeBudget, StockEnd, codeID),
		When:   func(c *coupon.Code) bool { return c.State == coupon.InStock && !c.Suspended() },
	})
	CodesByHolder = Codes.index(Index[coupon.Code]{
		Name:   "holder index",
		Layout: layout[coupon.Code](TableCode, codeTenant, codesByHolder, codeHolder, codeFunder, codeBudget, codeClaimKey, codeBatch, codeID),
		When:   func(c *coupon.Code) bool { return c.Holder != "" },
	})
	_ = Codes.index(Index[coupon.Code]{
		Name: dueIndex, Effect: "its expiry will not be recorded",
		Layout: lane[coupon.Code](LaneCode, codeTenant, "", func(c *coupon.Code) uint64 { return keyMillis(c.Due()) }, codeID),
		When:   func(c *coupon.Code) bool { return !c.Due().IsZero() },
	})
	// CardsBySuffix is a hint in the table of the order index, which earlier releases do not audit.
	CardsBySuffix = Codes.index(Index[coupon.Code]{
		Name: "suffix index", AllowMissing: true, AllowStale: true,
		Layout: layout[coupon.Code](TableIndex, indexSuffixes, codeTenant, codeSuffix, codeID),
		When:   func(c *coupon.Code) bool { return c.Kind == coupon.GiftCard },
	})
	// A code queues bucket 0 of its wallet in the first queue of [Keys.Sums], which moves the wallet to the gift cards.
	_ = Codes.index(Index[coupon.Code]{
		Name: "queue of report sums", AllowMissing: true, AllowStale: true,
		Layout: layout[coupon.Code](TableIndex, indexSums, 0, codeTenant, codeFunder, codeBudget, 0),
		When:   func(c *coupon.Code) bool { return c.Kind == coupon.GiftCard },
	})
	CodesInState = Codes.counter(Index[coupon.Code]{
		Name: "state", Layout: layout[coupon.Code](TableCode, codeTenant, codeStateCounts, codeFunder, codeBudget, codeState),
	})
	CodesClaimed = Codes.counter(Index[coupon.Code]{
		Name: "claim", Layout: layout[coupon.Code](TableCode, codeTenant, codeClaimCounts, codeFunder, codeBudget),
		When: func(c *coupon.Code) bool { return c.Claim.Key != "" },
	})
	// CodesOfLength counts codes by length. The count for a pattern's length is an upper bound on the number of
	// existing codes that match the pattern.
	CodesOfLength = Codes.counter(Index[coupon.Code]{
		Name: "length", Layout: layout[coupon.Code](TableCode, codeTenant, codeLengthCounts, codeLength),
	})
)

func codeTenant(c *coupon.Code) *string   { return &c.Budget.Tenant }
func codeFunder(c *coupon.Code) *string   { return &c.Budget.Funder }
func codeBudget(c *coupon.Code) *string   { return &c.Budget.Key }
func codeID(c *coupon.Code) *string       { return &c.ID }
func codeBatch(c *coupon.Code) *string    { return &c.Batch }
func codeHolder(c *coupon.Code) *string   { return &c.Holder }
func codeClaimKey(c *coupon.Code) *string { return &c.Claim.Key }
func codeSuffix(c *coupon.Code) *string   { return new(c.Suffix()) }
func codeKind(c *coupon.Code) uint64      { return uint64(c.Kind) }

// codeState is the key element for a code's state. It has a get function because the audit reads the state back from
// counter keys. Layout.Parse would skip an element that is only a func(*coupon.Code) uint64.
var codeState = element[coupon.Code]{
	put: func(k Key, c *coupon.Code) Key { return k.Uint(uint64(c.State)) },
	get: func(k *KeyReader, c *coupon.Code) { c.State = coupon.State(k.Uint()) },
}

func codeLength(c *coupon.Code) uint64 {
	canonical, _ := coupon.Canonical("", c.Text)
	return uint64(len(canonical))
}

// StockEnd returns a code's sort key in CodeStock: the end of its validity. Codes that never expire come last.
func StockEnd(c *coupon.Code) uint64 {
	if c.Ends.IsZero() {
		return math.MaxUint64
	}
	return keyMillis(c.Ends)
}

// Code returns the key of a code. It equals Codes.Prefix(s, tenant, id), which allocates its arguments.
func (s *Keys) Code(tenant, id string) Key {
	return s.Table(TableCode).Str(tenant).Uint(codeRows).Str(id)
}

// LatestCode reads the code that now has the text from which id was derived. It returns nil if there is none.
func LatestCode(s *Keys, r kv.Reader, tenant, id string) (*coupon.Code, error) {
	c, err := Codes.Get(s, r, s.Code(tenant, id))
	if c == nil || c.Successor == "" {
		return c, err
	}
	return Codes.Get(s, r, s.Code(tenant, c.Successor))
}

// UniqueCodeUses returns the key of the counter of all uses of a unique code or gift card.
func (s *Keys) UniqueCodeUses(tenant, id string) Key {
	return s.Count(tenant, new(ledger.CodeUse(id, false)), "")
}

// CodesOf returns the key prefix of a budget's codes of one kind in CodesByBudget.
func (s *Keys) CodesOf(b ledger.BudgetID, kind coupon.Kind) Key {
	return CodesByBudget.Prefix(s, b.Tenant, b.Funder, b.Key, uint64(kind))
}

// StockAt returns the range of a budget's stock that is still valid at now.
func (s *Keys) StockAt(b ledger.BudgetID, now time.Time) kv.Range {
	return kv.Range{
		Begin: CodeStock.Prefix(s, b.Tenant, b.Funder, b.Key, now).All().End,
		End:   CodeStock.Prefix(s, b.Tenant, b.Funder, b.Key).All().End,
	}
}
