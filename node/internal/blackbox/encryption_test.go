package blackbox

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// keyFile writes a key file. Each letter stands for a key.
func keyFile(t *testing.T, letters string) string {
	t.Helper()
	if letters == "" {
		return ""
	}
	text := "# keys\n"
	for _, letter := range []byte(letters) {
		text += base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{letter}, 32)) + "\r\n"
	}
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// withKeys opens the store as a node with a key file would.
func (w release) withKeys(node, letters string) (*storetest.Store, error) {
	st := w.store.OpenPeer(w.store.Engine, store.Options{Writer: node, KeyFile: keyFile(w.T, letters), Archive: w.store.Archive()})
	return st, st.ProposeKey(w.Context())
}

func (w release) encrypt(st *storetest.Store, want string) {
	w.Helper()
	for {
		status, more, err := st.EncryptNext(db.WithSmallerBatches(w.Context(), 6))
		w.must(nil, err)
		if !more && !strings.HasPrefix(status, want) {
			w.Fatalf("encryption is %s, want %s", status, want)
		}
		if !more {
			return
		}
	}
}

// secretsIn returns the secrets that the files below dir contain. It decompresses tables, and reads every version of
// every row in them.
func (w release) secretsIn(dir string, secrets []string) (found []string) {
	w.Helper()
	var content []byte
	w.must(nil, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := os.ReadFile(path)
		if content = append(content, raw...); err != nil || filepath.Ext(path) != ".sst" {
			return err
		}
		var options pebble.Options
		options.EnsureDefaults()
		table, err := sstable.NewMemReader(raw, options.MakeReaderOptions())
		w.must(nil, err)
		rows, err := table.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
		w.must(nil, err)
		for row := rows.First(); row != nil; row = rows.Next() {
			value, _, err := row.Value(nil)
			w.must(nil, err)
			content = append(append(content, row.K.UserKey...), value...)
		}
		return errors.Join(rows.Close(), table.Close())
	}))
	return slices.DeleteFunc(slices.Clone(secrets), func(s string) bool { return !bytes.Contains(content, []byte(s)) })
}

// plantSecrets adds a secret of each kind that the released store lacks, and returns them all.
func (w release) plantSecrets(tag string) []string {
	ctx := w.Context()
	code, password := strings.Repeat(tag, 12), "password-"+tag // compression hides the code from a plain search
	signing := "whsec_" + base64.StdEncoding.EncodeToString([]byte(code))
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "SHOP", Code: code, Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE})
	w.must(w.client.SetChannel(ctx, &cofferv1.Channel{Channel: tag, Url: storyURL, KeyId: "k", Secret: signing}))
	w.must(w.client.SetRegion(ctx, tag, "https://us:"+password+"@shop.invalid"))
	w.must(w.client.Enqueue(ctx, "codes", &cofferv1.NewJob{JobId: tag, Payload: []byte(code)}))
	guarded := approval.Policy{Tenant: tag, Rules: []approval.Rule{{Op: ledger.OpChannel}}}
	w.must(w.store.Approvals.SetPolicy(ctx, guarded, ledger.Caller{Person: "ops"}))
	proposed := &cofferv1.Channel{Channel: tag, Url: storyURL, KeyId: "k", Secret: signing}
	w.refused(lastError(w.client.ForTenant(tag).SetChannel(ctx, proposed)), ledger.ApprovalRequired)
	return []string{code, password, signing}
}

