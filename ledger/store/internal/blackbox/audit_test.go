package blackbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAuditFindsPlantedCorruption(t *testing.T) {
	long.Test(t)
	closing := ledger.BucketID{Budget: budgetID("closing")}
	for _, tc := range []struct {
		check, name string
		plant       func(b *bench)
	}{
		{"rows_readable", "a block that is cut short", func(b *bench) {
			r := b.Rows(b.Keys.Table(schema.TableBlock).All())[0]
			b.Set(r.Key, r.Value[:len(r.Value)-3])
		}},
		{"rows_readable", "a reservation of another form", func(b *bench) {
			b.Set(b.Keys.Reservation(orderKey("paid")), []byte{9, 9})
		}},
		{"rows_readable", "a pointer of another form", func(b *bench) { b.Set(b.Rows(b.Keys.Table(schema.TableOutbox).All())[0].Key, []byte{7}) }},
		{"rows_readable", "a budget that is empty", func(b *bench) { b.Set(b.Keys.Budget(budgetID("sink")), nil) }},
		{"rows_belong", "a reservation of a budget that is gone", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) { r.Attempts[0].Leg.Bucket.Budget.Key = "nowhere" })
		}},
		{"rows_belong", "a bucket without a budget", func(b *bench) { b.Drop(b.Keys.Budget(budgetID("closing"))) }},
		{"rows_belong", "a budget with a bucket missing", func(b *bench) {
			b.Drop(b.Keys.Bucket(ledger.BucketID{Budget: budgetID("spring"), Index: 2}))
		}},
		{"rows_belong", "blocks of no bucket", func(b *bench) {
			r := b.Rows(b.Keys.Table(schema.TableBlock).All())[0]
			b.Set(b.Keys.Block(ledger.BucketID{Budget: budgetID("aaa")}, 1), r.Value)
		}},
		{"rows_belong", "a pointer to no bucket", func(b *bench) {
			b.Set(b.Rows(b.Keys.Table(schema.TableOutbox).All())[0].Key, schema.EncodePointer(ledger.BucketID{Budget: budgetID("nowhere")}, 1))
		}},
		{"rows_belong", "a receipt of no budget", func(b *bench) {
			b.Set(b.Keys.Receipt("t1", "x"), schema.EncodeBudgetReceipt(&ledger.BudgetReceipt{Op: ledger.OpFreeze, Budget: budgetID("nowhere"), State: ledger.BudgetOpen}))
		}},
		{"balances_legal", "a negative balance", func(b *bench) {
			b.editBucket(closing, func(k *ledger.Bucket) { k.Reserved -= 1000; k.Available += 1000 })
		}},
		{"balances_legal", "more reversed than committed", func(b *bench) {
			b.editBucket(closing, func(k *ledger.Bucket) { k.Reversed += 1000; k.Funded -= 1000 })
		}},
		{"balances_add_up", "available out of nothing", func(b *bench) { b.editBucket(closing, func(k *ledger.Bucket) { k.Available++ }) }},
		{"replay_equals_balances", "money from one sum to another", func(b *bench) {
			b.editBucket(closing, func(k *ledger.Bucket) { k.Available--; k.Reserved++ })
		}},
		{"reservations_equal_buckets", "money from one sum to another", func(b *bench) {
			b.editBucket(closing, func(k *ledger.Bucket) { k.Available--; k.Reserved++ })
		}},
		{"reservations_equal_buckets", "a reservation that is gone", func(b *bench) { b.Drop(b.Keys.Reservation(orderKey("paid"))) }},
		{"seq_dense", "a block that is gone", func(b *bench) { b.Drop(b.Rows(b.Keys.Table(schema.TableBlock).Bucket(closing).All())[2].Key) }},
		{"seq_dense", "the last block is gone", func(b *bench) {
			rows := b.Rows(b.Keys.Table(schema.TableBlock).Bucket(closing).All())
			b.Drop(rows[len(rows)-1].Key)
		}},
		{"seq_dense", "a bucket row that is older than its ledger", func(b *bench) {
			row := b.bucketRow(closing)
			b.Must(on(ledger.OpReverse, "sunk", "r9", 1))
			b.Set(b.Keys.Bucket(closing), schema.EncodeBucket(&row))
		}},
		{"chain_intact", "one byte of one block", func(b *bench) {
			r := b.Rows(b.Keys.Table(schema.TableBlock).Bucket(closing).All())[1]
			i := strings.Index(string(r.Value), "n1")
			r.Value[i] = 'N'
			b.Set(r.Key, r.Value)
		}},
		{"chain_intact", "the hash in the bucket's row", func(b *bench) { b.editBucket(closing, func(k *ledger.Bucket) { k.Hash[0] ^= 1 }) }},
		{"time_forward", "a block before its time", func(b *bench) {
			r := b.Rows(b.Keys.Table(schema.TableBlock).Bucket(closing).All())
			v := r[len(r)-1].Value
			old := binary.AppendVarint(nil, b.bucketRow(closing).Time.UnixMilli())
			early := binary.AppendVarint(nil, storetest.Start.Add(-time.Hour).UnixMilli())
			b.Set(r[len(r)-1].Key, []byte(strings.Replace(string(v), string(old), string(early), 1)))
		}},
		{"entry_balances", "an entry with other balances", func(b *bench) {
			b.rewrite(closing, func(es []ledger.Entry) []ledger.Entry { es[1].After.Funded++; es[1].After.Available++; return es })
		}},
		{"one_entry_per_transition", "an entry of another amount, in a ledger written anew", func(b *bench) {
			b.rewrite(b.legOf("held"), func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Order == "held" && es[i].Type == ledger.EntryReserve {
						es[i].Delta.Reserved--
						es[i].Delta.Available++
					}
				}
				return es
			})
		}},
		{"one_entry_per_transition", "an entry of another order", func(b *bench) {
			b.rewrite(b.legOf("held"), func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Order == "held" {
						es[i].Order = "help"
					}
				}
				return es
			})
		}},
		{"one_entry_per_transition", "a receipt that is gone", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) { r.Attempts[0].Receipts = r.Attempts[0].Receipts[:1] })
		}},
		{"one_entry_per_transition", "a receipt that names another entry", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts[0].Receipts[0].Outcome.Seq-- })
		}},
		{"receipts_unique", "a receipt twice", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) {
				r.Attempts[0].Receipts = append(r.Attempts[0].Receipts, r.Attempts[0].Receipts[2])
			})
		}},
		{"receipts_unique", "an attempt twice", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts = append(r.Attempts, r.Attempts[0]) })
		}},
		{"reservation_limits", "a commit above the limit", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts[0].Leg.Committed = 771 })
		}},
		{"reservation_limits", "refunds above the commit", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts[0].Leg.Reversed = 651 })
		}},
		{"reservation_state", "another state", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) { r.Attempts[0].State = ledger.StateReleased })
		}},
		{"reservation_state", "another amount held", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) { r.Attempts[0].Leg.Held++ })
		}},
		{"reservation_state", "another currency", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) { r.Attempts[0].Leg.Currency = "USD" })
		}},
		{"reservation_state", "another amount in the request", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts[0].Receipts[0].Request = request(reserve("spring", "paid", 1)) })
		}},
		{"reservation_state", "another budget in the request", func(b *bench) {
			b.editRow("held", func(r *ledger.Reservation) {
				r.Attempts[0].Receipts[0].Request = request(reserve("sink", "held", r.Attempts[0].Leg.Amount))
			})
		}},
		{"reservation_state", "another commit in the request", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) {
				r.Attempts[0].Receipts[1].Request = request(on(ledger.OpCommit, "paid", "x", 77))
			})
		}},
		{"reservation_state", "another refund in the request", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) {
				for i := range r.Attempts[0].Receipts {
					if rc := &r.Attempts[0].Receipts[i]; rc.Op == ledger.OpReverse {
						rc.Request = request(on(ledger.OpReverse, "paid", "x", rc.Outcome.Amount+1))
					}
				}
			})
		}},
		{"reservation_state", "no request", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) { r.Attempts[0].Receipts[0].Request = nil })
		}},
		{"reservation_state", "a request of a void", func(b *bench) {
			b.editRow("paid", func(r *ledger.Reservation) {
				r.Attempts[0].Receipts = append(r.Attempts[0].Receipts, ledger.Receipt{Op: ledger.OpReverse, ID: "zz", Void: true, Request: []byte{1}})
			})
		}},
		{"one_attempt_holds", "two holders", func(b *bench) {
			b.editRow("never", func(r *ledger.Reservation) {
				r.Attempts[0].State = ledger.StateReserved
				r.Attempts[0].Leg = r.Attempts[1].Leg
			})
		}},
		{"event_seq", "an event too many in the row", func(b *bench) { b.editRow("paid", func(r *ledger.Reservation) { r.EventSeq++ }) }},
		{"event_seq", "an entry with another number", func(b *bench) {
			b.rewrite(closing, func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Order == "sunk" && es[i].Type == ledger.EntryCommit {
						es[i].EventSeq = 7
					}
				}
				return es
			})
		}},
		{"outbox_complete", "a pointer that is gone", func(b *bench) { b.Drop(b.Rows(b.Keys.Table(schema.TableOutbox).All())[3].Key) }},
		{"outbox_complete", "a pointer twice", func(b *bench) {
			r := b.Rows(b.Keys.Table(schema.TableOutbox).All())[0]
			k := append([]byte(nil), r.Key...)
			binary.BigEndian.PutUint16(k[len(k)-2:], 99)
			b.Set(k, r.Value)
		}},
		{"outbox_order", "two pointers exchanged", func(b *bench) {
			var own []kv.KeyValue
			for _, r := range b.Rows(b.Keys.Table(schema.TableOutbox).All()) {
				if id, _, _ := schema.DecodePointer(r.Value); id == closing {
					own = append(own, r)
				}
			}
			b.Set(own[0].Key, own[1].Value)
			b.Set(own[1].Key, own[0].Value)
		}},
		{"moves_conserve", "an arrival without a departure", func(b *bench) {
			id := ledger.BucketID{Budget: budgetID("sink"), Index: b.sunkTo()}
			b.rewrite(id, func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Type == ledger.EntryMoveIn {
						es[i].Delta.Funded, es[i].Delta.Available = 1, 1
					}
				}
				return es
			})
		}},
		{"budget_receipts", "a receipt that is gone", func(b *bench) { b.Drop(b.Keys.Receipt("t1", "f1")) }},
		{"budget_receipts", "a receipt without entries", func(b *bench) {
			b.Set(b.Keys.Receipt("t1", "f9"), schema.EncodeBudgetReceipt(&ledger.BudgetReceipt{Op: ledger.OpFreeze, Budget: budgetID("spring"), State: ledger.BudgetFrozen}))
		}},
		{"budget_receipts", "a receipt of another amount", func(b *bench) {
			c := onBudget(ledger.OpFund, "spring", "f1", 9_999)
			b.Set(b.Keys.Receipt("t1", "f1"), schema.EncodeBudgetReceipt(&ledger.BudgetReceipt{Op: ledger.OpFund, Budget: budgetID("spring"), Request: c.Canonical(), State: ledger.BudgetOpen}))
		}},
		{"budget_state", "a closed budget opened again", func(b *bench) {
			v, _ := b.Definition(context.Background(), budgetID("closing"))
			v.State = ledger.BudgetOpen
			b.Set(b.Keys.Budget(v.ID), schema.EncodeBudget(v))
		}},
		{"budget_definition", "a policy relaxed", func(b *bench) {
			b.editBudget("spring", func(v *ledger.Budget) { v.Policy.OverCommit.Percent = 900 })
		}},
		{"budget_definition", "refunds sent elsewhere", func(b *bench) {
			b.editBudget("closing", func(v *ledger.Budget) { v.Policy.ReversalSink = budgetID("spring") })
		}},
		{"budget_definition", "another currency", func(b *bench) {
			b.editBudget("sink", func(v *ledger.Budget) { v.Currency = "USD" })
		}},
		{"budget_definition", "another number of buckets", func(b *bench) {
			b.editBudget("spring", func(v *ledger.Budget) { v.Epoch.Buckets = 3 })
		}},
		{"budget_definition", "another routing epoch", func(b *bench) {
			b.editBudget("spring", func(v *ledger.Budget) { v.Epoch.Number++ })
		}},
		{"budget_definition", "retired buckets disowned", func(b *bench) {
			resharded(b)
			b.editBudget("spring", func(v *ledger.Budget) { v.Epoch.Retired-- })
		}},
		{"budget_definition", "a reshard undone", func(b *bench) {
			resharded(b)
			b.editBudget("spring", func(v *ledger.Budget) { v.Epoch.Buckets, v.Epoch.Retired = v.Epoch.Retired, v.Epoch.Buckets })
		}},
		{"rows_belong", "a retired bucket that is gone", func(b *bench) {
			resharded(b)
			b.Drop(b.Keys.Bucket(ledger.BucketID{Budget: budgetID("spring"), Index: 5}))
		}},
		{"budget_receipts", "a reshard to another number", func(b *bench) {
			resharded(b)
			b.rewrite(ledger.BucketID{Budget: budgetID("spring")}, func(es []ledger.Entry) []ledger.Entry {
				for i := range es {
					if es[i].Type == ledger.EntryReshard {
						es[i].Peer.Index = 3
						break
					}
				}
				return es
			})
		}},
		{"budget_receipts", "the receipt of a reshard is gone", func(b *bench) { resharded(b); b.Drop(b.Keys.Receipt("t1", "up")) }},
		{"budget_receipts", "the receipt of a move is gone", func(b *bench) { resharded(b); b.Drop(b.Keys.Receipt("t1", "m1")) }},
		{"budget_receipts", "a receipt of a move that was not made", func(b *bench) {
			resharded(b)
			c := moveOf("spring", "m9", 0, 1, 7)
			b.Set(b.Keys.Receipt("t1", "m9"), schema.EncodeBudgetReceipt(&ledger.BudgetReceipt{Op: ledger.OpMove, Budget: c.Budget, Request: c.Canonical(), State: ledger.BudgetOpen}))
		}},
		{"budget_receipts", "a move for a reshard that is not there", func(b *bench) { b.recause("reshard:none") }},
		{"moves_conserve", "a move for no reason", func(b *bench) { b.recause("a whim") }},
		{"budget_definition", "an update that nobody sent", func(b *bench) {
			updated(b)
			b.editBudget("spring", func(v *ledger.Budget) { v.Policy.LateCommit = ledger.LateReclaim })
		}},
		{"budget_definition", "an update taken back", func(b *bench) {
			was, _ := b.Definition(context.Background(), budgetID("spring"))
			updated(b)
			b.Set(b.Keys.Budget(was.ID), schema.EncodeBudget(was))
		}},
		{"budget_definition", "an update that did something else", func(b *bench) {
			updated(b)
			k := b.Keys.Receipt("t1", "u1")
			rc, _ := schema.DecodeBudgetReceipt("t1", b.Rows(kv.KeyRange(k))[0].Value)
			rc.Policy.MaxLifetime = time.Hour
			b.Set(k, schema.EncodeBudgetReceipt(rc))
		}},
		{"budget_definition", "a change left out of the history", func(b *bench) {
			updated(b)
			b.Must(onBudget(ledger.OpFreeze, "spring", "z9", 0), onBudget(ledger.OpUnfreeze, "spring", "y9", 0))
			k := b.Keys.Receipt("t1", "y9")
			rc, _ := schema.DecodeBudgetReceipt("t1", b.Rows(kv.KeyRange(k))[0].Value)
			rc.Previous = "u1"
			b.Set(k, schema.EncodeBudgetReceipt(rc))
			b.editBudget("spring", func(v *ledger.Budget) { v.Version-- })
		}},
		{"budget_receipts", "the receipt of an update is gone", func(b *bench) { updated(b); b.Drop(b.Keys.Receipt("t1", "u1")) }},
		{"budget_definition", "no request that made it", func(b *bench) {
			b.editBudget("spring", func(v *ledger.Budget) { v.Definition = nil })
		}},
		{"cases_match", "a case that is gone", func(b *bench) { b.Drop(b.Rows(b.Keys.Table(schema.TableCase).All())[0].Key) }},
		{"cases_match", "a case of nobody", func(b *bench) {
			c := &casefile.Case{Tenant: "t1", Kind: casefile.LateCommit, Subject: "paid/coupon", Order: "paid", Evidence: "e", State: casefile.Open, Opened: storetest.Start}
			b.Set(schema.Cases.Key(b.Keys, c), schema.EncodeCaseFile(c))
		}},
		{"expiry_index_complete", "the index is lost", func(b *bench) { b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.Table(schema.TableExpiry).All()) }) }},
	} {
		t.Run(tc.check+"/"+tc.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			story(b)
			tc.plant(b)
			rep, err := auditBothWays(t, b.Auditor())
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			if rep.OK() {
				t.Fatal("the audit passes")
			}
			found := false
			for _, c := range rep.Checks {
				if c.Name != tc.check {
					continue
				}
				found = true
				if c.Problems == 0 || len(c.Examples) == 0 || len(c.Examples) > audit.MaxExamples {
					t.Errorf("check %s has %d problems and examples %q; the report is %s", c.Name, c.Problems, c.Examples, storetest.Failures(rep))
				}
			}
			if !found {
				t.Error("there is no such check")
			}
		})
	}
}

