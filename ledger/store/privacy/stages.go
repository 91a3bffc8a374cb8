package privacy

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Names of the stages that change orders.
const ordersStageName, archiveStageName = "orders", "archive"

// Stages that both erasures and sweeps have.
var (
	ordersStage   = stage{name: ordersStageName, ranges: wholeOrders, visit: (*run).anonymizeOrder, find: (*run).findOrders}
	archiveStage  = stage{name: archiveStageName, begin: (*run).anonymizeArchive}
	cartsStage    = stage{name: "carts", ranges: slotted(schema.TableOrder), visit: (*run).anonymizeCart, find: (*run).findTexts}
	pastUseStage  = stage{"past usage", (*run).loadLimits, ofTenant(schema.TablePastUse), (*run).deletePastUse, (*run).findPastUse}
	countersStage = stage{"counters", (*run).loadLimits, slotted(schema.TableCount), (*run).deleteCounter, (*run).findCounters}
	callsStage    = stage{name: "calls", ranges: (*schema.Keys).TenantCalls, visit: (*run).deleteCall}

	exceptionsStage = stage{"exceptions", (*run).loadLimits, exceptionsOf, (*run).deleteExceptionRow, (*run).findExceptions}
)

var sweepStages = []stage{
	{name: "earlier sweeps", begin: (*run).loadSweep},
	ordersStage, cartsStage, pastUseStage, countersStage, exceptionsStage, callsStage, archiveStage,
	{name: "progress", begin: (*run).saveSweep},
}

// erasureStages lists the stages of an erasure or export. Their names are stored.
var erasureStages = []stage{
	// These change nothing. The first is cheap, and is all that a waiting erasure usually repeats.
	{name: "open business", begin: (*run).findOpenBusiness},
	{name: "survey of orders", ranges: wholeOrders, visit: (*run).surveyRow, find: (*run).findOrders},
	{name: "survey of the archive", begin: (*run).surveyArchive},
	{name: "survey of imported uses", begin: (*run).surveyPastUse},
	{name: "wallets", begin: (*run).checkWallets},
	pendingMoneyStage(),

	// The order index copies attributes from outbox pointers, so it must be past them before its rows are deleted.
	{name: "events", ranges: allEvents, visit: (*run).anonymizePointer, find: (*run).findPointers},
	{name: "order index", begin: (*run).catchUpIndex},
	ordersStage,
	archiveStage,
	{name: "shared values", begin: (*run).findShared},

	// From here on, it is known which values other orders share.
	cartsStage,
	pastUseStage,
	countersStage,
	tableStage("batches", schema.CodeBatches, (*run).anonymizeBatch, nil), // first, since codes copy their batch's reason
	tableStage("codes", schema.Codes, (*run).anonymizeCode, (*run).findCodes),
	{name: "limits", ranges: ofTenant(schema.TableLimit), visit: (*run).deleteExceptions},
	exceptionsStage, // after the limits, whose exceptions may move to rows meanwhile
	{name: "shared limits", ranges: (*schema.Keys).TenantLimitSettings, visit: (*run).withdrawExceptions},
	{name: "guesses", begin: (*run).deleteGuesses},
	callsStage,
	{name: "parked events", ranges: (*schema.Keys).TenantParked, visit: (*run).anonymizeParked},
	{name: "sinks", ranges: sinksOf, visit: (*run).anonymizeSink},
	{name: "statements", ranges: (*schema.Keys).TenantStatements, visit: (*run).anonymizeStatement},
	reasonsStage(),
	tableStage("facts", schema.Facts, (*run).anonymizeFact, (*run).findTexts),
	{name: "early reports", ranges: (*schema.Keys).TenantBacklogs, visit: (*run).anonymizeBacklog}, // which move to payments
	tableStage("payments", schema.Payments, (*run).anonymizePayment, (*run).findTexts),
	tableStage("activity", schema.Activities, (*run).anonymizeActivity, (*run).findTexts),
	tableStage("approvals", schema.Approvals, (*run).anonymizeApproval, nil),
	tableStage("sagas", schema.Sagas, (*run).anonymizeSaga, nil),
	tableStage("tasks", schema.Tasks, (*run).anonymizeTask, nil),
	tableStage("cases", schema.Cases, (*run).anonymizeCase, nil),
	{name: "goodwill wallets", begin: (*run).unassignWallets},
}

// slotted selects a tenant's rows of a table whose keys begin with a one-byte hash.
func slotted(table string) func(*schema.Keys, string) []kv.Range {
	return func(k *schema.Keys, tenant string) []kv.Range {
		ranges := make([]kv.Range, schema.OrderSlots)
		for slot := range ranges {
			ranges[slot] = k.Table(table).Uint(uint64(slot)).Str(tenant).All()
		}
		return ranges
	}
}

// wholeOrders selects a tenant's reservations, and the rows of its orders.
func wholeOrders(k *schema.Keys, tenant string) []kv.Range {
	return append(slotted(schema.TableReservation)(k, tenant), slotted(schema.TableOrder)(k, tenant)...)
}

// ofTenant selects a tenant's rows of a table whose keys begin with the tenant.
func ofTenant(table string) func(*schema.Keys, string) []kv.Range {
	return func(k *schema.Keys, tenant string) []kv.Range { return []kv.Range{k.Table(table).Str(tenant).All()} }
}

func sinksOf(k *schema.Keys, tenant string) []kv.Range { return []kv.Range{k.SinksOf(tenant).All()} }

func allEvents(k *schema.Keys, _ string) []kv.Range {
	return []kv.Range{k.Table(schema.TableOutbox).All()}
}

// finding is the result of anonymizing a decoded row. It is zero if the row is not about the subject.
type finding struct {
	// text is what the row said. kind defaults to the name of the table.
	kind, text string
	// busy is set if the row still needs its data.
	busy bool
	// card is the wallet of a gift card that the edit may stop.
	card ledger.BudgetID
}

// tableStage returns the stage for a declared table. edit anonymizes a row in place.
func tableStage[R any](name string, t *schema.Table[R], edit func(*run, *R) finding, find finder) stage {
	ranges := func(k *schema.Keys, tenant string) []kv.Range { return []kv.Range{t.Prefix(k, tenant).All()} }
	visit := func(r *run, row kv.KeyValue) (*change, error) {
		next, err := t.Decode(r.keys, row)
		if err != nil {
			return nil, err
		}
		f := edit(r, next)
		if f.kind == "" && f.text == "" {
			return nil, nil
		}
		_, id := t.Identify(next)
		c := &change{Record: Record{cmp.Or(f.kind, t.Name), id, f.text}, card: f.card}
		if f.busy {
			r.wait("%s %s is unfinished", c.Kind, id)
			return c, nil
		}
		old, err := t.Decode(r.keys, row)
		c.write = func(tx kv.Tx) { t.Put(r.keys, tx, old, next) }
		return c, err
	}
	return stage{name: name, ranges: ranges, visit: visit, find: find}
}