// The store of release 0.3.0 is encrypted and compacted. Neither its files nor a snapshot then hold a secret, and its
// work continues.
func TestEncryptedFilesHoldNoSecret(t *testing.T) {
	testengine.OnlyEmbedded(t, "it searches that engine's files")
	t.Parallel()
	ctx, options := t.Context(), embedded.Options{Dir: t.TempDir(), MemTableBytes: 4 << 20}
	old := openReleased(t, "0.3.0")
	old.raiseFormat()
	secrets := append(old.plantSecrets("old"), storyCard, storyShared, participanttest.Secret, "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz")
	secrets = append(secrets, string(old.store.Rows(kv.KeyRange(old.store.Keys.Meta(schema.MetaCodeSecret)))[0].Value))
	for _, row := range old.store.Rows(schema.Codes.Prefix(old.store.Keys, "t1").All()) {
		code, err := schema.Codes.Decode(old.store.Keys, row)
		old.must(nil, err)
		secrets = append(secrets, code.Text)
	}
	// onDisk runs a server on the files. The first one copies the rows there.
	onDisk := func(name, keys string, use func(release, *embedded.Store)) {
		t.Run(name, func(t *testing.T) {
			engine, err := embedded.Open(options)
			old.must(nil, err)
			t.Cleanup(func() { _ = engine.Close() })
			st := storetest.Open(t, engine, store.Options{Now: old.store.Now, KeyFile: keyFile(t, keys), Archive: old.store.Archive()})
			st.Clock = old.store.Clock
			w := release{newWorld(t, st)}
			w.client = w.client.ForTenant("t1")
			w.must(nil, st.ProposeKey(ctx))
			use(w, engine)
		})
	}
	expectSecrets := func(when, dir string, want []string) {
		t.Helper()
		if found := old.secretsIn(dir, secrets); !slices.Equal(found, want) {
			t.Errorf("%s: found %q, want %q", when, found, want)
		}
	}
	onDisk("plain", "", func(w release, _ *embedded.Store) {
		w.store.Tamper(func(tx kv.Tx) {
			for _, row := range old.store.Rows(schema.Key(storyPrefix).All()) {
				tx.Set(row.Key, row.Value)
			}
		})
	})
	old.must(nil, embedded.Compact(ctx, options))
	expectSecrets("compacted without a key", options.Dir, secrets)
	plain := slices.Clone(secrets)
	onDisk("encrypting", "a", func(w release, _ *embedded.Store) {
		secrets = append(secrets, w.plantSecrets("new")...)
		w.audit() // with plain and encrypted rows
		w.encrypt(w.store, "complete")
	})
	expectSecrets("encrypted, but not compacted", options.Dir, plain)
	old.must(nil, embedded.Compact(ctx, options))
	expectSecrets("encrypted and compacted", options.Dir, nil)
	snapshots := t.TempDir()
	onDisk("encrypted", "a", func(w release, engine *embedded.Store) {
		w.finishOrders()
		w.finishReservations(minorOf("0.3.0"))
		w.finishWork()
		w.finishEvents()
		w.finishCampaigns()
		w.finishCodes()
		w.audit()
		_, _, err := engine.Snapshot(ctx, snapshots, nil)
		w.must(nil, err)
	})
	secrets = append(secrets, "cart-paying") // an order ID shows that the search reads the rows
	expectSecrets("after more work", options.Dir, []string{"cart-paying"})
	expectSecrets("in a snapshot", snapshots, []string{"cart-paying"})
}

// The key changes only once every node allows it, and a node needs each key that a row may have.
func TestKeyRotation(t *testing.T) {
	t.Parallel()
	w, ctx := release{newWorld(t, storetest.New(t))}, t.Context()
	id := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("B", 1, 100, nil), Code: "FIRST"})
	starts := func(node, keys string) *storetest.Store {
		t.Helper()
		st, err := w.withKeys(node, keys)
		w.must(nil, err)
		if code, err := st.Coupons.Get(ctx, "default", id); err != nil || code.Text != "FIRST" {
			t.Fatalf("with the keys %q, the code is %v, %v", keys, code, err)
		}
		return st
	}
	refuses := func(keys, want string) {
		t.Helper()
		if _, err := w.withKeys("n3", keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with the keys %q: %v, want %s", keys, err, want)
		}
	}
	for _, node := range []string{"n1", "n2"} {
		w.store.Set(w.store.Keys.Member(schema.MemberRows, node), schema.EncodeMember(&schema.Member{Run: 1}))
	}
	first := starts("n1", "a")
	w.encrypt(first, "waiting for node n2")
	starts("n2", "")
	starts("n2", "a")
	w.encrypt(first, "complete")
	refuses("", "no key file is set")
	refuses("b", "not in the key file")

	second := starts("n1", "ba")
	w.encrypt(second, "waiting for node n2")
	starts("n2", "ba")
	refuses("a", "not in the key file")
	refuses("b", "not in the key file")
	w.encrypt(second, "complete")
	last := starts("n1", "b")
	last.Audit()
	if _, _, err := first.Coupons.Create(ctx, coupon.Request{Budget: ledger.ParseBudget("default", "B"), Text: "LATE"}); err == nil {
		t.Error("a process with only the retired key has written a code")
	}

	sealed := w.store.Rows(kv.KeyRange(w.store.Keys.Code("default", id)))[0]
	w.store.Set(w.store.Keys.Code("other", id), sealed.Value)
	storetest.WantCode(t, ledger.Corrupt, lastError(last.Coupons.Get(ctx, "other", id)))
}

func TestNodeNeedsItsKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startWith := func(path string) error {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		cfg := node.DefaultConfig()
		cfg.Listen, cfg.Privacy.KeyFile = "127.0.0.1:0", path
		n, err := node.New(cfg, node.Deps{
			OpenStore: func(context.Context) (kv.Store, error) { return embedded.Open(embedded.Options{Dir: dir}) },
			StoreKind: "embedded", Log: zerolog.Nop(), OnReady: func(string) { stop() },
		})
		if err != nil {
			return err
		}
		return n.Run(ctx)
	}
	if err := startWith(keyFile(t, "a")); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"":                   `privacy.key_file is "": the store is encrypted with key `,
		keyFile(t, "b"):      "which is not in the key file",
		"encryption_test.go": "line 1 of key file encryption_test.go is not a key",
		os.DevNull:           "has no key",
		"missing":            "read the key file",
	} {
		if err := startWith(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with the key file %q: %v, want %s", path, err, want)
		}
	}
}

func TestEncryptionAddsNoRoundTrip(t *testing.T) {
	t.Parallel()
	trips := func(keys string) (counts []int) {
		inner, prefix := testengine.Open(t)
		engine, ctx := testengine.Distant(t, inner, 0), t.Context()
		st := storetest.Open(t, engine, store.Options{Prefix: prefix, KeyFile: keyFile(t, keys)})
		w := release{newWorld(t, st)}
		w.must(nil, st.ProposeKey(ctx))
		w.budget("SPRING", 1, 100000, nil)
		campaign(w).generate("stock", "", 3, &cofferv1.CodeTerms{})
		for _, call := range []func(){
			func() { w.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20"}) },
			func() { w.must(campaign(w).claim("c", "k")) },
			func() { w.must(w.client.HoldOrder(ctx, cartWithCodes(1, codeBenefit("coupon", "SAVE20", 5)))) },
			func() { w.must(w.commitDue("o", "p")) },
			func() { w.must(w.client.Enqueue(ctx, "mail", &cofferv1.NewJob{JobId: "j"})) },
			func() { w.must(w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w"})) },
		} {
			c := engine.Measure(call)
			counts = append(counts, c.Rounds+c.Commits)
		}
		return counts
	}
	plain, encrypted := trips(""), trips("a")
	t.Logf("rounds of reads and commits: %v", plain)
	if !slices.Equal(plain, encrypted) || slices.Contains(plain, 0) {
		t.Errorf("the calls take %v round trips, and %v with a key", plain, encrypted)
	}
}

func TestSnapshotAfterAnErasureHasNoMarker(t *testing.T) {
	testengine.OnlyEmbedded(t, "it searches that engine's files")
	t.Parallel()
	keys := schema.Keys{Prefix: []byte(schema.DefaultPrefix)}
	engine, err := embedded.Open(embedded.Options{Dir: t.TempDir(), MemTableBytes: 4 << 20, ErasureTraces: keys.ErasureTraces()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = engine.Close() })

	base := storetest.New(t)
	w := shopOfAna{release: release{newWorld(t, base.OpenPeer(engine, store.Options{}))}}
	expectInSnapshot := func(want ...string) {
		t.Helper()
		dir, _, err := engine.Snapshot(t.Context(), t.TempDir(), nil)
		w.must(nil, err)
		if found := w.secretsIn(dir, []string{marker, "order-1"}); !slices.Equal(found, want) {
			t.Errorf("the snapshot has %q, want %q", found, want)
		}
	}

	w.budget("SPRING", 1, 1000, nil)
	w.spend(anasReserve("order-1", 1))
	w.followIndex()
	expectInSnapshot(marker, "order-1")

	w.eraseAna(false)
	w.runErasure()
	expectInSnapshot("order-1")
}
