package node

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func walletBucket(i int) ledger.BucketID {
	return ledger.BucketID{Budget: storetest.Budget(fmt.Sprint("w", i))}
}

// No fake time passes between a commit and its deliveries, also after the watches have been renewed.
func TestFollowersDeliverAtOnceOnAQuietCluster(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 50, func(s *flashSale) {
		s.startCluster()
		for i, wallets := range []int{1, 1, 50, 2, 50, 1} {
			time.Sleep(time.Minute + 123*time.Millisecond)

			before := s.distinctEvents()
			s.meterCalls(ledger.OpHold, 50*i, wallets)
			synctest.Wait()
			s.want(fmt.Sprint("events of batch ", i), s.distinctEvents()-before, wallets)
		}
	})
}

func TestFollowersPassADamagedPartition(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const wallets, batches = 60, 10
	damaged, garbage := schema.PartitionOf(walletBucket(0)), []byte{0xFF}

	sound := 0
	for i := range wallets {
		if schema.PartitionOf(walletBucket(i)) != damaged {
			sound++
		}
	}

	for name, damage := range map[string]func(*flashSale){
		"trim point": func(s *flashSale) { s.store.Set(s.store.Keys.Trimmed(damaged), garbage) },
		"cursors": func(s *flashSale) {
			s.store.Set(s.store.Keys.IndexCursor(damaged), garbage)
			s.store.Set(s.store.Keys.ReconcileCursor(damaged), garbage)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onFlashSale(t, wallets, func(s *flashSale) {
				s.startCluster()
				damage(s)

				work := s.workOf(func() {
					for i := range batches {
						s.meterCalls(ledger.OpHold, i*wallets, wallets)
						time.Sleep(100 * time.Millisecond)
					}
				})
				s.want("indexed entries", work.byFollower[indexFollower], batches*sound)
				s.want("verified entries", work.byFollower[integrityFollower], batches*sound)
				if got := work.byFollower[relayFollower]; got < batches*sound {
					s.Errorf("%d delivered events, want at least %d", got, batches*sound)
				}

				for p := range uint64(schema.Partitions) {
					unread, err := s.store.Reconciler.Unread(db.WithPartitions(s.Context(), []uint64{p}, kv.KeyValue{}))
					if stuck := err != nil || unread[p]; stuck != (p == damaged) {
						s.Errorf("partition %d: the reconciler is stuck: %t, %v", p, stuck, err)
					}
				}
			})
		})
	}
}

// The cursors are further apart than one read of bundles reaches.
func TestFollowersReadTheSamePagesTogether(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 20, func(s *flashSale) {
		events := s.store.Outbox
		var cursors []event.Position
		for batch := range 400 {
			if batch%25 == 0 {
				end, err := events.EndOfEvents(s.Context(), uint64(len(cursors)))
				s.check(err)
				cursors = append(cursors, end)
			}
			s.meterCalls(ledger.OpHold, 10*batch, 10)
		}

		pages, err := events.ReadPages(s.Context(), cursors, 1000, time.Time{})
		s.check(err)
		for p, cursor := range cursors {
			alone, err := events.ReadBlocks(s.Context(), cursor, 1000)
			s.check(err)
			if !reflect.DeepEqual(pages[p], alone) {
				s.Errorf("partition %d: %d blocks up to %s, want %d up to %s", p, len(pages[p].Blocks), pages[p].Next, len(alone.Blocks), alone.Next)
			}
		}
	})
}

func TestFollowersShareACommitButNotALostLease(t *testing.T) {
	onFlashSale(t, 50, func(s *flashSale) {
		s.createSink()
		events, id := s.store.Outbox, schema.SinkID{Tenant: "t1", Name: "all"}
		view, err := events.RelayView(s.Context())
		s.check(err)
		leases, err := events.BeatRelay(s.Context(), outbox.RelayBeat{Token: "mine", Take: view.Leases})
		s.check(err)

		var cursors [schema.Partitions]schema.Cursor
		readCursors := func() {
			for p := range cursors {
				cursors[p], _, err = events.Cursor(s.Context(), id, uint64(p))
				s.check(err)
			}
		}
		advanceAll := func() error {
			return db.Overlap(s.Context(), len(leases), len(leases), func(p int) error {
				fence := outbox.Fence{Partition: uint64(p), Token: "mine", Epoch: leases[p].Epoch}
				_, err := events.AdvanceSink(outbox.WithSharing(s.Context()), fence, id, outbox.Advance{From: cursors[p], To: cursors[p].At, Delivered: 1})
				return err
			})
		}

		readCursors()
		before := s.counts()
		s.check(advanceAll())
		s.want("transactions", int(s.counts().Sub(before).Begins), 1)

		leases[0].Epoch++
		if err := advanceAll(); !errors.Is(err, outbox.ErrLeaseLost) {
			s.Errorf("with a lost lease: %v", err)
		}

		readCursors()
		s.want("deliveries of the lost partition", int(cursors[0].Delivered), 1)
		for _, c := range cursors[1:] {
			s.want("deliveries of another partition", int(c.Delivered), 2)
		}
	})
}

