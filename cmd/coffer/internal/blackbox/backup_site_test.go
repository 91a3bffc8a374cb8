package blackbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/blobstore"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// claimTime is how long a store may take to become the owner.
const claimTime = 30 * time.Second

// backupSite is a backup location and its nodes, in fake time.
type backupSite struct {
	*testing.T
	location         string
	snapshotsOnly    bool
	snapshotInterval time.Duration // 0 for the default
	cards            int
}

// siteNode is a machine with a store. It reaches the location through a link, which an outage breaks.
type siteNode struct {
	*backupSite
	dir, link string
	// unrecorded makes the node write no record, like release 0.7.0.
	unrecorded bool

	client *client.Client
	stop   func()
	sales  []cardSale
}

type cardSale struct {
	card         string
	acknowledged time.Time
}

// siteRestore is the result of "coffer store restore".
type siteRestore struct {
	Reached    time.Time
	Incomplete bool
}

// onBackupSite runs a test with an original store that has not started yet.
func onBackupSite(t *testing.T, test func(original *siteNode)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		site := &backupSite{T: t, location: t.TempDir()}
		test(site.newNode())
	})
}

func (s *backupSite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *backupSite) newNode() *siteNode {
	home := s.TempDir()
	n := &siteNode{backupSite: s, dir: filepath.Join(home, "store"), link: filepath.Join(home, "backup")}
	n.connect(s.location)
	return n
}

func (n *siteNode) connect(target string) {
	synctest.Wait()
	n.check(errors.Join(os.RemoveAll(n.link), os.Symlink(target, n.link)))
}

// withoutRecords gives a node no location for its record. L is the location's type, which is internal to the node.
type withoutRecords[L any] struct{ *blobstore.Snapshots }

func (withoutRecords[L]) Location() *L { return nil }

func hideLocation[L any](s *blobstore.Snapshots, _ func() *L) withoutRecords[L] {
	return withoutRecords[L]{s}
}

func (n *siteNode) start() {
	cfg := node.DefaultConfig()
	cfg.NodeID, cfg.Store = "n1", n.dir
	cfg.Backup.Files = n.link
	cfg.Backup.Interval = cmp.Or(n.snapshotInterval, cfg.Backup.Interval)
	if n.snapshotsOnly {
		cfg.Backup.Continuous = false
	}
	backups, err := blobstore.NewSnapshots(n.link, nil)
	n.check(err)

	pipes := &sitePipes{accepted: make(chan net.Conn), closed: make(chan struct{})}
	deps := node.Deps{
		StoreKind: "embedded", Log: zerolog.Nop(), Backups: backups,
		Listen: func(context.Context, string) (net.Listener, error) { return pipes, nil },
		OpenStore: func(ctx context.Context) (kv.Store, error) {
			return storage.Location{Kind: "embedded", Path: n.dir}.Open(ctx, false)
		},
	}
	if n.unrecorded {
		deps.Backups = hideLocation(backups, backups.Location)
	}
	server, err := node.New(cfg, deps)
	n.check(err)

	ctx, cancel := context.WithCancel(n.Context())
	ended := make(chan error, 1)
	go func() { ended <- server.Run(ctx) }()

	web := &http.Client{Transport: &http.Transport{DialContext: pipes.dial, DisableKeepAlives: true}}
	n.client = client.New("http://127.0.0.1:1", client.WithHTTPClient(web), client.WithoutBatching())
	n.stop = sync.OnceFunc(func() {
		n.client.Close()
		cancel()
		n.check(<-ended)
	})
	n.Cleanup(n.stop)
	time.Sleep(1500 * time.Millisecond)
}

// loseDisk ends the node without a last upload.
func (n *siteNode) loseDisk() {
	n.connect(os.DevNull)
	n.stop()
	n.check(os.RemoveAll(n.dir))
}

// sell creates a card, and lets the given time pass.
func (n *siteNode) sell(then time.Duration) {
	n.cards++
	card := fmt.Sprint("card-", n.cards)
	_, err := n.client.CreateWallet(n.Context(), &cofferv1.CreateWalletRequest{Wallet: card, Currency: "USD"})
	n.check(err)

	n.sales = append(n.sales, cardSale{card, time.Now()})
	time.Sleep(then)
}

