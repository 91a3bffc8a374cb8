package scripts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readFile returns a file of the repository.
func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// try runs lines as one step.
func (s *script) try(lines ...string) error {
	s.position = lines[0]
	_, err := s.run(newStep(lines, allChanges))
	return err
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want one with %q", err, text)
	}
}

var purchase = []string{
	"campaign create A --currency USD",
	"campaign fund A --amount 100 --key a",
	"order hold o --revision 1 --total 90 --benefit a,budget=A,amount=10",
	"order commit o --payment p",
}

func (s *script) storedFormats() (formats []uint64) {
	for _, n := range s.nodes {
		n.resume()
		status, err := n.store.Cluster.FormatStatus(n.ctx)
		s.must(err)
		formats = append(formats, status.Format)
	}
	return formats
}

func TestDefaultIsTheNewestFormat(t *testing.T) {
	withScript(t, func(s *script) {
		if got := s.storedFormats()[0]; got != schema.MaxFormat {
			s.t.Errorf("scripts decide in format %d, want %d", got, schema.MaxFormat)
		}
	})
}

func TestLastFormatIsRaisedBeforeEachStep(t *testing.T) {
	withScript(t, func(s *script) {
		for _, line := range purchase {
			s.must(s.try(line))
		}

		var raisedAt []string
		for i, stored := range s.storedFormats() {
			if n := s.nodes[i]; n.old && stored == schema.MaxFormat {
				raisedAt = append(raisedAt, n.raisedAt)
			}
		}

		if want := purchase[1:]; !slices.Equal(raisedAt, want) {
			s.t.Errorf("the format was raised before %q, want %q", raisedAt, want)
		}
	})
}

func TestMistakesFail(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(purchase...))

		for line, want := range map[string]string{
			"order comit o":                "comit",
			"order commit o --typed":       "--typed",
			"order get o | order.revison":  "has no field revison",
			"order hold o --benefit a,x=1": "is unknown",
			"balances B":                   "B is no budget",
		} {
			wantError(s.t, s.try(line), want)
		}

		wantError(s.t, s.applyOptions("given", []datadriven.CmdArg{{Key: "wallet"}}), "on the next line")
		wantError(s.t, s.applyOptions("story", []datadriven.CmdArg{{Key: "format", Vals: []string{"4"}}}), "neither format=newest")
	})
}

func TestNoticesARefundThatNobodyAskedFor(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(purchase[:2]...))
		s.must(s.try("order reserve o a --budget A --amount 10", "order commit o a"))

		key := ledger.OrderKey{Tenant: tenant, Order: "o", Benefit: "a"}
		s.secretly(ledger.Command{Op: ledger.OpReverse, Key: key, ID: "unasked", Amount: 1})
		wantError(s.t, s.try("order refund o a --refund r --amount 4"), "returned 401 minor units, and refunds account for 400")
	})
}

func TestNoticesAnEffectOfACorrelationID(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(purchase...))
		wantError(s.t, s.try("order get o a | attempts.correlation_id"), "with the correlation ID")
	})
}

func TestNoticesALostRow(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(purchase...))

		n := s.nodes[0]
		n.resume()
		s.must(n.store.DB().Transact(n.ctx, func(tx kv.Tx, _ kv.Attempt) error {
			tx.ClearRange(n.store.DB().Keys.OrderPrefix(tenant, "o").All())
			return nil
		}))
		n.rows = n.engine.Save()

		wantError(s.t, n.audit(), "the audit fails")
	})
}
