package auth

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

func webKey() *schema.APIKey {
	return &schema.APIKey{Tenant: "t1", Name: "web", Roles: []string{"checkout"}}
}

func findKey(t *testing.T, r *apikeys.Ring, token string) *access.Entry {
	t.Helper()
	id, sum := access.Hash(token)
	_, e, err := r.Find(t.Context(), id, sum)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// severableEngine is an engine that can be cut off.
type severableEngine struct {
	kv.Store
	cut     bool
	refused int
}

func (l *severableEngine) Begin(ctx context.Context) (kv.Tx, error) {
	if l.cut {
		l.refused++
		return nil, errors.New("cut off")
	}
	return l.Store.Begin(ctx)
}

func TestKnownKeyReadsNothing(t *testing.T) {
	s := storetest.New(t)
	engine := &severableEngine{Store: s.Engine}
	r := apikeys.New(s.OpenPeer(engine, store.Options{}).DB())
	token, err := apikeys.New(s.DB()).Create(t.Context(), webKey(), "ana")
	if err != nil || findKey(t, r, token) == nil {
		t.Fatal("the other node does not find the key", err)
	}
	engine.cut = true
	if findKey(t, r, token) == nil || engine.refused != 0 {
		t.Errorf("the check began %d transactions", engine.refused)
	}
	if r.Refresh(t.Context()) == nil || findKey(t, r, token) == nil {
		t.Error("a refresh must fail in an outage, and keep the keys")
	}
}

func TestTokensSurviveUnknownCommits(t *testing.T) {
	s := storetest.New(t)
	r := apikeys.New(s.DB())
	s.NextCommits(embedded.FaultUnknownLanded)
	first, createErr := r.Create(t.Context(), webKey(), "ana")
	s.NextCommits(embedded.FaultUnknownLanded)
	k, second, err := r.Rotate(t.Context(), apikeys.Rotation{Tenant: "t1", Name: "web", Person: "ben", ID: "k", Overlap: time.Hour})
	if createErr != nil || err != nil || len(k.Secrets) != 2 {
		t.Fatal(createErr, err, k)
	}
	old, fresh := findKey(t, r, first), findKey(t, r, second)
	later := time.Now().Add(time.Hour)
	if old.Person != "ana/web" || !old.Expired(later) || fresh.Person != "ben/web" || fresh.Expired(later) {
		t.Errorf("old %+v, new %+v", old, fresh)
	}
}

const oneDay = 24 * time.Hour

// keySite is a node's access control in fake time, with the key "web", which expires after 90 days.
type keySite struct {
	*testing.T
	store *storetest.Store
	file  *access.Set
	token string
	began time.Time

	gate     *Gate
	registry *prometheus.Registry
	log      bytes.Buffer
}

func onKeySite(t *testing.T, test func(*keySite)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// This engine has no timers, which would fire throughout the months that a test skips.
		s := &keySite{T: t, store: storetest.Open(t, &memkv.Store{}, store.Options{}), file: &access.Set{}, began: time.Now().UTC()}
		s.restart()

		k := webKey()
		k.Expires = s.began.Add(90 * oneDay)
		token, err := s.gate.keys.Create(t.Context(), k, "ana")
		s.check(err)

		s.token = token
		test(s)
	})
}

func (s *keySite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *keySite) restart() {
	if s.gate != nil {
		s.check(s.gate.keys.SaveUses(s.Context()))
	}

	s.registry = prometheus.NewPedanticRegistry()
	tokens := func() *access.Set { return s.file }
	s.gate = NewGate(Deps{Tokens: tokens, Store: s.store.Store, Registerer: s.registry, Log: zerolog.New(&s.log)})
	s.check(s.gate.keys.Refresh(s.Context()))
}

func (s *keySite) onDay(day int) { time.Sleep(time.Until(s.began.Add(time.Duration(day) * oneDay))) }

// call uses a token, and requires a rejection with the given words. Without words, it requires success.
func (s *keySite) call(token, want string) {
	s.Helper()
	c, r := s.gate.authenticate(s.Context(), []string{bearer + token})
	if r == nil && c.Key != nil {
		r = c.Key.Use(time.Now(), 1)
	}

	if (r == nil) != (want == "") || r != nil && !strings.Contains(r.Message, want) {
		s.Errorf("the call ends with %v, want %q", r, want)
	}
}

func (s *keySite) rotate(overlap, ttl time.Duration) (token string, err error) {
	_, token, err = s.gate.keys.Rotate(s.Context(), apikeys.Rotation{Tenant: "t1", Name: "web", Person: "ana", Overlap: overlap, TTL: ttl})
	return token, err
}

