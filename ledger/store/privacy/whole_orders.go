package privacy

import (
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Parts of the subject's order may not name the subject: a benefit that left the cart before the customer logged in,
// and the reasons that staff gave. Only the order's other reservations lead to them, so they are anonymized first.

const ordersPerTx = 64

// orderRest is what an order has besides the reservations that were met.
type orderRest struct {
	// parts holds the other reservations, and the attributes in the order's row, by key.
	parts      map[string]*ledger.Reservation
	reasonKeys [][]byte
}

// meet notes a reservation of the subject for followOrders, unless this stage has followed its order.
func (r *run) meet(key ledger.OrderKey) {
	if r.orders[key.Order] == r.task.Stage {
		return
	}

	if r.met == nil {
		r.met, r.orders = map[string][]string{}, map[string]string{}
	}
	r.met[key.Order] = append(r.met[key.Order], key.Benefit)
}

// isGuest reports whether a reservation is part of the subject's order, and has personal data without a known owner.
func (r *run) isGuest(res *ledger.Reservation) bool {
	if r.orders[res.Key.Order] == "" || r.names(res) {
		return false
	}

	personal := false
	for i := range res.Attempts {
		a := &res.Attempts[i]
		customer := ledger.AttributeValue(a.Attributes, ledger.CustomerAttribute)
		if namesAnother(a.Attributes, r.subject()) || customer != "" && !r.isCustomer(customer) {
			return false
		}

		for _, at := range slices.Concat(a.Attributes, a.FormerAttributes()) {
			personal = personal || at.Personal(r.keep)
		}
	}
	return personal
}

func (r *run) anonymizesOrders() bool {
	return r.erases() && (r.task.Stage == ordersStageName || r.task.Stage == archiveStageName)
}

// followOrders surveys the rest of the orders that were met, and anonymizes it in the stages that change orders.
func (r *run) followOrders(ctx context.Context) error {
	if len(r.met) == 0 {
		return nil
	}

	ids := slices.Sorted(maps.Keys(r.met))
	rests, err := db.ReadEach(ctx, r.db, ids, ordersPerTx, r.readRest)
	if err != nil {
		return err
	}
	clear(r.met)

	var guestKeys, reasonKeys [][]byte
	archived := map[uint64][][]byte{}
	for i, rest := range rests {
		r.orders[ids[i]] = r.task.Stage
		reasonKeys = append(reasonKeys, rest.reasonKeys...)

		for _, part := range slices.Sorted(maps.Keys(rest.parts)) {
			switch key, res := []byte(part), rest.parts[part]; {
			case res.Archive != 0:
				archived[res.Archive] = append(archived[res.Archive], r.keys.Relative(key))
			case r.isGuest(res):
				r.survey(res)
				guestKeys = append(guestKeys, key)
			}
		}
	}

	for _, number := range slices.Sorted(maps.Keys(archived)) {
		if err := r.followIntoFile(ctx, number, archived[number]); err != nil {
			return err
		}
	}
	if err := r.keepCounters(ctx); err != nil || !r.anonymizesOrders() {
		return err
	}

	if err := r.apply(ctx, ordersStage, guestKeys); err != nil {
		return err
	}
	if err := r.eraseDecisions(ctx, ids); err != nil {
		return err
	}
	return r.apply(ctx, reasonsStage(), reasonKeys)
}

// readRest skips unreadable rows, which the audit reports.
func (r *run) readRest(rd kv.Reader, order string) (rest orderRest, err error) {
	reasons := rd.Range(schema.ReasonsByOrder.Prefix(r.keys, r.task.Tenant, order).All(), kv.RangeOptions{})
	ownRead := rd.Range(kv.KeyRange(r.keys.Order(r.task.Tenant, order)), kv.RangeOptions{})
	rows, _, err := rd.Range(r.keys.OrderPrefix(r.task.Tenant, order).All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return rest, err
	}
	own, _, err := ownRead.Wait()
	if err != nil {
		return rest, err
	}

	rest.parts = map[string]*ledger.Reservation{}
	for _, row := range slices.Concat(rows, own) {
		res, err := hints.Decode(r.keys, row)
		if err == nil && !slices.Contains(r.met[order], res.Key.Benefit) {
			rest.parts[string(row.Key)] = res
		}
	}

	entries, _, err := reasons.Wait()
	for _, entry := range entries {
		if reason, err := schema.ReasonsByOrder.Parse(r.keys, entry.Key); err == nil {
			rest.reasonKeys = append(rest.reasonKeys, schema.Reasons.Key(r.keys, reason))
		}
	}
	return rest, err
}

// followIntoFile deals with the guests among some archived reservations, given their relative keys.
func (r *run) followIntoFile(ctx context.Context, number uint64, keys [][]byte) error {
	f := hints.File{Prefixes: keys}
	err := r.db.Read(ctx, func(rd kv.Reader) error {
		key := r.keys.ArchiveFile(number)
		value, err := db.RequireRow(rd.Get(key), "archive file")
		if err == nil {
			f.ArchiveFile, err = r.keys.ReadArchiveFile(key, value)
		}
		return err
	})
	if err != nil {
		return err
	}

	return r.visitFile(f, func(f hints.File) error {
		found, err := r.surveyFile(ctx, f, r.isGuest)
		if err != nil || !found || !r.anonymizesOrders() {
			return err
		}
		return r.editFile(ctx, f, r.isGuest)
	})
}