// resharded takes budget spring through several epochs.
func resharded(b *bench) {
	b.Must(reshard("spring", "up", 7), reshard("spring", "down", 3), moveOf("spring", "m1", 1, 0, 5))
}

// updated changes the policy of budget spring.
func updated(b *bench) {
	b.Must(update("spring", "u1", ledger.ChangeLateCommit, ledger.Policy{LateCommit: ledger.LateCase}))
}

// recause changes the cause on both sides of a move.
func (b *bench) recause(cause string) {
	resharded(b)
	for i := range uint16(2) {
		b.rewrite(ledger.BucketID{Budget: budgetID("spring"), Index: i}, func(es []ledger.Entry) []ledger.Entry {
			for i := range es {
				if es[i].Cause == "move:m1" {
					es[i].Cause = cause
				}
			}
			return es
		})
	}
}

func request(c ledger.Command) []byte {
	c = c.Normalize()
	return c.Canonical()
}

func (b *bench) sunkTo() uint16 {
	r, err := b.Reservation(context.Background(), orderKey("sunk"))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	for _, rc := range r.Attempts[0].Receipts {
		if rc.Sink != nil {
			return rc.Sink.Index
		}
	}
	b.Fatal("no refund went to the sink")
	return 0
}

// An empty store passes the audit.
func TestAuditOfNothing(t *testing.T) {
	t.Parallel()
	if rep := newBench(t).Audit(); rep.Budgets != 0 || !rep.OK() {
		t.Errorf("the audit of nothing is %+v", rep)
	}
}