// trickle holds n charges, each in a batch of its own, at 50 a second.
func (s *flashSale) trickle(first, n int) {
	for i := range n {
		s.meterCalls(ledger.OpHold, first+i, 1)
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *flashSale) signals() int {
	heads, err := s.store.Outbox.ReadHeads(s.Context(), []uint64{0})
	s.check(err)
	return int(heads.Signal)
}

// listedCharges counts the charges of trickle that the order index has.
func (s *flashSale) listedCharges() (n int) {
	for i := range s.wallets {
		page, err := s.store.Lists.List(s.Context(), lists.Query{Budget: walletBucket(i).Budget}, db.Page{Size: 100})
		s.check(err)
		n += len(page.Found)
	}
	return n
}

// Most commits of a busy node have no signal, and the last of a burst has no successor either.
func TestFollowersDeliverWithinATickOnABusyCluster(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 50, func(s *flashSale) {
		s.cfg.Relay.Poll = time.Minute
		s.startCluster()

		earlier, held := s.distinctEvents(), 0
		for _, burst := range []int{10, 20, 33, 100, 7} {
			s.trickle(held, burst)
			held += burst

			time.Sleep(400 * time.Millisecond)
			s.want(fmt.Sprint("events after a burst of ", burst), s.distinctEvents()-earlier, held)
		}
	})
}

func TestFollowersNeedFewSignals(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 50, func(s *flashSale) {
		s.startCluster()

		earlier, held := s.distinctEvents(), 0
		signalsOf := func(calls int) int {
			before := s.signals()
			s.trickle(held, calls)
			held += calls
			return s.signals() - before
		}

		signalsOf(100) // uses up the burst
		s.want("signals in two seconds", signalsOf(100), 4)

		s.settle()
		s.want("distinct events", s.distinctEvents()-earlier, held)
		s.want("listed charges", s.listedCharges(), held)
		s.store.Audit()
	})
}

// The signal is only a hint. A busy node leaves it out, and a restore sets it back.
func TestFollowersMissNothingWithoutTheSignal(t *testing.T) {
	long.Test(t)
	onFlashSale(t, 50, func(s *flashSale) {
		s.startCluster()
		earlier := s.distinctEvents()

		_, silent := s.assemble("silent", unsignaled{s.engine})
		defer silent.exec.Drain(context.Background())
		s.till = silent

		before := s.signals()
		for i := range 3 {
			s.meterCalls(ledger.OpHold, i, 1)
			time.Sleep(s.cfg.Relay.Poll)
			synctest.Wait()
			s.want("events after a poll", s.distinctEvents()-earlier, i+1)

			time.Sleep(7 * time.Second)
		}
		s.want("signals", s.signals(), before)
	})
}

// unsignaled drops atomic additions. The hold of a charge adds only to the signal.
type unsignaled struct{ kv.Store }

func (s unsignaled) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := s.Store.Begin(ctx)
	return unsignaledTx{tx}, err
}

type unsignaledTx struct{ kv.Tx }

func (unsignaledTx) Add(_, _ []byte) {}

// A node dies, or the store gets a new incarnation, while events wait for a tick and cursors for their save.
func TestFollowersSkipNothingBetweenTicks(t *testing.T) {
	long.Test(t)
	t.Parallel()
	kill := func(victim int) func(*flashSale) {
		return func(s *flashSale) {
			s.nodes[victim].kill()
			s.nodes[victim].stop()
		}
	}

	for name, disturb := range map[string]func(*flashSale){
		"kill":             kill(0),
		"change of leader": kill(2),
		"restore": func(s *flashSale) {
			_, _, err := s.store.Cluster.NextIncarnation(s.Context())
			s.check(err)
			_, err = s.store.Cluster.GoLive(s.Context())
			s.check(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onFlashSale(t, 50, func(s *flashSale) {
				s.startCluster()
				earlier := s.distinctEvents()

				s.trickle(0, 115)
				disturb(s)
				s.trickle(115, 85)
				s.settle()

				s.want("distinct events", s.distinctEvents()-earlier, 200)
				s.want("listed charges", s.listedCharges(), 200)
				s.store.Audit()
			})
		})
	}
}
