package blackbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const cardValue = 8000

// sellCard starts the node with a gift card, and returns a copy of its directory from before the card is spent.
func (n *siteNode) sellCard() (older string) {
	n.start()
	_, err := n.client.SellGiftCard(n.Context(), &cofferv1.SellGiftCardRequest{
		IdempotencyKey: "sale", Wallet: "card", Currency: "USD", AmountMinor: cardValue,
	})
	n.check(err)
	n.stop()

	older = filepath.Join(n.TempDir(), "older")
	n.check(os.CopyFS(older, os.DirFS(n.dir)))
	return older
}

// spentCard is sellCard, after which the node spends the card and stops.
func (n *siteNode) spentCard() (older string) {
	older = n.sellCard()
	n.start()
	n.check(n.payWithCard("o-1"))
	n.stop()
	return older
}

func (n *siteNode) payWithCard(order string) error {
	_, err := n.client.Reserve(n.Context(), &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: "gift", Wallet: "card", Currency: "USD", AmountMinor: cardValue, Ttl: durationpb.New(time.Hour),
	})
	if err == nil {
		_, err = n.client.Commit(n.Context(), &cofferv1.CommitRequest{OrderId: order, BenefitKey: "gift"})
	}
	return err
}

// putBack replaces the store's files one by one, which the store notices.
func (n *siteNode) putBack(older string) {
	time.Sleep(time.Minute)
	n.check(errors.Join(os.RemoveAll(n.dir), os.CopyFS(n.dir, os.DirFS(older))))
}

// rollBack is putBack for a whole volume, whose files keep their identity.
func (n *siteNode) rollBack(older string) {
	n.putBack(older)
	n.check(os.Remove(filepath.Join(n.dir, "PLACE")))
}

// recoverAndSpend replaces the stopped store with its backup, spends the card there, and stops after the given time.
func (n *siteNode) recoverAndSpend(then time.Duration) {
	must(n.T, "store", "restore", n.location, n.dir, "--replace")
	n.start()
	n.goLive()
	n.check(n.payWithCard("o-1"))
	time.Sleep(then)
	n.stop()
}

func (n *siteNode) status() *cofferv1.GetClusterResponse {
	n.Helper()
	status, err := n.client.GetCluster(n.Context())
	n.check(err)
	return status
}

func (n *siteNode) warnings() string { return strings.Join(n.status().GetWarnings(), "\n") }

func (n *siteNode) wantStandby(want bool) {
	n.Helper()
	if got := n.status().GetQuiet(); got != want {
		n.Fatalf("the store is in standby: %t, want %t", got, want)
	}
}

func (n *siteNode) wantCardRefused(code ledger.Code) {
	n.Helper()
	if err := n.payWithCard("o-2"); client.ReasonOf(err) != code {
		n.Fatalf("the spent card: %v, want %s", err, code)
	}
}

// wantTrueBackup follows the advice to restore the location, whose card must be empty.
func (n *siteNode) wantTrueBackup() {
	n.Helper()
	n.sell(claimTime)
	n.stop()
	must(n.T, "store", "restore", n.location, n.dir, "--replace", "--audit")

	n.start()
	_, err := n.client.GoLive(n.Context())
	n.check(err)
	n.wantCardRefused(ledger.InsufficientBudget)
}

func (n *siteNode) wantLiveRefused(words ...string) {
	n.Helper()
	_, err := n.client.GoLive(n.Context())
	contains(n.T, fmt.Sprint(err), append(words, "--accept-loss")...)
	n.wantStandby(true)
}

