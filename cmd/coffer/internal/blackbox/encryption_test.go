package blackbox

import (
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Only the commands that read secret rows need the key, and compacting waits for the encryption.
func TestCommandsOnAnEncryptedStore(t *testing.T) {
	t.Parallel()
	dir, keys := filepath.Join(t.TempDir(), "store"), filepath.Join(t.TempDir(), "keys")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.WriteFile(keys, []byte(base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600))
	encrypt := func(more bool) {
		engine, err := embedded.Open(embedded.Options{Dir: dir})
		check(err)
		st := storetest.Open(t, engine, store.Options{KeyFile: keys})
		check(st.ProposeKey(t.Context()))
		st.Must(storetest.Create("B", 1, ledger.Policy{}))
		_, _, err = st.Coupons.Create(t.Context(), coupon.Request{Budget: storetest.Budget("B"), Text: "SAVE20"})
		for more && err == nil {
			_, more, err = st.EncryptNext(t.Context())
		}
		check(errors.Join(err, engine.Close()))
	}
	expect := func(wantCode int, want string, args ...string) {
		t.Helper()
		code, out, errs := coffer(t, append(args, "--store", dir)...)
		if code != wantCode || !strings.Contains(out+errs, want) {
			t.Errorf("%v exits with %d: %s%s; want %s", args, code, out, errs, want)
		}
	}
	encrypt(false)
	expect(0, "in progress, and needs the keys", "store", "check")
	expect(1, "still being encrypted", "store", "compact")
	encrypt(true)
	expect(0, "encryption is complete with key", "store", "compact")
	expect(1, "give the server's key file with --key-file", "audit")
	expect(1, "no key file is set", "store", "recount")
	expect(0, "audit: ok", "audit", "--key-file", keys)
}
