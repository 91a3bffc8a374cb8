package explorer

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
)

const saveAdvice = "\nTo repeat it, save this script in ledger/internal/lots/testdata:\n\n"

// transcript is the commands that a path sends, as a script.
type transcript struct {
	strings.Builder
	// state is the model's, and now the store's time, after the last command.
	state *model.State
	now   time.Time
}

func (s *transcript) linef(format string, args ...any) { fmt.Fprintf(s, format+"\n", args...) }

func (s *transcript) waitUntil(now time.Time) {
	if now.After(s.now) {
		s.linef("wait %s", now.Sub(s.now))
		s.now = now
	}
}

// script returns a script that follows a path, and expects what the model then has.
func (p *product) script(origin *model.State, path events) string {
	s := p.transcribe(origin, path)
	s.linef("\nholdings %s %s\n----", wallets[0].Key, wallets[1].Key)
	for w, id := range wallets {
		s.linef("%s has %s", id.Key, holdings{s.state.Credits(w), s.state.Owed(w)})
	}

	s.linef("\ngiven\nscan %s\nscan %s\n----\n\nfunds\n----", wallets[0].Key, wallets[1].Key)
	s.linef("bought: %d funded, %[1]d reported, %d expired", s.state.Funded(false), s.state.Expired(false))
	s.linef("free: %d funded, %[1]d reported, %d expired", s.state.Funded(true), s.state.Expired(true))
	s.linef("debt: %d owed, %[1]d reported", s.state.Owed(0)+s.state.Owed(1))
	return s.String()
}

// transcribe replays a path on a new store, and writes down what it sends. It leaves out refused events that change
// nothing, but the last.
func (p *product) transcribe(origin *model.State, path events) *transcript {
	s := &transcript{state: origin, now: firstDay}
	s.linef("story found by the wallet explorer format=newest")
	extendsCard := slices.ContainsFunc(path, func(e model.Event) bool { return e.Kind == model.ExtendCard })
	for w, id := range wallets {
		s.linef("%s", createLine(id, origin.Wallets[w].Policy))
		if extendsCard { // the API extends only a wallet that has a code
			s.linef("code create %s --key %[1]s", id.Key)
		}
	}

	x := newSearch(p.t, origin)
	x.usesBoth = p.usesBoth
	x.observe = func(c ledger.Command) {
		s.waitUntil(x.Clock.Now())
		s.linef("%s", commandLine(c))
	}

	// The replay ignores errors, since it is the script that is to fail on them.
	for i, e := range path {
		next, accepted := s.state.Apply(e)
		switch {
		case accepted:
			_ = x.send(s.state, e)
			s.state = next
		case next != s.state && i < len(path)-1: // the rejection leaves a record
			s.linef("----\n\nreplay")
			_ = x.send(s.state, e)
			s.state = next
		case i == len(path)-1:
			s.linef("----\n\n# The model rejects this command, but does not know with which code.\nreplay")
			code := ledger.Code("CODE")
			if r, rejected := errors.AsType[*ledger.Rejection](x.send(s.state, e)); rejected {
				code = r.Code
			}
			s.linef("outcome\n----\nrejected: %s", string(code))
			return s
		}
	}

	s.waitUntil(x.Clock.Now())
	s.linef("----")
	return s
}

// String formats the credits as a script's word holdings does.
func (h holdings) String() string {
	var parts []string
	for terms, amount := range h.credits {
		text := fmt.Sprint(amount)
		if terms.Free {
			text += " free"
		}
		if terms.Priority > 0 {
			text += fmt.Sprint(" priority ", terms.Priority)
		}
		if terms.Restricted {
			text += " for " + specialKind
		}
		if terms.Ends != model.Never {
			text += " until " + timeOf(terms.Ends).Format("Jan 2")
		}
		parts = append(parts, text)
	}

	slices.Sort(parts)
	return strings.Join(append(parts, fmt.Sprint("debt ", h.debt)), ", ")
}

// The scripts' runner runs the file in testdata, which proves that a printed script runs.
func TestFailuresArePrintedAsScripts(t *testing.T) {
	t.Parallel()
	origin, p := model.New(graced, strict), &product{t: t, usesBoth: true}
	printed := p.script(origin, pathWithEveryKind(origin))

	const file = "testdata/every-event.txt"
	if want, _ := os.ReadFile(file); printed != string(want) {
		update := filepath.Join(t.ArtifactDir(), filepath.Base(file))
		t.Errorf("%s is outdated; with -artifacts, its new text stays in %s", file, update)
		if err := os.WriteFile(update, []byte(printed), 0o600); err != nil {
			t.Error(err)
		}
	}
}

// pathWithEveryKind walks until the model has accepted each kind of event, a merge last.
func pathWithEveryKind(origin *model.State) events {
	w := &walk{random: rand.New(rand.NewPCG(1, 1)), state: origin}
	choices := slices.DeleteFunc(slices.Clone(everything), func(e model.Event) bool { return e == merge })

	for missing := slices.Clone(everything); len(missing) > 0; {
		if len(missing) == 1 {
			choices = everything
		}

		e := w.draw(choices)
		sameKind := func(other model.Event) bool { return other.Kind == e.Kind }

		// A kind is seldom repeated, so that the path stays short.
		if !slices.ContainsFunc(missing, sameKind) && w.random.IntN(50) > 0 {
			continue
		}

		if next, accepted := w.state.Apply(e); accepted {
			w.state, w.path = next, append(w.path, e)
			missing = slices.DeleteFunc(missing, sameKind)
		}
	}
	return w.path
}
