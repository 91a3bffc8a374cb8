package schema

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Facts is the table of facts.
var Facts = &Table[fact.Row]{
	Name: "fact", Layout: layout[fact.Row](TableFact, factTenant, factRows, factSlot, factOrder, factSource, factEvent),
	Identify: func(f *fact.Row) (string, string) { return f.Tenant, f.ID.String() },
	Encode:   EncodeFact,
	hasText:  func(f *fact.Row) bool { return f.Reason != "" || f.Resolution != "" },
	decode: func(_ *Keys, f *fact.Row, row kv.KeyValue) (*fact.Row, error) {
		return pointerTo(DecodeFact(f.Order, f.ID, row.Value))
	},
}

// Indexes and counters of facts.
var (
	inbox = Facts.index(Index[fact.Row]{
		Name: "inbox", Effect: "a duplicate would be accepted as new",
		Layout:     layout[fact.Row](TableInbox, factTenant, factConsumer, factEvent),
		Value:      func(f *fact.Row) []byte { return EncodeInbox(f.Order) },
		parseValue: func(v []byte, f *fact.Row) (err error) { f.Order, err = DecodeInbox(v); return err },
	})
	FactsByState = Facts.index(Index[fact.Row]{
		Name: "state index", Layout: layout[fact.Row](TableFact, factTenant, FactByState, factState, spreadFact, factReceived, factOrder, factSource, factEvent),
		When: isListedByState,
	})
	// Debts lists the orders that owe money (format 7).
	Debts = Facts.index(Index[fact.Row]{
		Name: "debt index", Layout: layout[fact.Row](TableFact, factTenant, factDebts, factReceived, factOrder, factSource, factEvent),
		When: func(f *fact.Row) bool { return f.Kind == fact.OrderOwes && f.State.Open() },
	})
	// Collections lists the orders that have money to collect (format 9).
	Collections = Facts.index(Index[fact.Row]{
		Name: "collection index", Layout: layout[fact.Row](TableFact, factTenant, factCollections, factReceived, factOrder, factSource, factEvent),
		When: func(f *fact.Row) bool { return f.Kind == fact.OrderToCollect && f.State.Open() },
	})
	FactsDue = Facts.index(Index[fact.Row]{
		Name: dueIndex, Effect: "it will not be retried",
		Layout: lane[fact.Row](LaneFact, factTenant, "", spreadFact, factDue, factOrder, factSource, factEvent),
		When:   func(f *fact.Row) bool { return !f.Due.IsZero() },
	})
	factCounts = Facts.counter(Index[fact.Row]{Layout: layout[fact.Row](TableFact, "", factState), When: isListedByState})
)

// isListedByState leaves out a debt or a collection within its deadline. That is normal for days, so it is no backlog of facts.
func isListedByState(f *fact.Row) bool { return !f.Kind.AwaitsDate() || f.State != fact.Pending }

var spreadFact = spreadBy(factEvent, func(f *fact.Row) bool { return f.Spread })

func factTenant(f *fact.Row) *string      { return &f.Tenant }
func factOrder(f *fact.Row) *string       { return &f.Order }
func factSource(f *fact.Row) *string      { return &f.Source }
func factEvent(f *fact.Row) *string       { return &f.Event }
func factReceived(f *fact.Row) *time.Time { return &f.Received }
func factDue(f *fact.Row) *time.Time      { return &f.Due }
func factState(f *fact.Row) uint64        { return uint64(f.State) }
func factSlot(f *fact.Row) uint64         { return orderSlot(f.Tenant, f.Order) }

// factConsumer is the inbox key element that holds a fact's source, after factConsumerPrefix.
var factConsumer = element[fact.Row]{
	put: func(k Key, f *fact.Row) Key { return k.Str(factConsumerPrefix + f.Source) },
	get: func(k *KeyReader, f *fact.Row) {
		source, ok := strings.CutPrefix(k.Str(), factConsumerPrefix)
		f.Source = source
		k.require(ok)
	},
}

// factConsumerPrefix precedes a fact's source in inbox keys, so that the inbox can also serve other kinds of consumers.
const factConsumerPrefix = "fact:"

// Inbox returns the key that deduplicates a fact.
func (s *Keys) Inbox(id fact.ID) Key {
	return inbox.Prefix(s, id.Tenant, factConsumerPrefix+id.Source, id.Event)
}

// FactsOf returns the key prefix of an order's facts.
func (s *Keys) FactsOf(tenant, order string) Key {
	return Facts.Prefix(s, tenant, orderSlot(tenant, order), order)
}

// Fact returns the key of a fact.
func (s *Keys) Fact(order string, id fact.ID) Key {
	return s.FactsOf(id.Tenant, order).Str(id.Source).Str(id.Event)
}

// ReadInbox parses an inbox key. ok is false if the key does not belong to a fact.
func (s *Keys) ReadInbox(k []byte) (id fact.ID, ok bool, err error) {
	r := s.Read(k, TableInbox)
	id.Tenant = r.Str()
	id.Source, ok = strings.CutPrefix(r.Str(), factConsumerPrefix)
	id.Event = r.Str()
	return id, ok, r.End()
}

// FactLists returns the key prefix of a tenant's index of facts by state.
func (s *Keys) FactLists(tenant string) Key { return FactsByState.Prefix(s, tenant) }

// AllFacts returns the range of a tenant's facts.
func (s *Keys) AllFacts(tenant string) kv.Range { return Facts.Prefix(s, tenant).All() }

// FactsIn returns the key prefix of the facts in a state, for [ReadSpread].
func (s *Keys) FactsIn(tenant string, st fact.State) Key {
	return FactsByState.Prefix(s, tenant, uint64(st))
}

// ReadFactState parses a key of FactsByState.
func (s *Keys) ReadFactState(k []byte) (order string, id fact.ID, received time.Time, err error) {
	f, err := FactsByState.Parse(s, k)
	return f.Order, f.ID, f.Received, err
}

// ListState parses a key of FactsByState and returns the fact's state.
func (s *Keys) ListState(k []byte) (st fact.State, ok bool) {
	r := s.Read(k, TableFact)
	r.Str()  // tenant
	r.Uint() // sub-table
	st = fact.State(r.Uint())
	return st, r.Err == nil && st.Valid()
}

// FactGauge returns the key that counts facts in a state.
func (s *Keys) FactGauge(st fact.State) Key { return factCounts.Prefix(s, uint64(st)) }

// ReadFactDue parses a key of FactsDue.
func (s *Keys) ReadFactDue(k []byte) (order string, id fact.ID, due time.Time, err error) {
	f, err := FactsDue.Parse(s, k)
	return f.Order, f.ID, f.Due, err
}