var witnessStories = map[string]func(*siteNode){
	"a volume is rolled back": func(n *siteNode) {
		n.rollBack(n.spentCard())
		n.start()
		n.wantCardRefused(ledger.Unavailable)
		contains(n.T, n.warnings(), "has gone back in time", "coffer store restore")
		n.wantLiveRefused("lacks the commits of store")
		n.wantTrueBackup()
	},
	"commands open the rolled-back store first": func(n *siteNode) {
		n.rollBack(n.spentCard())
		must(n.T, "store", "check", "--store", n.dir)
		time.Sleep(time.Minute)
		must(n.T, "store", "check", "--store", n.dir)

		n.start()
		n.wantCardRefused(ledger.Unavailable)
	},
	"a volume is rolled back between two snapshots": func(n *siteNode) {
		n.snapshotsOnly = true
		n.rollBack(n.spentCard())
		n.start()
		n.wantCardRefused(ledger.Unavailable)

		// The backup is no further than the store, so a restore would not help.
		if warnings := n.warnings(); !strings.Contains(warnings, "has gone back in time") || strings.Contains(warnings, "store restore") {
			n.Errorf("the warnings are %q", warnings)
		}
		n.wantLiveRefused("has gone back in time")
	},
	"the location returns after a rollback and a restart": func(n *siteNode) {
		n.rollBack(n.spentCard())
		n.connect(unmountedDisk(n.T))
		for range 2 {
			n.start()
			n.wantStandby(false)
			contains(n.T, n.warnings(), "backup.files cannot be read")
			n.sell(time.Minute)
			n.stop()
		}

		n.start()
		n.connect(n.location)
		time.Sleep(claimTime)
		n.wantCardRefused(ledger.Unavailable)
		n.wantTrueBackup()
	},
	"a volume is rolled back to before a restore": func(n *siteNode) {
		older := n.sellCard()
		n.recoverAndSpend(claimTime)
		n.rollBack(older)

		n.start()
		n.wantCardRefused(ledger.Unavailable)
		n.wantLiveRefused("lacks the commits of store")
		n.wantTrueBackup()
	},
	"a volume is rolled back while the restored store takes over": func(n *siteNode) {
		older := n.sellCard()
		n.recoverAndSpend(2 * time.Second)
		n.rollBack(older)

		n.start()
		n.wantCardRefused(ledger.Unavailable)
	},
	"a rolled-back store restarts with an empty location": func(n *siteNode) {
		n.rollBack(n.spentCard())
		n.start()
		n.stop()

		n.connect(n.TempDir())
		n.start()
		n.wantLiveRefused("has gone back in time")
	},
	"an older copy starts": func(n *siteNode) {
		n.putBack(n.spentCard())
		n.start()
		n.wantLiveRefused("lacks the commits of store", "from 2000-01-01T00:00:0", "coffer store restore")
		n.wantTrueBackup()
	},
	"an older copy goes live with its loss": func(n *siteNode) {
		n.snapshotsOnly, n.snapshotInterval = true, time.Minute
		older := n.sellCard()
		n.start()
		n.check(n.payWithCard("o-1"))
		time.Sleep(n.snapshotInterval + claimTime)
		n.stop()

		n.putBack(older)
		n.start()
		n.wantLiveRefused("lacks the commits of store")
		n.goLiveAcceptingLoss()
		n.wantStandby(false)
	},
	"a copy cannot read the location": func(n *siteNode) {
		n.putBack(n.spentCard())
		n.connect(unmountedDisk(n.T))
		n.start()
		n.wantLiveRefused("backup.files is unreadable")
	},
	"a stopped node's directory is moved": func(n *siteNode) {
		n.putBack(n.sellCard())
		n.start()
		n.goLive()
		n.check(n.payWithCard("o-1"))
	},
	"a node restarts after an outage of its backup": func(n *siteNode) {
		n.sellCard()
		n.start()
		n.wantWarning(false)

		n.connect(unmountedDisk(n.T))
		n.sell(2 * time.Second)
		contains(n.T, n.warnings(), "the backup to backup.files fails")
		n.stop()

		n.connect(n.location)
		n.start()
		n.sell(claimTime)
		n.wantStandby(false)
		n.wantWarning(false)
	},
	"the disk of a backup of snapshots is gone for a while": func(n *siteNode) {
		n.snapshotsOnly = true
		n.start()
		n.connect(unmountedDisk(n.T))
		time.Sleep(2 * time.Minute)
		contains(n.T, n.warnings(), "the backup to backup.files fails")

		n.connect(n.location)
		time.Sleep(2 * time.Minute)
		n.wantWarning(false)
	},
}

func TestBackupIsAWitness(t *testing.T) {
	t.Parallel()
	for name, story := range witnessStories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBackupSite(t, story)
		})
	}
}
