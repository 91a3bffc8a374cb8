package health

import (
	"context"
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	cannotRead = "node reader cannot read what node writer has written"
	noAnswer   = "node reader does not answer"
)

// archivePair is a node that writes files, and its peer.
type archivePair struct {
	*testing.T
	writer, reader *Monitor
	readers        *ArchiveReaders

	run                       uint64 // of the reader
	left, silent, rosterStale bool
	unmounted, deaf           atomic.Bool
	opened                    atomic.Int64
}

func onArchivePair(t *testing.T, test func(*archivePair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &archivePair{T: t, run: 1}
		p.writer = New(Config{Node: "writer", Heartbeat: time.Second}, zerolog.Nop())
		p.reader = New(Config{Node: "reader", Heartbeat: time.Second}, zerolog.Nop())
		p.readers = p.writer.ArchiveReaders(p.registered, time.Minute)

		go p.reader.AnswerAboutArchive(t.Context(), func(context.Context, string) error {
			p.opened.Add(1)
			if p.unmounted.Load() {
				return fs.ErrNotExist
			}
			return nil
		})
		go func() {
			// Without an offset, a heartbeat could run at the same fake time as a story's questions, and in their midst.
			pause.For(t.Context(), 100*time.Millisecond)

			for pause.For(t.Context(), time.Second) {
				if !p.deaf.Load() {
					p.reader.Compare([]schema.Member{{Node: "writer", Run: 1, Health: p.writer.Report(1)}}, 0)
				}
			}
		}()
		test(p)
	})
}

func (p *archivePair) registered() ([]schema.Member, bool) {
	if p.left || p.rosterStale {
		return nil, !p.rosterStale
	}

	report := p.reader.Report(p.run)
	if p.silent {
		report = `{"run":1,"latency_ns":0}`
	}
	return []schema.Member{{Node: "reader", Run: p.run, Health: report}}, true
}

// confirm asks about a file. want is a part of the error, or empty for none.
func (p *archivePair) confirm(isNew bool, want string) {
	p.Helper()
	p.expect(p.readers.Confirm(p.Context(), &schema.ArchiveFile{}, isNew), want)
}

func (p *archivePair) expect(err error, want string) {
	p.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		p.Fatalf("got %v, want %q", err, want)
	}
}

func TestArchiveReaders(t *testing.T) {
	for name, story := range map[string]func(*archivePair){
		"only the first file waits": func(p *archivePair) {
			for range 100 {
				p.confirm(true, "")
			}
			time.Sleep(time.Minute)
			if got := p.opened.Load(); got != 2 {
				p.Errorf("the reader has opened %d files, want the first and the last", got)
			}
		},
		"a copied file proves nothing about the next": func(p *archivePair) {
			p.confirm(false, "")
			p.unmounted.Store(true)
			p.confirm(true, cannotRead)
		},
		"a lost volume ends the trust": func(p *archivePair) {
			p.confirm(true, "")
			p.unmounted.Store(true)
			p.confirm(true, "")
			time.Sleep(3 * time.Second)
			p.confirm(true, cannotRead)

			p.unmounted.Store(false)
			p.confirm(false, "")
			p.expect(p.writer.ArchiveErr(), "")
		},
		"a proof outlasts the reader's death, but not its restart": func(p *archivePair) {
			p.confirm(true, "")
			p.deaf.Store(true)
			p.confirm(true, "")
			p.run++
			p.confirm(true, noAnswer)
		},
		"a node that leaves without reading is awaited": func(p *archivePair) {
			p.unmounted.Store(true)
			p.confirm(true, cannotRead)
			p.left = true
			p.confirm(false, noAnswer)
			time.Sleep(awaitReturn)
			p.confirm(false, "")
		},
		"a node that never answers is awaited": func(p *archivePair) {
			p.silent = true
			p.confirm(true, noAnswer)
		},
		"a node without a roster is not alone": func(p *archivePair) {
			p.rosterStale = true
			p.confirm(true, "cannot tell which nodes")
		},
		"peers give the reason until the writer stops trying": func(p *archivePair) {
			p.unmounted.Store(true)
			p.confirm(true, cannotRead)
			time.Sleep(time.Minute)
			p.expect(p.reader.ArchiveErr(), cannotRead)
			time.Sleep(2 * time.Minute)
			p.expect(p.reader.ArchiveErr(), "")
		},
	} {
		t.Run(name, func(t *testing.T) { onArchivePair(t, story) })
	}
}
