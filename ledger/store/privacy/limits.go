package privacy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// loadLimits reads what the stages of counters need.
func (r *run) loadLimits(ctx context.Context) error {
	err := r.db.Read(ctx, func(rd kv.Reader) error {
		rows, _, err := rd.Range(r.keys.TenantBegins(r.task.Tenant), kv.RangeOptions{Limit: 1}).Wait()
		r.hasArchive = len(rows) > 0
		return err
	})
	if err != nil {
		return err
	}
	r.limits = map[string]*ledger.Limit{}
	return r.db.Scan(ctx, r.keys.Limits(r.task.Tenant).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			l, err := r.decodeLimit(row)
			if err != nil { // its counters would pass for those of a deleted limit
				return err
			}
			r.limits[l.Name] = l
		}
		return nil
	})
}

func (r *run) decodeLimit(row kv.KeyValue) (*ledger.Limit, error) {
	k := r.keys.Read(row.Key, schema.TableLimit)
	return schema.DecodeLimit(k.Str(), k.Str(), row.Value)
}

// describeCounter returns what a counter counts, and when its period ends. A total or a share has no subject.
func (r *run) describeCounter(key []byte) (u ledger.Use, subject []ledger.Attribute, end time.Time, err error) {
	_, u, encoded, err := r.keys.CountOf(key)
	if err != nil || encoded == "" || unicode.IsControl(rune(encoded[0])) {
		return u, nil, end, err
	}

	switch l := r.limits[u.Limit]; {
	case u.CodeID() != "":
		subject = []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: encoded}}
	case l != nil && l.Created.Equal(u.Created):
		subject = l.Attributes(encoded)
		_, end = l.Window(u.Window)
	default:
		for value := range strings.FieldsFuncSeq(encoded, unicode.IsControl) {
			subject = append(subject, ledger.Attribute{Value: value})
		}
		end = u.Created
	}
	return u, subject, end, nil
}

// selectCounter describes a counter that is to be deleted, or returns nil. A sweep selects the counters of periods that
// ended before its cutoff, and those of limits that are as old and deleted.
func (r *run) selectCounter(key []byte) (*Record, error) {
	u, subject, end, err := r.describeCounter(key)
	if subject == nil {
		return nil, err
	}

	if ended := !end.IsZero() && end.Before(r.cutoff); !ended && !r.owns(subject) {
		return nil, nil
	}
	record := &Record{"usage", u.Label(), describe(subject)}
	if !u.Window.IsZero() {
		record.Text += " from " + u.Window.Format(time.RFC3339)
	}
	return record, nil
}

func (r *run) deletePastUse(row kv.KeyValue) (*change, error) {
	counter, past, err := r.keys.ReadPastUse(row)
	if err != nil {
		return nil, err
	}
	if record, err := r.selectCounter(counter); record == nil {
		return nil, err
	}
	return &change{write: func(tx kv.Tx) {
		tx.Clear(row.Key)
		r.keys.Rehint(tx, row.Key, r.keys.CounterTerms(counter), nil)
		tx.Add(counter, schema.Plus(-past.Count()))
	}}, nil
}

// deleteCounter runs after the past usage is gone. What a counter has left belongs to archived orders, or to orders that
// have arrived since. Without an archive it can only be the latter, and the counter stays.
func (r *run) deleteCounter(row kv.KeyValue) (*change, error) {
	record, err := r.selectCounter(row.Key)
	if record == nil {
		return nil, err
	}
	c, used := &change{Record: *record}, schema.DecodeCount(row.Value)
	c.Text += fmt.Sprint(": ", used)
	if used == 0 || r.hasArchive {
		c.write = func(tx kv.Tx) {
			tx.Clear(row.Key)
			tx.Clear(r.keys.LimitAlerted(row.Key))
			r.keys.Rehint(tx, row.Key, r.keys.CounterTerms(row.Key), nil)
		}
	}
	return c, nil
}

// withoutExceptions returns the exceptions of other subjects, and describes the rest.
func (r *run) withoutExceptions(all []ledger.Exception) (kept []ledger.Exception, removed string) {
	var texts []string
	for _, e := range all {
		if r.owns(e.Subject) {
			texts = append(texts, describeException(&e))
		} else {
			kept = append(kept, e)
		}
	}
	return kept, strings.Join(texts, "\n")
}

func (r *run) deleteExceptions(row kv.KeyValue) (*change, error) {
	l, err := r.decodeLimit(row)
	if err != nil {
		return nil, err
	}
	kept, removed := r.withoutExceptions(l.Exceptions)
	if removed == "" {
		return nil, nil
	}
	l.Exceptions, l.Version = kept, l.Version+1
	return rewrite(Record{"exception", l.Name, removed}, row, schema.EncodeLimit(l)), nil
}

// withdrawExceptions tells the other regions that the subject's exceptions are gone. Deleting the settings instead would
// have this region adopt the exceptions again.
func (r *run) withdrawExceptions(row kv.KeyValue) (*change, error) {
	settings, err := schema.DecodeSettings("", row.Value)
	if err != nil || !r.erases() {
		return nil, err
	}
	for _, s := range settings {
		if !r.owns(s.Subject) {
			continue
		}
		note(&r.task.Remaining, "the removal of an exception, which regions keep in order to agree")
		if s.Value >= 0 {
			s.Name, s.Value, s.Ends = region.SettingException, -1, time.Time{}
			settings = settings.Set(r.db.Now(), s.Region, s)
		}
	}
	return rewrite(Record{}, row, schema.EncodeSettings(settings)), nil
}

// deleteGuesses deletes the failed guesses that are stored under hashes of the own values.
func (r *run) deleteGuesses(ctx context.Context) error {
	if !r.erases() {
		return nil
	}
	var hashes []uint64
	var keys [][]byte
	for v := range r.own(true) {
		c := ledger.Command{Key: ledger.OrderKey{Tenant: r.task.Tenant}, Attributes: []ledger.Attribute{v}}
		for _, subject := range (coupon.GuessPolicy{Attributes: v.Name}).Subjects(&c) {
			hashes, keys = append(hashes, subject.Hash), append(keys, r.keys.Guesses(r.task.Tenant, subject.Hash))
		}
	}
	return r.apply(ctx, stage{visit: func(_ *run, row kv.KeyValue) (*change, error) {
		guesses, err := schema.DecodeGuesses(row.Value)
		guesses = slices.DeleteFunc(guesses, func(g coupon.Guess) bool { return slices.Contains(hashes, g.Subject) })
		return rewrite(Record{}, row, schema.EncodeGuesses(guesses)), err
	}}, keys)
}
