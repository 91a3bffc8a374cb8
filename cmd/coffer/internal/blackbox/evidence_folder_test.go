package blackbox

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/evidence"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// The files of an evidence folder, spelled out because its readers depend on the names.
const (
	caseFile = "case.json"
	sumsFile = "SHA256SUMS"
)

// exportEvidence exports the evidence for order o2, whose bucket has both earlier and later entries.
func exportEvidence(t *testing.T, s *storetest.Store) (folder, fingerprint string) {
	t.Helper()
	ctx := context.Background()
	expected, err := s.Explain(ctx, "t1", "o2", "")
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	story := convert.ExplanationOf(s.Now(), expected)
	folder = filepath.Join(t.TempDir(), "evidence")
	w, err := evidence.Create(folder)
	if err != nil {
		t.Fatal(err)
	}
	add := func(part *cofferv1.ExportCaseResponse) error { return w.Add(part) }
	err = add(&cofferv1.ExportCaseResponse{Case: &cofferv1.GetCaseResponse{Case: &cofferv1.Case{CaseId: "HELD_TWICE/o2/coupon"}, Timeline: story.GetTimeline()}})
	if err != nil {
		t.Fatal(err)
	}
	first := expected.Timeline[0].Entry
	err = s.Auditor().Evidence(ctx, first.Bucket, first.Seq, func(rows []kv.KeyValue) error {
		part := &cofferv1.ExportCaseResponse{}
		for _, r := range rows {
			part.Rows = append(part.Rows, &cofferv1.StoredRow{Key: r.Key, Value: r.Value})
		}
		return add(part)
	})
	if err == nil {
		fingerprint, err = w.Close()
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	return folder, fingerprint
}

func storeWithEvidence(t *testing.T) *storetest.Store {
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 10_000), storetest.Reserve("spring", "o1", 100))
	s.Must(storetest.Reserve("spring", "o2", 3000), storetest.On(ledger.OpCommit, "o2", "", 0), storetest.Reserve("spring", "o3", 50))
	return s
}

func TestEvidenceIsVerified(t *testing.T) {
	t.Parallel()
	s := storeWithEvidence(t)
	folder, fingerprint := exportEvidence(t, s)
	r, err := evidence.Verify(folder)
	if err != nil {
		t.Fatal(err)
	}
	if r.Fingerprint != fingerprint || r.Problem() != "" || r.Entries != 2 || r.Case.GetCase().GetCaseId() != "HELD_TWICE/o2/coupon" {
		t.Errorf("%+v", r)
	}
	want := s.Totals(storetest.Budget("spring"))
	if l := r.Ledgers[0]; len(r.Ledgers) != 1 || l.Seq != 6 || l.Entries != 3 || l.Replayed != want || l.Stored != want {
		t.Errorf("%+v, want balances %+v", r.Ledgers, want)
	}
}

// Verify detects any single changed byte and names its file.
func TestChangedEvidence(t *testing.T) {
	t.Parallel()
	folder, _ := exportEvidence(t, storeWithEvidence(t))
	for _, name := range []string{caseFile, "ledger-1.jsonl", sumsFile} {
		path := filepath.Join(folder, name)
		was, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for at := 0; at < len(was); at += 1 + len(was)/50 {
			changed := bytes.Clone(was)
			changed[at] ^= 1
			if err := os.WriteFile(path, changed, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := evidence.Verify(folder); err == nil || name != sumsFile && !strings.HasPrefix(err.Error(), name+" was changed") {
				t.Errorf("byte %d of %s was changed: %v", at, name, err)
			}
		}
		if err := os.WriteFile(path, was, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// A forgery with updated checksums is detected by the hash chain or by comparing entries.
func TestForgedEvidence(t *testing.T) {
	t.Parallel()
	s := storeWithEvidence(t)
	for _, tc := range []struct{ file, old, forged, want string }{
		{caseFile, `"committed_minor": "3000"`, `"committed_minor": "2000"`, "case.json was changed: entry 5 of bucket"},
		{caseFile, `"seq": "4"`, `"seq": "7"`, "case.json refers to entry 7 of bucket spring#0, which is not in the exported ledgers"},
	} {
		folder, _ := exportEvidence(t, s)
		raw, err := os.ReadFile(filepath.Join(folder, tc.file))
		if err != nil {
			t.Fatal(err)
		}
		forge(t, folder, tc.file, []byte(strings.ReplaceAll(strings.ReplaceAll(string(raw), ":  ", ": "), tc.old, tc.forged)))
		if _, err := evidence.Verify(folder); err == nil || !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: %v", tc.forged, err)
		}
	}
	folder, _ := exportEvidence(t, s)
	raw, err := os.ReadFile(filepath.Join(folder, "ledger-1.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(raw), "\n")
	forge(t, folder, "ledger-1.jsonl", []byte(lines[0]+strings.Join(lines[2:], "")))
	if r, err := evidence.Verify(folder); err == nil {
		t.Errorf("a block was left out: %+v", r)
	}
}

// forge replaces a file and updates its checksum to match.
func forge(t *testing.T, folder, name string, content []byte) {
	t.Helper()
	path := filepath.Join(folder, name)
	was, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, content, 0o600)
	}
	if err == nil {
		var sums []byte
		if sums, err = os.ReadFile(filepath.Join(folder, sumsFile)); err == nil {
			err = os.WriteFile(filepath.Join(folder, sumsFile), bytes.Replace(sums, []byte(sha256Hex(was)), []byte(sha256Hex(content)), 1), 0o600)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

func sha256Hex(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
