package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// callerFund returns a funding of 10 as the API would submit it.
func callerFund(t *testing.T, key string) ledger.Command {
	t.Helper()
	c := onBudget(ledger.OpFund, "spring", key, 10)
	if r := c.AcceptCallerKey(); r != nil {
		t.Fatalf("key %s: %v", key, r)
	}
	return c
}

// ownCommands returns one internal command for each key prefix that callers may also use.
func ownCommands() []ledger.Command {
	id := budgetID("spring")
	note := ledger.Noted{Budget: id, What: "case.opened", About: "c", At: storetest.Start}
	return []ledger.Command{
		note.Command(), ledger.ThresholdCommand(id, "spent:80", 10), note.Freeze(),
		onBudget(ledger.OpFreeze, "spring", ledger.KeyGate+ledger.Recovery(id, "eu", "us", 0).Key(), 0),
		ledger.Checkpoint(id, 1, "file", [32]byte{1}),
		onBudget(ledger.OpDefund, "spring", ledger.Transfer{From: "eu", To: "us", ID: strings.Repeat("é", 56)}.Key(), 1),
	}
}

func TestCallerKeysWithSharedPrefixes(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(create("spring", 1, ledger.Policy{}))
	keys := []string{"note:1", "gate:north", "archive:2026:q1", "transfer:8812", "threshold:spent:80"}
	for _, key := range keys {
		if c := callerFund(t, key); c.ID != key {
			t.Errorf("key %s is stored as %s", key, c.ID)
		}
	}
	for _, own := range ownCommands() {
		if c := callerFund(t, own.ID); c.ID == own.ID || !c.Approvable() {
			t.Errorf("a caller's key %s counts as the ledger's own", own.ID)
		}
		keys = append(keys, own.ID)
	}
	for _, key := range keys {
		if first, again := s.Must(callerFund(t, key)), s.Must(callerFund(t, key)); first.Replayed || !again.Replayed {
			t.Errorf("key %s: replayed %t, then %t", key, first.Replayed, again.Replayed)
		}
	}
	if got := s.Totals(budgetID("spring")).Funded; got != 110 {
		t.Errorf("funded %d, want 110", got)
	}
	s.Audit()
}

// Caller keys and internal keys never collide, in either order.
func TestOwnKeysAreSeparateFromCallers(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	own := ownCommands()[:3]
	s.Must(create("spring", 1, ledger.Policy{}), own[0])
	for _, c := range own {
		if s.Must(callerFund(t, c.ID)).Replayed {
			t.Errorf("a caller's key %s replays the ledger's command", c.ID)
		}
	}
	for i, c := range own {
		if replayed := s.Must(c).Replayed; replayed != (i == 0) {
			t.Errorf("%s: replayed %t", c.ID, replayed)
		}
	}
	s.Audit()
}

// Release 0.1.0 stored keys unescaped, with receipts that have no policy.
func TestKeyStoredByFormat1IsReplayed(t *testing.T) {
	t.Parallel()
	const key = "transfer:checking>savings:7"
	s := storetest.New(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f", 10))
	receipt, err := schema.DecodeBudgetReceipt("t1", s.Rows(kv.KeyRange(s.Keys.Receipt("t1", "f")))[0].Value)
	if err != nil {
		t.Fatal(err)
	}
	receipt.Policy = ledger.Policy{}
	s.Tamper(func(tx kv.Tx) { tx.Set(s.Keys.Receipt("t1", key), schema.EncodeBudgetReceipt(receipt)) })
	if got := s.Must(callerFund(t, key)); !got.Replayed || s.Totals(budgetID("spring")).Funded != 10 {
		t.Errorf("the stored funding was not replayed: %+v", got)
	}
	other := callerFund(t, key)
	other.Amount++
	s.Refused(ledger.IdempotencyConflict, other)
}

func TestSharedPrefixesDoNotBypassApprovals(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(create("spring", 1, ledger.Policy{}))
	p := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpFund}}}
	if _, err := s.Approvals.SetPolicy(t.Context(), p, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"note:1", "transfer:eu>us:1", ownCommands()[0].ID} {
		s.Refused(ledger.ApprovalRequired, byPerson(callerFund(t, key), "ana"))
	}
	s.Audit()
}
