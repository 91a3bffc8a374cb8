package console_test

import (
	"regexp"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestDoubleClickKeepsTheNewToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator)
	at := serve(t, w.node(t))
	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	token := regexp.MustCompile(`coffer_key-[\w-]+`)

	for _, path := range []string{"create-key", "rotate-key"} {
		form := b.open(path + "?id=bot")
		var shown [2]string
		var clicks sync.WaitGroup
		for i := range shown {
			clicks.Go(func() { shown[i] = token.FindString(b.fill(form, "roles", "operator", "hours", "0").body) })
		}
		clicks.Wait()

		if shown[0] == "" || shown[0] != shown[1] {
			t.Fatalf("%s shows the tokens %q, want the same one twice", path, shown)
		}
		w.tokens["bot"] = shown[1]
		w.must(w.client(at, "bot").ListKeys(t.Context()))

		other := newBrowser(t, at)
		other.login(w.tokens["operator"], "")
		other.fill(form, "roles", "operator", "hours", "0").omits(t, shown[0])
		b.fill(form, "id", "nobody", "roles", "none", "hours", "0").omits(t, shown[0])
	}
}
