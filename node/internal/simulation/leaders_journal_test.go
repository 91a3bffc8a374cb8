package simulation

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The journal lies outside the ledger's keys. Each transaction that claims a term, or writes in one, adds a row under
// its commit stamp. So the journal has the store's own order, also for commits that land late or unacknowledged.
const (
	journalBegin = "\xfej"
	journalEnd   = "\xfek"
	stampBytes   = 12
)

// What a transaction did.
const (
	didClaim = "claim"
	didBeat  = "heartbeat"
	didWrite = "write"
)

// journaled is one node's access to the store, which keeps the journal.
type journaled struct {
	kv.Store
	keys *schema.Keys
	node string
	// term, if not 0, is the term of all transactions. Those of an executor do not have it in their context.
	term uint64
	// resumed is set while the node is paused.
	resumed atomic.Pointer[chan struct{}]
}

func (j *journaled) awaitResumption() {
	if resumed := j.resumed.Load(); resumed != nil {
		<-*resumed
	}
}

func (j *journaled) Begin(ctx context.Context) (kv.Tx, error) {
	j.awaitResumption()
	tx, err := j.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return &journaledTx{Tx: tx, store: j, term: cmp.Or(j.term, db.TermOf(ctx))}, nil
}

type journaledTx struct {
	kv.Tx
	store *journaled
	term  uint64
	did   string
}

func (t *journaledTx) Set(key, value []byte) {
	t.did = didWrite
	if bytes.Equal(key, t.store.keys.Leader()) {
		leader, _ := schema.DecodeLeader(value)
		t.did, t.term = didClaim, leader.Term
	}
	t.Tx.Set(key, value)
}

func (t *journaledTx) Add(key, operand []byte) {
	t.did = didWrite
	if bytes.Equal(key, t.store.keys.LeaderBeat()) {
		t.did = didBeat
	}
	t.Tx.Add(key, operand)
}

func (t *journaledTx) Clear(key []byte) {
	t.did = didWrite
	t.Tx.Clear(key)
}

func (t *journaledTx) ClearRange(r kv.Range) {
	t.did = didWrite
	t.Tx.ClearRange(r)
}

func (t *journaledTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if t.did != "" && t.term != 0 {
		key := append([]byte(journalBegin), make([]byte, stampBytes)...)
		t.Tx.SetStampedKey(key, len(journalBegin), fmt.Appendln(nil, t.did, t.term, t.store.node))
	}

	t.store.awaitResumption()
	return t.Tx.Commit(ctx)
}

func (f *fleet) readJournal() (journal []string) {
	all := kv.Range{Begin: []byte(journalBegin), End: []byte(journalEnd)}
	f.try(func() error {
		return kv.Read(f.ctx, f.home.engine, kv.Options{}, func(r kv.Reader) error {
			rows, _, err := r.Range(all, kv.RangeOptions{}).Wait()
			journal = nil
			for _, row := range rows {
				journal = append(journal, string(row.Value))
			}
			return err
		})
	})
	return journal
}

// judgeJournal checks that terms only rise, and that nothing was written in a term after the next was claimed.
func (f *fleet) judgeJournal() {
	var leader schema.Leader
	for _, row := range f.readJournal() {
		var did string
		var by schema.Leader
		fmt.Sscan(row, &did, &by.Term, &by.Node)
		f.counts["journal: "+did]++

		switch {
		case did == didClaim && by.Term > leader.Term:
			leader = by
		case did == didWrite && by.Term == leader.Term: // followers write in the leader's term
		case by != leader:
			f.abort("a %s of %s in term %d landed while %s led in term %d", did, by.Node, by.Term, leader.Node, leader.Term)
		}
	}
	if stored := f.leader(); stored.Term != leader.Term {
		f.abort("the journal ends in term %d, and the store is in term %d", leader.Term, stored.Term)
	}
}
