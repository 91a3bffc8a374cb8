package console_test

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestImportSaysWhatItDid(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")

	preview := b.upload("import", "wallet,balance,currency\nw-1,25.00,BRL\n")
	b.fill(preview, "reason", "move").has(t, "The file was imported.")
	b.fill(preview, "reason", "move").has(t, "The file changed nothing.")

	s.requireApproval(ledger.OpFund)
	p := b.fill(b.upload("import", "wallet,balance,currency\nw-2,25.00,BRL\nw-3,5.00,BRL\n"), "reason", "move")
	p.has(t, "The import is not complete: 2 rows wait for")
	p.omits(t, "was imported")
}

func TestSinkThatIsBehindHasNotAcceptedEverything(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)

	p := b.open("sink?id=bus")
	p.has(t, "Other events are still waiting for delivery.")
	p.omits(t, "accepted every event")
}
