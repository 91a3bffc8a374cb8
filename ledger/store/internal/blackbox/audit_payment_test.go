package blackbox

import (
	"context"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func paymentKey(id string) payments.Key { return payments.Key{Tenant: "t1", ID: id} }

// pays starts a payment of order o and reports results.
func (b *bench) pays(id, part string, results ...payment.Result) {
	b.Helper()
	r := payment.Request{Tenant: "t1", ID: id, Order: "o", Part: part, Parts: 4, Amount: 10000, Currency: "BRL", Channel: "acme"}.Normalize()
	if _, err := b.Due.StartPayment(context.Background(), r); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for _, result := range results {
		b.Clock.Advance(time.Second)
		if _, err := b.Due.ReportPayment(context.Background(), paymentKey(id), payment.Report{Result: result, Source: payment.ByCaller, Code: "TIMEOUT"}); err != nil {
			b.Fatal(storetest.Causes(err))
		}
	}
}

// paymentStory creates payments in several states: in flight, paid and refunded, and paid late.
func paymentStory(b *bench) {
	b.pays("open", "a")
	b.pays("paid", "b", payment.ResultUnknown, payment.ResultSucceeded)
	if _, err := b.Due.RefundPayment(context.Background(), paymentKey("paid"), payment.Return{ID: "r", Taken: true}); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	b.pays("late", "c", payment.ResultFailed, payment.ResultSucceeded)
	b.pays("closed", "d", payment.ResultFailed, payment.ResultSucceeded)
	if _, err := b.Due.ReportPayment(context.Background(), paymentKey("closed"), payment.Report{Result: payment.ResultFailed, Source: payment.ByPerson, Text: "refunded"}); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	st := payment.Statement{Tenant: "t1", Channel: "acme", ID: "s-1", From: storetest.Start, To: storetest.Start, Bookings: 3, Unknown: 2, UnknownAmount: 500, Currency: "BRL"}
	if err := b.Due.PutStatement(context.Background(), st); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	if _, err := b.Due.SetChannel(context.Background(), payment.Channel{Tenant: "t1", Name: "acme", Queue: "ask"}, ledger.Caller{}); err != nil {
		b.Fatal(storetest.Causes(err))
	}
}

func TestAuditFindsPlantedFaultsOfPayments(t *testing.T) {
	row := func(b *bench, id string) *payment.Payment {
		v, err := b.Due.Payment(context.Background(), paymentKey(id))
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		return &v.Payment
	}
	edit := func(b *bench, id string, fn func(p *payment.Payment)) {
		p := row(b, id)
		fn(p)
		b.Set(b.Keys.Payment("t1", "o", id), schema.EncodePayment(p))
	}
	file := func(b *bench, id string) casefile.Case {
		for _, r := range b.Rows(b.Keys.Table(schema.TableCase).All()) {
			if c, err := b.Keys.DecodeCaseFile(r); err == nil && c.Subject == id {
				return c
			}
		}
		b.Fatalf("no case of %s", id)
		return casefile.Case{}
	}
	for _, tc := range []struct {
		check, name, words string
		plant              func(b *bench)
	}{
		{"payments", "a payment that would be new again", "payment paid of tenant t1 is REVOKED and missing from the id index", func(b *bench) { b.Drop(b.Keys.PaymentName("t1", "paid")) }},
		{"payments", "a payment in no list", "payment open of tenant t1 is PROCESSING and missing from the status index", func(b *bench) { b.Drop(schema.PaymentsByStatus.Key(b.Keys, row(b, "open"))) }},
		{"payments", "a payment that nobody asks about", "payment open of tenant t1 is PROCESSING and missing from the due-index", func(b *bench) { b.Drop(schema.PaymentsDue.Key(b.Keys, row(b, "open"))) }},
		{"payments", "a payment without its past", "payment paid of tenant t1 is REVOKED and missing from the channel history", func(b *bench) { b.Drop(schema.PaymentHistory.Key(b.Keys, row(b, "paid"))) }},
		{"payments", "a payment that statements would not miss", "payment paid of tenant t1 is REVOKED and missing from the channel index", func(b *bench) { b.Drop(schema.PaymentsByChannel.Key(b.Keys, row(b, "paid"))) }},
		{"cases_match", "a statement whose unknown bookings nobody hears of", "has no open case MISSING_HERE, though 2 of 3 bookings", func(b *bench) { b.Drop(b.Keys.CaseName("t1", "MISSING_HERE/acme/s-1")) }},
		{"payments", "a success that was not told", "payment alone of tenant t1 has reported PAYMENT_SUCCEEDED, but the fact is missing", func(b *bench) {
			(&shop{b.Store, context.Background()}).pay("alone", payment.ResultSucceeded)
			b.Drop(b.Keys.Inbox(row(b, "alone").Facts()[0].ID))
		}},
		{"payments", "a payment that is gone", "the status index refers to payment open of tenant t1, which does not exist", func(b *bench) { b.Drop(b.Keys.Payment("t1", "o", "open")) }},
		{"payments", "a payment that succeeded by itself", "payment open of tenant t1 is SUCCEEDED and has a stale row in the status index", func(b *bench) {
			edit(b, "open", func(p *payment.Payment) { p.State = payment.Succeeded })
		}},
		{"payments", "a settled payment that is due", "it is SUCCEEDED and was settled at 0001", func(b *bench) {
			edit(b, "open", func(p *payment.Payment) { p.State, p.Due = payment.Succeeded, time.Time{} })
		}},
		{"cases_match", "a difference without its case", "late of tenant t1 has no open case PAID_AFTER_ALL", func(b *bench) { b.Drop(b.Keys.CaseName("t1", "PAID_AFTER_ALL/late")) }},
		{"cases_match", "a case that was closed by itself", "late of tenant t1 has no open case PAID_AFTER_ALL", func(b *bench) {
			c := file(b, "late").Close(storetest.Start, "so")
			b.Set(schema.Cases.Key(b.Keys, &c), schema.EncodeCaseFile(&c))
		}},
		{"cases_match", "a case about nothing", "case PAID_AFTER_ALL/closed of tenant t1 is open, but its subject no longer exists", func(b *bench) {
			c := file(b, "closed")
			c, _, _ = c.Find(storetest.Start, &c)
			b.Set(schema.Cases.Key(b.Keys, &c), schema.EncodeCaseFile(&c))
		}},
		{"cases_match", "a case about a statement that is gone", "case MISSING_HERE/acme/s-1 of tenant t1 is open, but its subject no longer exists", func(b *bench) {
			b.Drop(b.Keys.Statement(&payment.Statement{Tenant: "t1", Channel: "acme", ID: "s-1", From: storetest.Start}))
		}},
		{"work_counters", "a payment that was counted twice", "of payments is 2, but the actual count is 1", func(b *bench) {
			b.Set(schema.PaymentCounter.Key(b.Keys, row(b, "open")), schema.Plus(2))
		}},
		{"rows_readable", "a payment of another form", "payment paid of tenant t1 cannot be read", func(b *bench) { b.Set(b.Keys.Payment("t1", "o", "paid"), []byte{9}) }},
	} {
		t.Run(tc.check+"/"+tc.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			paymentStory(b)
			if rep := b.Audit(); checkOf(rep, "payments").Checked != 18 || checkOf(rep, "cases_match").Checked != 5 {
				// 4 payments, each indexed by name, status and channel; one due, one with history; 2
				// differences and 3 cases.
				t.Errorf("checked %d rows of payments and %d cases", checkOf(rep, "payments").Checked, checkOf(rep, "cases_match").Checked)
			}
			tc.plant(b)
			rep, err := b.Auditor().Audit(t.Context(), nil)
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			if c := checkOf(rep, tc.check); !strings.Contains(strings.Join(c.Examples, "\n"), tc.words) {
				t.Errorf("check %s does not say %q; the report: %s", tc.check, tc.words, storetest.Failures(rep))
			}
		})
	}
}

