package migrate

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// step migrates one range of keys.
type step struct {
	// name is part of the cursor's key, and so never changes.
	name string
	// format is the store format that the step waits for, to run while nodes serve. Otherwise it is beforeServing.
	format uint64
	// needed reports whether a store of that origin can have rows to migrate. Other stores skip the step without a write.
	needed func(origin) bool
	rows   kv.Range
	// page migrates some of the rows, and changes nothing if it is repeated. They were read without a conflict, so it
	// reads again what a command may have changed.
	page func(tx kv.Tx, rows []kv.KeyValue) error
}

// beforeServing marks a step on which commands depend. It writes nothing above [schema.OldestFormat].
const beforeServing = 0

// preparation is the error by which a page asks for work that may take longer than a transaction. The page is tried again
// after that work.
type preparation func(context.Context) error

func (preparation) Error() string { return "the page must be prepared" }

// steps lists the steps in their order.
func (m *Migration) steps() []step {
	table := func(name string) kv.Range { return m.keys.Table(name).All() }

	return []step{
		{"cases", beforeServing, origin.lacksCases, table(schema.TableCase), m.migrateCases},
		{"exceptions", beforeServing, origin.lacksCases, table(schema.TableFact), m.openExceptionCases},
		{"dead letters", beforeServing, origin.lacksCases, table(schema.TableDead), m.openDeadLetterCases},
		{"parked events", beforeServing, origin.lacksCases, m.keys.AllParked(), m.openParkedCases},
		{"changed orders", beforeServing, origin.predatesLots, m.keys.UnspreadChangedOrders(), m.spreadChangedOrders},
		{"wallets", beforeServing, origin.predatesLots, table(schema.TableBucket), m.convertWallets},

		// An order's row only moves from a reservation to its own key, so none is missed in this sequence.
		{"payments of carts", beforeServing, origin.lacksPaymentKeys, table(schema.TableReservation), m.indexPayments},
		{"payments of orders", beforeServing, origin.lacksPaymentKeys, table(schema.TableOrder), m.indexPayments},
		{"paid carts", beforeServing, origin.lacksOrderKeys, table(schema.TableReservation), m.listOrders},
		{"paid orders", beforeServing, origin.lacksOrderKeys, table(schema.TableOrder), m.listOrders},

		// These correct only reports, and the second needs the archive. A missing file must not keep a node from serving.
		{"holds", schema.OldestFormat, origin.predatesLots, table(schema.TableReservation), m.countHolds},
		{schema.MigrationOfBooks, schema.OldestFormat, origin.predatesLots, table(schema.TableBucket), m.newRestater().restateBooks},

		{"cases of carts", schema.Format11, origin.predatesOneOrder, table(schema.TableReservation), m.reviewOrders},
		{"cases of orders", schema.Format11, origin.predatesOneOrder, table(schema.TableOrder), m.reviewOrders},
		{"revoked cards", schema.Format11, origin.predatesOneOrder, table(schema.TableBudget), m.markRevokedCards},
		{"holds of revoked cards", schema.Format11, origin.predatesOneOrder, table(schema.TableBudget), m.newHoldEnder().endHolds},
	}
}

// origin is what the metadata says about a store's past. A store that began in format 11 needs no step.
type origin struct {
	beforeFormat5, beforeFormat11 bool
	// ordersUnlisted is set if the store had a format below 8, and no leader of an earlier release has listed its orders.
	ordersUnlisted bool
	// casesOpened and paymentsIndexed are set if such a leader has done the work of those steps.
	casesOpened, paymentsIndexed bool
}

func (o origin) predatesLots() bool     { return o.beforeFormat5 }
func (o origin) predatesOneOrder() bool { return o.beforeFormat11 }
func (o origin) lacksCases() bool       { return o.beforeFormat5 && !o.casesOpened }
func (o origin) lacksPaymentKeys() bool { return o.ordersUnlisted && !o.paymentsIndexed }
func (o origin) lacksOrderKeys() bool   { return o.ordersUnlisted }

func (m *Migration) readOrigin(r kv.Reader) (origin, error) {
	raisedRead := r.Get(m.keys.Meta(schema.MetaRaised))
	raisedTo11Read := r.Get(m.keys.Meta(schema.MetaRaisedTo11))
	casesRead := r.Get(m.keys.Meta(schema.MetaCases))
	paymentsRead := r.Get(m.keys.Meta(schema.MetaCommits))
	ordersRead := r.Get(m.keys.Meta(schema.MetaPaidOrders))

	_, raised, raisedErr := raisedRead.Wait()
	_, raisedTo11, raisedTo11Err := raisedTo11Read.Wait()
	_, casesOpened, casesErr := casesRead.Wait()
	_, paymentsIndexed, paymentsErr := awaitCursor(paymentsRead)
	nextOrder, _, ordersErr := awaitCursor(ordersRead)

	o := origin{
		beforeFormat5: raised, beforeFormat11: raisedTo11,
		ordersUnlisted: len(nextOrder) > 0, casesOpened: casesOpened, paymentsIndexed: paymentsIndexed,
	}
	return o, cmp.Or(raisedErr, raisedTo11Err, casesErr, paymentsErr, ordersErr)
}