// Audits find no problems during mixed traffic on budgets that are each other's sinks.
func TestAuditUnderTraffic(t *testing.T) {
	long.Test(t)
	t.Parallel()
	b := newBench(t)
	story(b)
	for i := range 12 { // several pages of vectors, with sinks and attempts across them
		b.Must(create(fmt.Sprintf("b%02d", i), 2, ledger.Policy{ReversalSink: budgetID("sink")}),
			onBudget(ledger.OpFund, fmt.Sprintf("b%02d", i), fmt.Sprintf("g%d", i), 1_000_000))
	}
	b.auditsWhile(20, func(w, i int) { b.traffic(fmt.Sprintf("w%d-%d", w, i), i) })
	if t.Failed() {
		return
	}
	b.Audit()
}

// auditsWhile runs audits while two workers run rounds. The rounds per audit are capped, so that a slow machine does
// not accumulate more data.
func (b *bench) auditsWhile(audits int, round func(worker, i int)) {
	b.Helper()
	rounds := make(chan struct{}, 20)
	var wg sync.WaitGroup
	for w := range 2 {
		wg.Go(func() {
			i := 0
			for range rounds {
				round(w, i)
				i++
			}
		})
	}
	for i := range audits {
		for len(rounds) < cap(rounds) {
			rounds <- struct{}{}
		}
		ctx := context.Background()
		if i%3 == 1 {
			ctx = inRoundsOf(ctx, 8)
		}
		rep, err := b.Auditor().Audit(ctx, nil)
		if err != nil {
			b.Error(storetest.Causes(err))
			break
		}
		if !rep.OK() {
			b.Error(storetest.Failures(rep))
			break
		}
	}
	close(rounds)
	wg.Wait()
}

