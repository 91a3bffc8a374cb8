package blackbox

import (
	"go/build"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/coffer-ledger/coffer/"

// layering lists the internal packages that each directory may import, excluding tests. The longest matching
// directory wins, and a name ending in "/..." includes all subdirectories. Any directory may import the packages in
// everywhere. Only tests import ledger/kv/memkv, internal/long, ledger/kv/testengine and ledger/store/storetest.
const layering = `
bench: bench/fdbserver bench/internal/cpucap bench/internal/cputime bench/internal/loopback bench/internal/redisserver bench/internal/selfsigned bench/pgserver ledger ledger/coupon ledger/kv ledger/store/... proto/gen rpc/client rpc/server rpc/server/bare rpc/server/convert shard shard/executors shard/orders
bench/drill: bench/internal/cpucap bench/internal/selfsigned proto/gen rpc/client
bench/fdbserver: bench/internal/cputime bench/internal/loopback
bench/internal/cpucap:
bench/internal/cputime:
bench/internal/loopback:
bench/internal/redisserver: bench/internal/loopback
bench/internal/selfsigned:
bench/pgserver: bench/internal/cputime bench/internal/loopback
bench/tigerbeetle: bench ledger
cmd: cmd/coffer/internal/app
cmd/coffer/internal: bench bench/fdbserver bench/pgserver cmd/coffer/internal/cli cmd/coffer/internal/commandline cmd/coffer/internal/demo cmd/coffer/internal/demo/history cmd/coffer/internal/display cmd/coffer/internal/evidence cmd/coffer/internal/heap cmd/coffer/internal/ingest cmd/coffer/internal/storage cmd/coffer/internal/storecopy cmd/coffer/internal/terminal ledger ledger/archive ledger/coupon ledger/event ledger/kv ledger/kv/embedded ledger/kv/embedded/folder ledger/payment ledger/queue ledger/region ledger/saga ledger/store/... node node/blobstore node/faults proto/gen rpc/client rpc/discount rpc/files/importer rpc/files/table rpc/files/tabular rpc/launch rpc/participant rpc/receiver rpc/search rpc/server/access rpc/server/convert shard
cmd/coffer/internal/app: cmd/coffer/internal cmd/coffer/internal/cli cmd/coffer/internal/commandline cmd/coffer/internal/heap cmd/coffer/internal/procs cmd/coffer/internal/terminal ledger/store/schema
cmd/coffer/internal/cli: cmd/coffer/internal/commandline cmd/coffer/internal/storage cmd/coffer/internal/terminal ledger node node/blobstore proto/gen rpc/client rpc/files/importer rpc/files/table rpc/server/access
cmd/coffer/internal/commandline:
cmd/coffer/internal/demo: cmd/coffer/internal/storage cmd/coffer/internal/terminal ledger ledger/kv ledger/payment ledger/saga ledger/store/... node proto/gen rpc/client rpc/receiver
cmd/coffer/internal/demo/history: cmd/coffer/internal/storage ledger/kv ledger/store/db node proto/gen rpc/client
cmd/coffer/internal/display: cmd/coffer/internal/cli cmd/coffer/internal/terminal ledger proto/gen rpc/client rpc/discount
cmd/coffer/internal/evidence: ledger ledger/kv ledger/store/audit ledger/store/schema ledger/store/views proto/gen rpc/client rpc/server/convert
cmd/coffer/internal/heap:
cmd/coffer/internal/ingest: cmd/coffer/internal/terminal ledger ledger/payment proto/gen rpc/files/table
cmd/coffer/internal/procs:
cmd/coffer/internal/reference: cmd/coffer/internal/app cmd/coffer/internal/cli cmd/coffer/internal/commandline cmd/coffer/internal/storage ledger ledger/approval ledger/coupon ledger/event ledger/fact ledger/kv ledger/kv/fdbkv ledger/kv/pgkv ledger/order ledger/payment ledger/queue ledger/region ledger/saga ledger/store/... node node/relay/sink proto/gen rpc/client rpc/files/table rpc/receiver rpc/server rpc/server/access rpc/server/convert
cmd/coffer/internal/storage: cmd/coffer/internal/procs ledger ledger/kv ledger/kv/embedded ledger/kv/embedded/folder ledger/kv/fdbkv ledger/kv/pgkv ledger/store ledger/store/migrate ledger/store/schema
cmd/coffer/internal/storecopy: ledger/kv ledger/store/cluster ledger/store/db ledger/store/schema
cmd/coffer/internal/terminal: ledger/money proto/gen rpc/client
internal/bounds:
internal/breaks:
internal/breaks/filter: internal/breaks
internal/capped:
internal/invariant:
internal/long:
internal/paste:
internal/pause:
internal/redact:
internal/seeded:
internal/singleconn:
internal/stack:
ledger: ledger/internal/lots ledger/internal/ownid
ledger/approval: ledger ledger/casefile
ledger/archive: ledger
ledger/casefile: ledger ledger/internal/ownid ledger/money
ledger/coupon: ledger
ledger/difference: ledger ledger/casefile ledger/fact ledger/internal/account ledger/internal/ownid ledger/internal/revision ledger/money ledger/payment
ledger/event: ledger
ledger/fact: ledger ledger/casefile ledger/internal/account ledger/internal/ownid ledger/internal/revision ledger/money ledger/queue
ledger/internal/account: ledger
ledger/internal/basket: ledger
ledger/internal/lots:
ledger/internal/ownid:
ledger/internal/revision: ledger ledger/internal/account ledger/internal/basket ledger/internal/ownid ledger/money
ledger/kv:
ledger/kv/distant: ledger/kv
ledger/kv/embedded: ledger/kv ledger/kv/embedded/folder ledger/kv/internal/limits
ledger/kv/embedded/folder: ledger/kv
ledger/kv/fdbkv: ledger/kv
ledger/kv/internal/limits: ledger/kv
ledger/kv/kvtest: internal/seeded ledger/kv
ledger/kv/memkv: ledger/kv
ledger/kv/pgkv: ledger/kv ledger/kv/internal/limits
ledger/kv/testengine: ledger/kv ledger/kv/distant ledger/kv/embedded ledger/kv/fdbkv ledger/kv/pgkv
ledger/money: ledger
ledger/order: ledger ledger/casefile ledger/event ledger/internal/account ledger/internal/basket ledger/internal/ownid ledger/internal/revision ledger/money
ledger/payment: ledger ledger/casefile ledger/fact ledger/internal/account ledger/internal/revision ledger/money
ledger/purchase: ledger ledger/internal/lots
ledger/queue: ledger
ledger/region: ledger ledger/casefile ledger/coupon ledger/money
ledger/report: ledger
ledger/saga: ledger ledger/casefile ledger/queue
ledger/store: internal/stack ledger ledger/approval ledger/archive ledger/casefile ledger/coupon ledger/event ledger/fact ledger/internal/account ledger/internal/lots ledger/internal/ownid ledger/internal/revision ledger/kv ledger/money ledger/order ledger/purchase ledger/region ledger/store/approvals ledger/store/archiver ledger/store/audit ledger/store/calls ledger/store/cases ledger/store/cluster ledger/store/coupons ledger/store/db ledger/store/due ledger/store/facts ledger/store/internal/books ledger/store/internal/cell ledger/store/internal/history ledger/store/internal/hooks ledger/store/internal/redeem ledger/store/internal/review ledger/store/internal/rows ledger/store/internal/sums ledger/store/internal/tally ledger/store/internal/usage ledger/store/internal/vault ledger/store/limits ledger/store/lists ledger/store/migrate ledger/store/outbox ledger/store/privacy ledger/store/queues ledger/store/reconciler ledger/store/regions ledger/store/reports ledger/store/schema ledger/store/views
ledger/store/approvals: ledger ledger/approval ledger/casefile ledger/kv ledger/queue ledger/store/cases ledger/store/db ledger/store/schema
ledger/store/archiver: ledger ledger/archive ledger/casefile ledger/difference ledger/fact ledger/internal/revision ledger/kv ledger/order ledger/payment ledger/queue ledger/saga ledger/store/audit ledger/store/db ledger/store/due ledger/store/internal/catalog ledger/store/internal/hints ledger/store/internal/history ledger/store/internal/spool ledger/store/lists ledger/store/outbox ledger/store/schema ledger/store/views
ledger/store/audit: ledger ledger/approval ledger/archive ledger/casefile ledger/coupon ledger/event ledger/fact ledger/internal/lots ledger/internal/revision ledger/kv ledger/order ledger/payment ledger/purchase ledger/queue ledger/saga ledger/store/approvals ledger/store/cases ledger/store/db ledger/store/due ledger/store/internal/bundles ledger/store/internal/catalog ledger/store/internal/history ledger/store/internal/sums ledger/store/outbox ledger/store/schema ledger/store/views
ledger/store/calls: ledger ledger/kv ledger/money ledger/store/db ledger/store/schema
ledger/store/cases: ledger ledger/casefile ledger/kv ledger/store/db ledger/store/schema
ledger/store/cluster: ledger ledger/kv ledger/store/db ledger/store/internal/charges ledger/store/schema
ledger/store/coupons: ledger ledger/approval ledger/coupon ledger/kv ledger/queue ledger/region ledger/report ledger/store/approvals ledger/store/db ledger/store/internal/sums ledger/store/limits ledger/store/schema
ledger/store/db: ledger ledger/kv ledger/store/schema
ledger/store/due: ledger ledger/kv ledger/queue ledger/store/approvals ledger/store/cases ledger/store/db ledger/store/facts ledger/store/payments ledger/store/queues ledger/store/sagas ledger/store/schema
ledger/store/facts: ledger ledger/approval ledger/casefile ledger/fact ledger/internal/account ledger/internal/revision ledger/kv ledger/order ledger/payment ledger/store/approvals ledger/store/cases ledger/store/db ledger/store/internal/history ledger/store/internal/review ledger/store/schema
ledger/store/internal/books: ledger ledger/event ledger/internal/lots ledger/kv ledger/store/db ledger/store/internal/bundles ledger/store/internal/cell ledger/store/schema
ledger/store/internal/bundles: ledger ledger/event ledger/kv ledger/store/schema
ledger/store/internal/catalog: ledger ledger/kv ledger/store/db ledger/store/schema
ledger/store/internal/cell: ledger/kv
ledger/store/internal/charges: ledger ledger/kv ledger/store/db ledger/store/schema
ledger/store/internal/exceptions: ledger ledger/kv ledger/store/schema
ledger/store/internal/hints: ledger ledger/archive ledger/event ledger/kv ledger/report ledger/store/db ledger/store/outbox ledger/store/schema
ledger/store/internal/history: ledger ledger/internal/revision ledger/kv ledger/order ledger/store/db ledger/store/schema
ledger/store/internal/hooks: ledger ledger/approval
ledger/store/internal/reasons: ledger/kv ledger/store/db ledger/store/schema
ledger/store/internal/redeem: ledger ledger/coupon ledger/kv ledger/store/internal/cell ledger/store/internal/usage ledger/store/schema
ledger/store/internal/review: ledger ledger/approval ledger/casefile ledger/internal/account ledger/internal/revision ledger/kv ledger/store/approvals ledger/store/cases ledger/store/db ledger/store/internal/cell ledger/store/schema
ledger/store/internal/rows: ledger ledger/internal/revision ledger/kv ledger/order ledger/purchase ledger/store/internal/cell ledger/store/internal/history ledger/store/schema
ledger/store/internal/spool: ledger ledger/archive ledger/store/schema
ledger/store/internal/sums: ledger ledger/coupon ledger/internal/lots ledger/kv ledger/report ledger/store/db ledger/store/schema ledger/store/views
ledger/store/internal/tally: ledger/kv ledger/store/schema
ledger/store/internal/usage: ledger ledger/event ledger/kv ledger/store/db ledger/store/internal/cell ledger/store/schema
ledger/store/internal/vault: ledger/kv ledger/store/db ledger/store/schema
ledger/store/limits: ledger ledger/approval ledger/kv ledger/region ledger/store/approvals ledger/store/db ledger/store/internal/catalog ledger/store/internal/exceptions ledger/store/schema
ledger/store/lists: ledger ledger/event ledger/kv ledger/store/calls ledger/store/db ledger/store/internal/catalog ledger/store/internal/charges ledger/store/internal/hints ledger/store/internal/history ledger/store/internal/sums ledger/store/internal/tally ledger/store/outbox ledger/store/schema ledger/store/views
ledger/store/migrate: ledger ledger/casefile ledger/coupon ledger/difference ledger/fact ledger/internal/account ledger/internal/revision ledger/kv ledger/store/cases ledger/store/cluster ledger/store/coupons ledger/store/db ledger/store/internal/books ledger/store/internal/charges ledger/store/internal/history ledger/store/internal/sums ledger/store/outbox ledger/store/queues ledger/store/schema ledger/store/views
ledger/store/outbox: ledger ledger/casefile ledger/coupon ledger/event ledger/internal/revision ledger/kv ledger/store/cases ledger/store/db ledger/store/internal/bundles ledger/store/internal/reasons ledger/store/schema
ledger/store/payments: ledger ledger/approval ledger/casefile ledger/difference ledger/event ledger/fact ledger/internal/account ledger/internal/revision ledger/kv ledger/payment ledger/queue ledger/store/approvals ledger/store/cases ledger/store/db ledger/store/facts ledger/store/internal/history ledger/store/internal/review ledger/store/queues ledger/store/schema
ledger/store/privacy: ledger ledger/approval ledger/archive ledger/casefile ledger/coupon ledger/event ledger/fact ledger/kv ledger/money ledger/order ledger/payment ledger/queue ledger/region ledger/report ledger/saga ledger/store/calls ledger/store/coupons ledger/store/db ledger/store/internal/charges ledger/store/internal/hints ledger/store/internal/reasons ledger/store/lists ledger/store/schema ledger/store/views
ledger/store/queues: ledger ledger/casefile ledger/fact ledger/kv ledger/queue ledger/saga ledger/store/cases ledger/store/db ledger/store/facts ledger/store/schema
ledger/store/reconciler: ledger ledger/casefile ledger/difference ledger/event ledger/fact ledger/internal/ownid ledger/internal/revision ledger/kv ledger/payment ledger/store/cases ledger/store/db ledger/store/internal/history ledger/store/outbox ledger/store/schema ledger/store/views
ledger/store/regions: ledger ledger/casefile ledger/coupon ledger/kv ledger/queue ledger/region ledger/store/cases ledger/store/coupons ledger/store/db ledger/store/due ledger/store/internal/catalog ledger/store/internal/exceptions ledger/store/limits ledger/store/schema ledger/store/views
ledger/store/reports: ledger ledger/archive ledger/coupon ledger/internal/lots ledger/kv ledger/order ledger/region ledger/report ledger/store/coupons ledger/store/db ledger/store/internal/hints ledger/store/internal/history ledger/store/internal/spool ledger/store/internal/sums ledger/store/lists ledger/store/schema ledger/store/views
ledger/store/sagas: ledger ledger/casefile ledger/kv ledger/queue ledger/saga ledger/store/cases ledger/store/db ledger/store/queues ledger/store/schema
ledger/store/schema: ledger ledger/approval ledger/archive ledger/casefile ledger/coupon ledger/difference ledger/event ledger/fact ledger/internal/account ledger/internal/basket ledger/internal/lots ledger/internal/revision ledger/kv ledger/order ledger/payment ledger/purchase ledger/queue ledger/region ledger/report ledger/saga
ledger/store/storetest: ledger ledger/archive ledger/kv ledger/kv/embedded ledger/kv/testengine ledger/report ledger/store ledger/store/...
ledger/store/views: ledger ledger/approval ledger/archive ledger/casefile ledger/coupon ledger/difference ledger/fact ledger/internal/ownid ledger/internal/revision ledger/kv ledger/money ledger/order ledger/payment ledger/report ledger/saga ledger/store/calls ledger/store/cases ledger/store/db ledger/store/due ledger/store/internal/catalog ledger/store/internal/charges ledger/store/internal/hints ledger/store/internal/history ledger/store/schema
node: internal/singleconn ledger ledger/archive ledger/casefile ledger/coupon ledger/kv ledger/queue ledger/region ledger/store/... node node/console node/faults node/internal/assign node/internal/backup node/internal/certs node/internal/health node/internal/locate node/internal/memory node/internal/oidc node/internal/outbound node/internal/outbound/channels node/internal/outbound/participants node/internal/outbound/regions node/relay rpc/server rpc/server/access rpc/server/auth rpc/server/h2filter shard shard/executors shard/facts shard/orders shard/payments shard/record shard/sagas
node/blobstore: ledger ledger/archive ledger/kv ledger/store/schema ledger/store/views node/internal/backup
node/console: ledger ledger/coupon ledger/money ledger/store/privacy ledger/store/schema proto/gen rpc/discount rpc/files/importer rpc/files/table rpc/files/tabular rpc/launch rpc/search rpc/server rpc/server/auth rpc/server/convert
node/faults: ledger ledger/event ledger/store/schema node/relay node/relay/sink proto/gen rpc/client rpc/server/convert
node/internal/assign: ledger/kv ledger/store ledger/store/db ledger/store/schema
node/internal/backup: ledger/kv
node/internal/certs:
node/internal/health: ledger/kv ledger/store/schema
node/internal/locate: ledger ledger/casefile ledger/coupon ledger/fact ledger/kv ledger/region ledger/store ledger/store/db ledger/store/schema proto/gen rpc/server/convert
node/internal/memory: ledger/store/cluster
node/internal/oidc: ledger rpc/server/access
node/internal/outbound: rpc/receiver
node/internal/outbound/channels: ledger ledger/payment node/internal/outbound rpc/receiver
node/internal/outbound/participants: ledger/saga node/internal/outbound rpc/receiver shard/sagas
node/internal/outbound/regions: ledger ledger/region proto/gen rpc/client rpc/server/convert
node/relay: ledger ledger/event ledger/store/... node/internal/health node/internal/outbound node/relay/sink
node/relay/sink: ledger/event node/internal/outbound rpc/receiver
proto/gen: proto/gen
proto/openapi:
rpc/bulk: ledger proto/gen
rpc/client: ledger ledger/queue proto/gen rpc/bulk rpc/internal/redial
rpc/client/examples: ledger proto/gen rpc/client
rpc/client/shop: proto/gen rpc/client
rpc/discount: ledger ledger/coupon ledger/money proto/gen
rpc/files/importer: ledger ledger/coupon ledger/money proto/gen rpc/files/table
rpc/files/internal/spreadsheet:
rpc/files/internal/workbook:
rpc/files/table: ledger ledger/money rpc/files/internal/spreadsheet rpc/files/internal/workbook
rpc/files/tabular: rpc/files/internal/spreadsheet
rpc/inbox:
rpc/inbox/inboxtest:
rpc/internal/redial:
rpc/launch: ledger ledger/coupon proto/gen rpc/discount
rpc/participant: ledger/saga rpc/receiver
rpc/participant/participanttest: ledger/saga rpc/receiver
rpc/receiver: ledger/event ledger/payment rpc/inbox
rpc/search: ledger ledger/coupon proto/gen rpc/discount
rpc/server: ledger ledger/approval ledger/casefile ledger/coupon ledger/difference ledger/event ledger/fact ledger/kv ledger/order ledger/payment ledger/queue ledger/region ledger/report ledger/saga ledger/store/... proto/gen rpc/bulk rpc/client rpc/discount rpc/internal/redial rpc/receiver rpc/server/access rpc/server/auth rpc/server/codec rpc/server/convert rpc/server/h2filter rpc/server/internal/activity rpc/server/internal/apikeys rpc/server/internal/availability rpc/server/internal/exports rpc/server/internal/memory rpc/server/internal/pricing rpc/server/internal/procedures rpc/server/internal/shedding rpc/server/internal/structs shard shard/admission shard/payments
rpc/server/access: ledger
rpc/server/auth: ledger ledger/coupon ledger/report ledger/store ledger/store/approvals ledger/store/cluster ledger/store/schema rpc/client rpc/server/access rpc/server/internal/activity rpc/server/internal/apikeys rpc/server/internal/procedures
rpc/server/bare: ledger ledger/region ledger/store ledger/store/archiver proto/gen rpc/server shard
rpc/server/codec: ledger proto/gen rpc/client rpc/server/internal/fastjson rpc/server/internal/structs shard/admission
rpc/server/convert: ledger ledger/approval ledger/casefile ledger/coupon ledger/difference ledger/event ledger/fact ledger/order ledger/payment ledger/purchase ledger/queue ledger/region ledger/report ledger/saga ledger/store/... proto/gen rpc/discount
rpc/server/h2filter: internal/singleconn
rpc/server/internal/activity: ledger ledger/report ledger/store ledger/store/reports rpc/server/access
rpc/server/internal/apikeys: ledger ledger/kv ledger/store/db ledger/store/schema rpc/server/access
rpc/server/internal/exports: ledger ledger/coupon ledger/kv ledger/report ledger/store/... proto/gen rpc/discount rpc/files/tabular rpc/server/convert rpc/server/internal/activity rpc/server/internal/apikeys rpc/server/internal/availability
rpc/server/internal/fastjson: rpc/server/internal/structs
rpc/server/internal/availability: ledger ledger/coupon ledger/money ledger/store ledger/store/coupons ledger/store/db proto/gen rpc/discount
rpc/server/internal/memory: ledger ledger/coupon ledger/store ledger/store/views rpc/discount rpc/server/internal/pricing
rpc/server/internal/pricing: ledger ledger/coupon ledger/money proto/gen rpc/discount
rpc/server/internal/procedures: proto/gen rpc/server/access
rpc/server/internal/shedding: ledger
rpc/server/internal/structs:
shard: internal/stack ledger ledger/kv ledger/store/... shard/admission
shard/admission: ledger
shard/executors: ledger/store shard shard/facts shard/orders shard/record
shard/facts: ledger ledger/casefile ledger/fact ledger/store/... shard/admission
shard/orders: ledger
shard/payments: ledger ledger/approval ledger/payment ledger/store/...
shard/record: ledger ledger/coupon ledger/money ledger/store/... shard/admission
shard/sagas: ledger ledger/money ledger/saga ledger/store/... shard/admission
`

// everywhere lists small packages that have no internal imports.
var everywhere = []string{"internal/bounds", "internal/capped", "internal/invariant", "internal/paste", "internal/pause", "internal/redact"}

// mayImport is layering, parsed and keyed by directory.
var mayImport = func() map[string][]string {
	m := map[string][]string{}
	for line := range strings.Lines(strings.TrimSpace(layering)) {
		folder, allowed, _ := strings.Cut(line, ":")
		m[folder] = strings.Fields(allowed)
	}
	return m
}()

// folder returns the key in mayImport that covers pkg. Engines and kvtest have their own keys; other subdirectories
// use their parent's.
func folder(pkg string) string {
	for f := pkg; f != "."; f = filepath.Dir(f) {
		if _, ok := mayImport[f]; ok {
			return f
		}
	}
	return ""
}

func allows(folders []string, to string) bool {
	return slices.ContainsFunc(folders, func(f string) bool {
		all, below := strings.CutSuffix(f, "/...")
		return all == to || below && strings.HasPrefix(to, all+"/") && to != "ledger/store/storetest"
	})
}

func TestLayering(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	err := filepath.WalkDir(repoRoot, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if name := d.Name(); path != repoRoot && (strings.HasPrefix(name, ".") || name == "testdata" || name == "node_modules") {
			return fs.SkipDir
		}
		ctx := build.Default
		ctx.BuildTags = []string{"fdb"}
		pkg, err := ctx.ImportDir(path, 0)
		if err != nil {
			return nil //nolint:nilerr // a folder without Go files
		}
		rel, _ := filepath.Rel(repoRoot, path)
		from := folder(rel)
		if from == "" {
			t.Errorf("package %s is in no folder of the layering", rel)
			return nil
		}
		seen[from] = true
		for _, imp := range pkg.Imports {
			to, ours := strings.CutPrefix(imp, module)
			if !ours {
				continue
			}
			if !allows(everywhere, folder(to)) && !allows(mayImport[from], folder(to)) {
				t.Errorf("package %s must not import %s", rel, to)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for f := range mayImport {
		if !seen[f] {
			t.Errorf("the layering names %s, which has no package", f)
		}
	}
}
