package blackbox

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	// ordersInStore is the maximum number of orders that may be waiting to be archived.
	ordersInStore = 700_000
	// ordersInCall is the number of orders that one call reserves and commits.
	ordersInCall = client.MaxBatch / 2
	// maxBytesLeft is the space that an archived order may still use in the store.
	maxBytesLeft = 40
	// maxResident leaves room in the 1 GiB that the manifests give a node.
	maxResident = 896 << 20
)

// years is a node subprocess that archives orders after a minute, and the client that sends them.
type years struct {
	*testing.T
	client            *client.Client
	url, store, files string
	began             time.Time
	sent              int
}

// Years of orders use no more memory than the first tenth of them, and little disk space. COFFER_TEST_YEARS sets the
// number of orders. The node runs all its scanners, and the test triggers no manual compaction.
func TestYears(t *testing.T) {
	orders, err := strconv.Atoi(os.Getenv("COFFER_TEST_YEARS"))
	if err != nil {
		t.Skip("COFFER_TEST_YEARS says how many orders, such as 10000000")
	}
	y := startYears(t)
	firstMemory := max(y.sell(orders/10), y.waitForArchive(orders/10-ordersInCall))
	firstDisk, first := y.rest(), y.sent
	t.Logf("with the first tenth the node had %d MiB of memory at most", firstMemory>>20)
	for tenth := 2; tenth <= 10; tenth++ {
		if memory := y.sell(orders * tenth / 10); memory > firstMemory*5/4 {
			t.Errorf("the node has %d MiB of memory, and had %d MiB for the first tenth (allowed: a quarter more)", memory>>20, firstMemory>>20)
		}
	}
	each := float64(y.rest()-firstDisk) / float64(y.sent-first)
	t.Logf("the store has grown by %.1f bytes an order; the archive has %d bytes of each", each, y.sizeOf(y.files)/int64(y.sent))
	if each > maxBytesLeft {
		t.Errorf("%.1f bytes are left of each order (allowed: %d)", each, maxBytesLeft)
	}

	for n := 0; n < y.sent; n += y.sent / 1000 {
		for _, r := range y.send(n, 1) {
			if ledger.Code(r.GetError().GetDetail().GetReason()) != ledger.Gone {
				t.Fatalf("order %s comes again, and is answered with %v", orderOfYears(n), r)
			}
		}
	}
	b, err := y.client.GetBudget(t.Context(), "B")
	if got := b.GetBudget().GetBalances(); err != nil || got.GetCommittedMinor() != 100*int64(y.sent) || got.GetReservedMinor() != 0 {
		t.Errorf("after %d orders the budget has %v, %v", y.sent, got, err)
	}
	contains(t, must(t, "order", "explain", orderOfYears(0), "--server", y.url), "reserved 1.00 BRL", "committed 1.00 BRL")
	if rep, err := y.client.Audit(t.Context(), nil); err != nil || !rep.GetOk() || len(rep.GetMissing()) > 0 {
		t.Errorf("the audit says %v, %v", rep, err)
	}
}

func startYears(t *testing.T) *years {
	y := &years{T: t, store: t.TempDir(), files: t.TempDir(), began: time.Now()}
	cmd, url := child(t, y.store,
		"COFFER_ARCHIVE_FILES="+y.files, "COFFER_ARCHIVE_RETENTION=1m", "COFFER_ARCHIVE_INTERVAL=10s", "COFFER_ARCHIVE_RATE=1000000",
		"COFFER_RELAY_RETENTION=1m", "COFFER_RECONCILE_GRACE=1s", "COFFER_RECONCILE_INTERVAL=1s", "COFFER_RECONCILE_RATE=1000000",
	)
	y.url, y.client = url, client.New(url, client.WithAttemptTimeout(patience))
	t.Cleanup(func() {
		y.client.Close()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Log(cmd.Stderr)
		}
	})
	t.Logf("the node answers at %s", url)
	prepare(t, y.client, 0)
	return y
}

// orderOfYears returns the ID of order n. IDs are not sequential, as in a shop with many checkouts.
func orderOfYears(n int) string { return fmt.Sprintf("o-%010d", int64(n)*1_000_000_007%10_000_000_000) }

// send reserves and commits n orders.
func (y *years) send(from, n int) []*cofferv1.CommandResult {
	commands := make([]*cofferv1.Command, 0, 2*n)
	for i := range n {
		order := orderOfYears(from + i)
		commands = append(commands,
			&cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
				OrderId: order, BenefitKey: "coupon:SPRING", Budget: "B", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(5 * time.Second),
			}}},
			&cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{OrderId: order, BenefitKey: "coupon:SPRING"}}},
		)
	}
	results, err := y.client.Execute(y.Context(), commands)
	if err != nil {
		y.Fatal(err)
	}
	return results
}

// sell sends orders until the total reaches orders, and returns the node's peak memory in bytes.
func (y *years) sell(orders int) (memory int64) {
	for ; y.sent < orders; y.sent += ordersInCall {
		if y.sent%(20*ordersInCall) == 0 {
			memory = max(memory, y.waitForArchive(y.sent-ordersInStore))
		}
		for _, r := range y.send(y.sent, ordersInCall) {
			if r.GetOutcome() == nil {
				y.Fatalf("a new order is answered with %v", r)
			}
		}
	}
	memory = max(memory, y.waitForArchive(y.sent-ordersInStore))
	y.Logf("%9d orders after %s: %d MiB of memory at most, %d MiB in the store, %d MiB in the archive",
		y.sent, time.Since(y.began).Round(time.Second), memory>>20, y.sizeOf(y.store)>>20, y.sizeOf(y.files)>>20)
	return memory
}

// waitForArchive waits until that many orders have been archived, and returns the node's peak memory.
func (y *years) waitForArchive(orders int) (memory int64) {
	began := time.Now()
	for tick := time.Tick(time.Second); ; <-tick {
		memory = max(memory, int64(metricValue(y.T, y.url, "process_resident_memory_bytes")))
		if memory > maxResident {
			y.Fatalf("the node has %d MiB of memory (allowed: %d)", memory>>20, maxResident>>20)
		}
		if metricValue(y.T, y.url, "coffer_archive_entries_total") >= float64(2*orders) {
			return memory
		}
		if time.Since(began) > 10*patience {
			y.Fatalf("waited %s for %d orders to leave", 10*patience, orders)
		}
	}
}

// rest waits until too few orders remain for another archive file, and returns the store's size.
func (y *years) rest() int64 {
	memory := y.waitForArchive(y.sent - ordersInCall)
	size := y.sizeOf(y.store)
	y.Logf("%9d orders have left: %d MiB of memory at most, %d MiB in the store", y.sent, memory>>20, size>>20)
	return size
}

func (y *years) sizeOf(dir string) (sum int64) {
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if info, err := e.Info(); err == nil { // files may be deleted concurrently
			sum += info.Size()
		}
		return nil
	})
	if err != nil {
		y.Fatal(err)
	}
	return sum
}