// traffic runs one order: a released attempt on one budget and a committed one on another, then a close, a refund
// into the sink and a reinstatement.
func (b *bench) traffic(order string, i int) {
	first, second := fmt.Sprintf("b%02d", i%12), fmt.Sprintf("b%02d", (i*7+5)%12)
	own := "own-" + order
	cmds := []ledger.Command{
		reserve(first, order, 5),
		on(ledger.OpRelease, order, "", 0),
		withAttempt(reserve(second, order, 7), 2),
		withAttempt(on(ledger.OpCommit, order, "p", 0), 2),
		reserve(first, order+"x", 3),
	}
	if i%4 == 0 {
		cmds = append(cmds, create(own, 1, ledger.Policy{ReversalSink: budgetID("sink")}), onBudget(ledger.OpFund, own, "f-"+own, 100),
			reserve(own, order+"y", 30), on(ledger.OpCommit, order+"y", "p", 0), onBudget(ledger.OpClose, own, "c-"+own, 0),
			on(ledger.OpReverse, order+"y", "r", 10), on(ledger.OpReinstate, order+"y", "r", 0))
	}
	for _, c := range cmds {
		if r := b.Do(c); r.Err != nil && !errors.Is(r.Err, &ledger.Rejection{Code: ledger.InsufficientBudget}) {
			b.Errorf("%s of %s: %s", c.Op, order, storetest.Causes(r.Err))
		}
	}
}
