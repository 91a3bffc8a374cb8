package simulation

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// losses are the stories that must end in standby, once.
var losses = map[string]func(*witnesses){
	"the disk goes back under stopped nodes": func(w *witnesses) {
		older := w.backUpAndSell()
		w.stopAll()
		w.db.replace(older)
		w.startAll()
	},
	"the disk goes back under killed nodes": func(w *witnesses) {
		older := w.backUpAndSell()
		w.killAll()
		w.db.replace(older)
		w.startAll()
	},
	"the disk goes back under running nodes": func(w *witnesses) {
		w.db.replace(w.backUpAndSell())
	},
	"the nodes stop right after the last sale": func(w *witnesses) {
		older := w.db.copy()
		w.hold(w.nodes["n1"])
		w.stopAll()
		w.db.replace(older)
		w.startAll()
	},
	"only one node has kept its directory": func(w *witnesses) {
		older := w.backUpAndSell()
		w.killAll()
		w.damage("n1")
		w.damage("n2")
		w.db.replace(older)
		w.startAll()
	},
	"new machines serve a restore into another cluster": func(w *witnesses) {
		older := w.backUpAndSell()
		w.killAll()
		w.db.replace(older)
		w.db.identity.Store("second")
		w.run("n4")
	},
	"the same backup is restored twice": func(w *witnesses) {
		older := w.backUpAndSell()
		for range 2 {
			w.stopAll()
			w.db.replace(older)
			w.startAll()
			w.expectStandby(true)
			w.goLive()
		}
		w.stopAll()
		w.db.replace(older)
		w.startAll()
	},
}

// falseAlarms are the stories in which nothing is lost.
var falseAlarms = map[string]func(*witnesses){
	"the nodes are killed": func(w *witnesses) {
		w.killAll()
		w.startAll()
	},
	"the database is killed, or fails over and loses nothing": func(w *witnesses) {
		w.db.replace(w.db.copy())
	},
	"both are killed": func(w *witnesses) {
		synced := w.db.copy()
		w.killAll()
		w.db.replace(synced)
		w.startAll()
	},
	"the power is cut, and the nodes' files are old or damaged": func(w *witnesses) {
		old, _ := os.ReadFile(w.file("n1"))
		w.sleep(time.Minute)

		synced := w.db.copy()
		w.killAll()
		w.write("n1", old)
		w.damage("n2")
		w.db.replace(synced)
		w.startAll()
	},
	"a node is replaced by a new one": func(w *witnesses) {
		w.nodes["n3"].process.crash()
		w.damage("n3")
		w.run("n3")
		w.run("n4")
	},
	"a node returns after cluster live": func(w *witnesses) {
		older := w.backUpAndSell()
		w.stopAll()
		w.db.replace(older)

		w.run("n1")
		w.expectStandby(true)
		w.goLive()
		w.run("n2")
	},
	"a node returns from a rehearsal": func(w *witnesses) {
		rehearsal := w.backUpAndSell()
		w.stopAll()
		original := w.db.copy()

		w.db.replace(rehearsal)
		w.run("n1")
		w.goLive()
		w.sleep(time.Minute) // it counts further than it has on the original
		w.stopAll()

		w.db.replace(original)
		w.startAll()
	},
	"the nodes are upgraded, rolled back and upgraded": func(w *witnesses) {
		w.stopAll()
		w.db.replace(vfs.NewCrashableMem())
		for id := range w.nodes {
			w.damage(id)
		}

		w.configure = func(c *node.Config) { c.Cluster.MaxFormat = schema.OldestFormat }
		for _, w.isLastRelease = range []bool{true, false, true, false} {
			w.startAll()
			w.expectStandby(false)
			w.killAll()
		}

		w.configure = nil
		w.startAll()
		w.sleep(time.Minute)
		w.killAll()
		w.startAll()
	},
}

// TestSimulationOfWitnesses runs three nodes on a database that fails in ways which lose commits, and in ways which do not.
func TestSimulationOfWitnesses(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	keys := newKeyring(t)

	for isLoss, stories := range map[bool]map[string]func(*witnesses){true: losses, false: falseAlarms} {
		for name, play := range stories {
			t.Run(name, func(t *testing.T) {
				t.Parallel()

				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t, 1, keys)
					w.phase("witnesses", func(a *agent) {
						story := newWitnesses(a)
						play(story)
						story.expectStandby(isLoss)
					})
					w.shutDown()

					if report := w.report(); report != "" {
						t.Error(report, "-run OfWitnesses")
					}
				})
			})
		}
	}
}