// wantMetrics compares all samples, each written as "KIND KEY/SOURCE DAY".
func (s *keySite) wantMetrics(want string) {
	s.Helper()
	families, err := s.registry.Gather()
	s.check(err)

	var samples []string
	for _, f := range families {
		for _, m := range f.GetMetric() {
			kind := strings.Split(f.GetName(), "_")[2]
			day := time.Unix(int64(m.GetGauge().GetValue()), 0).Sub(s.began) / oneDay
			samples = append(samples, fmt.Sprintf("%s %s/%s %d", kind, m.GetLabel()[0].GetValue(), m.GetLabel()[1].GetValue(), day))
		}
	}
	if got := strings.Join(samples, ", "); got != want {
		s.Errorf("the metrics are %q, want %q", got, want)
	}
}

func (s *keySite) wantLogged(want int) {
	s.Helper()
	if got := strings.Count(s.log.String(), "refusing calls with an expired token"); got != want {
		s.Errorf("%d log entries, want %d:\n%s", got, want, &s.log)
	}
}

func TestKeyExpiresInUse(t *testing.T) {
	onKeySite(t, func(s *keySite) {
		s.wantMetrics("")

		s.onDay(80)
		s.call(s.token, "")
		s.wantMetrics("expiry web/api 90")

		s.onDay(90)
		s.restart()
		s.call(s.token[:len(s.token)-5]+"AAAAA", "known token")
		s.wantMetrics("expiry web/api 90")
		s.wantLogged(0)

		s.call(s.token, "expired at")
		s.call(s.token, "expired at")
		s.wantMetrics("expiry web/api 90, refused web/api 90")
		s.wantLogged(1)

		_, err := s.rotate(oneDay, 0)
		storetest.WantCode(s.T, ledger.APIKeyNotFound, err)
		renewed, err := s.rotate(oneDay, 30*oneDay)
		s.check(err)
		s.call(renewed, "")

		// The renewal does not revive the old token, and a service that still sends it keeps the alert firing.
		s.call(s.token, "expired at")
		s.onDay(92)
		s.call(s.token, "expired at")
		s.wantMetrics("expiry web/api 120, refused web/api 92")
		s.wantLogged(2)

		_, err = s.gate.keys.Revoke(s.Context(), "t1", "web")
		s.check(err)
		s.call(s.token, "known token")
		s.wantMetrics("")

		_, err = s.rotate(0, oneDay)
		storetest.WantCode(s.T, ledger.APIKeyNotFound, err)
	})
}

func TestExpiringKeyIsAWarning(t *testing.T) {
	onKeySite(t, func(s *keySite) {
		for _, step := range []struct {
			day              int
			refusal, warning string
		}{
			{75, "", ""},
			{77, "", `the key or token "web" of tenant "t1" expires at 2000-03-31T00:00:00Z; give its service a new one`},
			{90, "expired at", `calls are refused because the key or token "web" of tenant "t1" has expired; give its service a new one`},
		} {
			s.onDay(step.day)
			s.call(s.token, step.refusal)
			if got := strings.Join(s.gate.ExpiryWarnings(), "\n"); got != step.warning {
				s.Errorf("on day %d, the warnings are %q, want %q", step.day, got, step.warning)
			}
		}

		s.onDay(91)
		if got := s.gate.ExpiryWarnings(); got != nil {
			s.Errorf("a day after the last call, the warnings are %q", got)
		}
	})
}

func TestIdleKeyExpiresWithoutAnAlert(t *testing.T) {
	onKeySite(t, func(s *keySite) {
		s.call(s.token, "")
		s.onDay(34)
		s.wantMetrics("expiry web/api 90")

		s.onDay(90)
		s.call(s.token, "expired at")
		s.wantMetrics("")
		s.wantLogged(1)
	})
}

func TestRotationSetsTheExpiry(t *testing.T) {
	onKeySite(t, func(s *keySite) {
		s.onDay(85)
		s.call(s.token, "")
		_, err := s.rotate(30*oneDay, 0)
		s.check(err)
		s.wantMetrics("expiry web/api 90")

		longer, err := s.rotate(30*oneDay, 90*oneDay)
		s.check(err)
		s.onDay(90)
		s.call(longer, "")
		s.call(s.token, "expired at")
		s.wantMetrics("expiry web/api 175, refused web/api 90")

		shorter, err := s.rotate(30*oneDay, oneDay)
		s.check(err)
		s.onDay(91)
		s.call(longer, "expired at")
		s.call(shorter, "expired at")
	})
}

func TestServiceTokenOfTheFileExpires(t *testing.T) {
	onKeySite(t, func(s *keySite) {
		var file []byte
		add := func(id, person string) string {
			token, sum, err := access.New(id)
			s.check(err)
			file, err = access.Append(file, access.Entry{ID: id, Person: person, Tenant: "t1", Roles: access.Operator, Sum: sum, NotAfter: s.began.Add(oneDay)})
			s.check(err)
			s.file, err = access.Parse(file)
			s.check(err)
			return token
		}
		service, person := add("web", ""), add("ana", "ana@shop.example")

		s.onDay(2)
		s.call(s.token, "")
		s.call(service, "expired at")
		s.call(person, "expired at")
		s.wantMetrics("expiry web/api 90, expiry web/file 1, refused web/file 2")
		s.wantLogged(2)
	})
}
