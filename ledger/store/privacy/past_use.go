package privacy

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// An imported use has a row for its code and for each of its limits. Each has only the attributes that it counts by, so
// nothing but the use's ID leads from its customer to its e-mail address.

// pastUsesPerTx is the number of rows of imported uses that one transaction reads.
const pastUsesPerTx = 256

// surveyPastUse learns the other attributes of the subject's imported uses.
func (r *run) surveyPastUse(ctx context.Context) error {
	if err := r.loadLimits(ctx); err != nil {
		return err
	}

	own := map[string]bool{}
	err := r.eachPastUse(ctx, func(id string, subject []ledger.Attribute) {
		if slices.ContainsFunc(subject, r.isSubject) {
			own[id] = true
		}
	})
	if err != nil || len(own) == 0 {
		return err
	}

	if err := r.learnFromPastUses(ctx, own); err != nil {
		return err
	}

	// A value that another imported use has too, such as a shared device, must keep its count.
	return r.eachPastUse(ctx, func(id string, subject []ledger.Attribute) {
		if !own[id] {
			r.markShared(slices.DeleteFunc(subject, func(a ledger.Attribute) bool { return !r.imported[a] }))
		}
	})
}

func (r *run) isSubject(a ledger.Attribute) bool {
	folded := ledger.Attribute{Name: r.subject().Name, Value: schema.Folded(r.subject().Value)}
	return a == folded || NamesSame(a, r.subject())
}

// eachPastUse visits at least those imported uses that have one of the own values.
func (r *run) eachPastUse(ctx context.Context, visit func(id string, subject []ledger.Attribute)) error {
	s := stage{ranges: ofTenant(schema.TablePastUse), find: (*run).findPastUse}
	return r.read(ctx, s, func(rows []kv.KeyValue) error {
		for _, row := range rows {
			visit(r.readPastUse(row))
		}
		return nil
	})
}

// readPastUse returns no subject for a row that cannot be read, which a later stage reports.
func (r *run) readPastUse(row kv.KeyValue) (id string, subject []ledger.Attribute) {
	counter, _, err := r.keys.ReadPastUse(row)
	if err != nil {
		return "", nil
	}

	k := r.keys.Read(row.Key, schema.TablePastUse)
	k.Str()  // tenant
	k.Str()  // limit
	k.Uint() // its creation
	_, subject, _, _ = r.describeCounter(counter)
	return k.Str(), subject
}

// learnFromPastUses reads the rows that the given uses have under the tenant's limits.
func (r *run) learnFromPastUses(ctx context.Context, ids map[string]bool) error {
	var keys [][]byte
	for _, l := range r.limits {
		for id := range ids {
			keys = append(keys, r.keys.PastUse(r.task.Tenant, &ledger.Use{Limit: l.Name, Created: l.Created}, id))
		}
	}

	subjects, err := db.ReadEach(ctx, r.db, keys, pastUsesPerTx, func(rd kv.Reader, key []byte) ([]ledger.Attribute, error) {
		value, exists, err := rd.Get(key).Wait()
		if err != nil || !exists {
			return nil, err
		}

		_, subject := r.readPastUse(kv.KeyValue{Key: key, Value: value})
		return subject, nil
	})

	r.imported = map[ledger.Attribute]bool{}
	for _, subject := range subjects {
		// Another file may have used the same ID.
		if namesAnother(subject, r.subject()) && !slices.ContainsFunc(subject, r.isSubject) {
			continue
		}

		for _, a := range subject {
			r.imported[a] = r.imported[a] || !r.owns([]ledger.Attribute{a})
			r.learn(a)
		}
	}
	return err
}