// witnesses is the nodes of one database, which keep their IDs and directories across restarts.
type witnesses struct {
	*clockwork
	db    *database
	nodes map[string]*clockNode
	last  *clockNode // has started last
	// isLastRelease makes nodes keep nothing in their directory.
	isLastRelease bool
}

func newWitnesses(a *agent) *witnesses {
	w := &witnesses{clockwork: newClockwork(a), db: &database{agent: a}, nodes: map[string]*clockNode{}}
	w.db.identity.Store("first")
	w.db.replace(vfs.NewCrashableMem())

	w.startAll()
	first := w.at(w.last.site)
	must(first, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency})
	first.fund(couponBudget, plenty, "again")
	return w
}

func (w *witnesses) run(id string) {
	w.last = w.start(id, 0, func(p *process, deps *node.Deps) {
		p.Store = distant.New(w.db, distant.Options{})
		deps.UsesDataDir = !w.isLastRelease
		deps.OpenStore = func(context.Context) (kv.Store, error) { return identified{p, w.db}, nil }
	})
	w.nodes[id] = w.last
}

func (w *witnesses) startAll() {
	for _, id := range []string{"n1", "n2", "n3"} {
		w.run(id)
	}
}

func (w *witnesses) stopAll() {
	for _, n := range w.nodes {
		w.stop(n)
	}
}

func (w *witnesses) killAll() {
	for _, n := range w.nodes {
		n.process.crash()
		w.wait(func() { <-n.process.done })
	}
}

// backUpAndSell returns a disk that lacks a hold.
func (w *witnesses) backUpAndSell() *vfs.MemFS {
	older := w.db.copy()
	w.hold(w.last)
	w.sleep(2 * time.Second)
	return older
}

func (w *witnesses) goLive() { w.at(w.last.site).goLive() }

func (w *witnesses) file(id string) string {
	return filepath.Join(w.home.dataDir, "witness-"+id+".json")
}

func (w *witnesses) damage(id string) { w.write(id, make([]byte, 512)) }

func (w *witnesses) write(id string, content []byte) {
	if err := os.WriteFile(w.file(id), content, 0o600); err != nil {
		w.abort("%v", err)
	}
}

// expectStandby lets all nodes compare the store, and requires that they have marked a loss only once.
func (w *witnesses) expectStandby(want bool) {
	w.sleep(5 * time.Second)
	status, err := w.last.clients[roleOperator].GetCluster(w.ctx)
	if err != nil {
		w.abort("%v", err)
	}
	if status.GetQuiet() != want {
		w.abort("the store is in standby: %t, want %t; %q", status.GetQuiet(), want, status.GetWarnings())
	}

	cases := read(w.at(w.last.site), (*api).ListCases, &cofferv1.ListCasesRequest{}).GetCases()
	if want && len(cases) != 1 {
		w.abort("the cases are %v, want one", cases)
	}
}

// database is a server whose disk can be replaced while its clients run.
type database struct {
	agent    *agent
	disk     *vfs.MemFS
	engine   atomic.Pointer[embedded.Store]
	identity atomic.Value // a string
}

func (d *database) Begin(ctx context.Context) (kv.Tx, error) { return d.engine.Load().Begin(ctx) }

func (d *database) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	return d.engine.Load().Watch(ctx, key)
}

func (*database) Close() error { return nil }

// copy returns what has been synced, at a moment when no transaction is open.
func (d *database) copy() *vfs.MemFS {
	d.agent.wait(synctest.Wait)
	return d.disk.CrashClone(vfs.CrashCloneCfg{})
}

// replace starts the server again on a copy of a disk.
func (d *database) replace(disk *vfs.MemFS) {
	d.agent.wait(synctest.Wait)
	d.disk = disk.CrashClone(vfs.CrashCloneCfg{})
	engine, err := embedded.Open(embedded.Options{Dir: "store", FS: d.disk, CacheBytes: 1 << 20, MemTableBytes: 4 << 20})
	if err != nil {
		panic(err)
	}

	d.engine.Store(engine)
	d.agent.t.Cleanup(func() { _ = engine.Close() })
}

// identified is a node's access to a database that has an ID, like a cluster of FoundationDB.
type identified struct {
	*process
	db *database
}

func (i identified) ClusterID(context.Context) (string, error) {
	id, _ := i.db.identity.Load().(string)
	return id, nil
}
