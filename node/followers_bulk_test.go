package node

import (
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