func (n *siteNode) goLive() {
	_, err := n.client.GoLive(n.Context())
	n.check(err)
	synctest.Wait()
}

// goLiveAcceptingLoss is for a rehearsal, which lacks what its original has done since, and for an outage of the location.
func (n *siteNode) goLiveAcceptingLoss() {
	_, err := n.client.GoLiveAcceptingLoss(n.Context())
	n.check(err)
	synctest.Wait()
}

// restore starts a new machine from a location or snapshot.
func (s *backupSite) restore(source string) (*siteNode, siteRestore) {
	s.Helper()
	n := s.newNode()
	out := must(s.T, "store", "restore", source, n.dir, "--replace", "--audit", "--json")
	n.start()
	return n, decode[siteRestore](s.T, out)
}

// rehearse starts a second store from the location.
func (s *backupSite) rehearse() *siteNode {
	s.Helper()
	n, _ := s.restore(s.location)
	return n
}

// recoverFromLoss loses the disk, and checks that a restore of the location has all sales.
func (n *siteNode) recoverFromLoss() *siteNode {
	n.Helper()
	n.loseDisk()
	next, _ := n.restore(n.location)
	next.inherit(n.sales)
	return next
}

func (n *siteNode) inherit(sales []cardSale) {
	n.Helper()
	for _, sale := range sales {
		if _, err := n.client.GetWallet(n.Context(), &cofferv1.GetWalletRequest{Wallet: sale.card}); err != nil {
			n.Fatalf("%s, acknowledged at %s: %v", sale.card, sale.acknowledged, err)
		}
	}
	n.sales = sales
}

// wantQuestion checks that a restore of the location asks, and returns what it prints.
func (s *backupSite) wantQuestion() string {
	s.Helper()
	n := s.newNode()
	_, _, question := coffer(s.T, "store", "restore", s.location, n.dir, "--replace")
	contains(s.T, question, "its owner is in doubt")
	n.wantNoStore()
	return question
}

// wantRefusal starts the real command on the lost directory, as a supervisor would.
func (n *siteNode) wantRefusal(words ...string) {
	n.Helper()
	// With the missing file, a node that does not refuse ends too, instead of blocking the fake clock.
	env := []string{"COFFER_BACKUP_FILES=" + n.location, "COFFER_TOKENS=" + n.dir + "-missing"}
	code, _, message := cofferEnv(n.T, env, "serve", "--store", n.dir, "--listen", "127.0.0.1:0")
	if code != exitFailed {
		n.Errorf("the exit code is %d, want %d", code, exitFailed)
	}
	contains(n.T, message, words...)
	n.wantNoStore()
}

func (n *siteNode) wantNoStore() {
	n.Helper()
	if left, _ := os.ReadDir(n.dir); len(left) > 0 {
		n.Fatalf("the directory has %v, want nothing", left)
	}
}

type siteSnapshot struct{ Path, Role string }

func (s siteSnapshot) store() string { return s.Path[len(s.Path)-12:] }

// snapshots lists the location, newest first.
func (s *backupSite) snapshots() []siteSnapshot {
	synctest.Wait()
	return decode[struct{ Snapshots []siteSnapshot }](s.T, must(s.T, "store", "snapshots", s.location, "--json")).Snapshots
}

// wantRoles checks the role of each store.
func (s *backupSite) wantRoles(newestFirst string) {
	s.Helper()
	var roles []string
	seen := map[string]bool{}
	for _, snapshot := range slices.Backward(s.snapshots()) {
		if !seen[snapshot.store()] {
			roles = slices.Insert(roles, 0, snapshot.Role)
		}
		seen[snapshot.store()] = true
	}

	if got := strings.Join(roles, " "); got != newestFirst {
		s.Errorf("the roles are %q, want %q", got, newestFirst)
	}
}

func (n *siteNode) wantWarning(want bool) {
	n.Helper()
	status, err := n.client.GetCluster(n.Context())
	n.check(err)
	if got := strings.Contains(fmt.Sprint(status.GetWarnings()), "backup.files"); got != want {
		n.Errorf("the status warns about the backup: %t, want %t", got, want)
	}
}

// sitePipes is a net.Listener for connections in memory.
type sitePipes struct {
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func (l *sitePipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case l.accepted <- far:
		return near, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *sitePipes) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *sitePipes) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*sitePipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