// Payment rows round-trip every field, and truncated or overlong values are rejected.
func TestPaymentCodecs(t *testing.T) {
	t.Parallel()
	at := storetest.Start
	moved := payment.Transfer{State: payment.Succeeded, Started: at, Settled: at.Add(time.Hour), Ref: "ch", Doubt: payment.Doubt{Result: payment.ResultFailed, Amount: 7, Currency: "EUR", At: at}}
	p := payment.Payment{
		Request: payment.Request{
			Tenant: "t1", ID: "p", Order: "o", Attempt: 2, Part: "card", Parts: 3, Amount: 10000, Currency: "BRL", Channel: "acme", Supersedes: "q", Waits: true, Correlation: "trace",
		},
		Transfer: moved, Version: 4, Lost: at, Code: "TIMEOUT", Told: payment.ToldSucceeded, Since: at, Due: at.Add(time.Minute), Rung: 3, Stuck: true, Dropped: 5, Booked: []payment.Booked{{ID: 1 << 63, Amount: -5}}, Absent: true,
		Accepted: []payment.Accepted{{Kind: casefile.BookedTwice, Amount: 5}},
		Refunds:  []payment.Refund{{Transfer: moved, ID: "r", Amount: 5, Taken: true, Undone: true, Booked: true, Lines: []fact.Line{{Benefit: "b", Attempt: 1, Amount: 5}}}},
		Reports: []payment.Report{{
			Refund: "r", Result: payment.ResultUnknown, Source: payment.ByQuery, Ref: "ch", Code: "X", Text: "words", Amount: 9, Standing: payment.Late, At: at, Last: at.Add(time.Second), Count: 2,
		}},
	}
	c := payment.Channel{
		Tenant: "t1", Name: "acme", Idempotent: true, Statements: true, Ladder: []time.Duration{time.Second, time.Hour}, Window: time.Hour, NotPaidAfter: time.Minute, Within: time.Hour, TakeLate: true, Paused: true,
		URL: "https://x", KeyID: "1", Secret: "s", Insecure: true, Queue: "q", Rate: 7, Version: 3,
	}
	f := casefile.Case{Kind: casefile.AmountDiffers, Subject: "p/r", Order: "o", Amount: 5, Currency: "BRL", Evidence: "e", Opened: at}.Close(at.Add(time.Hour), "why")
	f.Tenant, f.Budget, f.Dismissed = "t1", ledger.BudgetID{Tenant: "t1", Funder: "acme", Key: "spring"}, true
	past := payment.Past{Code: "TIMEOUT", Band: 5, Age: time.Minute, Succeeded: true}
	st := payment.Statement{
		Tenant: "t1", Channel: "acme", ID: "s", Name: "march.xml", From: at, To: at.Add(24 * time.Hour), Bookings: 9, Unknown: 2, UnknownAmount: 7, Currency: "BRL", Taken: at, Resolution: "why",
	}
	keys := bare()
	for _, tc := range []struct {
		name string
		v    []byte
		want any
		read func([]byte) (any, error)
	}{
		{"payment", schema.EncodePayment(&p), p, func(v []byte) (any, error) { return schema.DecodePayment("t1", "o", "p", v) }},
		{"channel", schema.EncodeChannel(&c), c, func(v []byte) (any, error) { return schema.DecodeChannel("t1", "acme", v) }},
		{"past", schema.EncodePast(past), past, func(v []byte) (any, error) { return schema.DecodePast(v) }},
		{"statement", schema.EncodeStatement(&st), st, func(v []byte) (any, error) {
			return keys.DecodeStatement(kv.KeyValue{Key: keys.Statement(&st), Value: v})
		}},
		{"case", schema.EncodeCaseFile(&f), f, func(v []byte) (any, error) {
			return keys.DecodeCaseFile(kv.KeyValue{Key: schema.Cases.Key(keys, &f), Value: v})
		}},
	} {
		got, err := tc.read(tc.v)
		if err != nil || !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", tc.name, err, got, tc.want)
		}
		for n := range tc.v {
			if _, err := tc.read(tc.v[:n]); err == nil {
				t.Errorf("%s: cut to %d of %d bytes is read", tc.name, n, len(tc.v))
			}
		}
		if _, err := tc.read(append(append([]byte(nil), tc.v...), 0)); err == nil {
			t.Errorf("%s: with a byte more is read", tc.name)
		}
	}
}
