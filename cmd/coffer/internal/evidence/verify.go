package evidence

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Report is the result of verifying an export.
type Report struct {
	Case        *cofferv1.GetCaseResponse
	Fingerprint string // SHA-256 of the checksum file, as returned by Writer.Close
	// Ledgers lists the ledgers involved in the case.
	Ledgers []Ledger
	// Entries is the number of entries in the order's timeline that were matched against the ledgers.
	Entries int
}

// Ledger is the result of replaying one bucket's ledger from a file.
type Ledger struct {
	File string
	audit.BucketReplay
}

// Problem returns the first inconsistency in the ledgers, or "". Such an inconsistency was already in the store at the
// time of the export; Verify reports damage to the export itself as an error.
func (r *Report) Problem() string {
	for i := range r.Ledgers {
		if l := &r.Ledgers[i]; l.Problem != "" {
			return l.File + ": " + l.Problem
		}
	}
	return ""
}

// maxFileBytes limits the size of files that are read into memory.
const maxFileBytes = 64 << 20

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	raw, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if len(raw) > maxFileBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxFileBytes>>20)
	}
	return raw, err
}

// Verify checks an export: the file checksums, each ledger's hash chain and balances, and that the entries in the
// case's timeline match the ledgers. An error names the file that was changed.
func Verify(dir string) (*Report, error) {
	sums, err := readFile(filepath.Join(dir, sumsFile))
	if err != nil {
		return nil, fmt.Errorf("read evidence: %w", err)
	}
	r := &Report{Case: &cofferv1.GetCaseResponse{}, Fingerprint: sha256Hex(sums)}
	if !strings.Contains(string(sums), "  "+caseFile+"\n") {
		return nil, fmt.Errorf("%s was changed: it does not list %s", sumsFile, caseFile)
	}
	for line := range strings.Lines(string(sums)) {
		sum, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if !ok || name != filepath.Base(name) {
			return nil, fmt.Errorf("%s was changed: it has the unexpected line %.80q", sumsFile, line)
		}
		if err := verifyChecksum(filepath.Join(dir, name), sum); err != nil {
			return nil, err
		}
		if name != caseFile {
			r.Ledgers = append(r.Ledgers, Ledger{File: name})
		}
	}
	raw, err := readFile(filepath.Join(dir, caseFile))
	if err == nil {
		err = protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(raw, r.Case)
	}
	if err != nil {
		return nil, fmt.Errorf("read evidence: %w", err)
	}
	return r, r.replay(dir)
}

// verifyChecksum returns an error if the file's SHA-256 differs from sum.
func verifyChecksum(path, sum string) error {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("read evidence: %w", err)
	}
	defer func() { _ = f.Close() }()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return fmt.Errorf("read evidence: %w", err)
	}
	if got := fmt.Sprintf("%x", h.Sum(nil)); got != sum {
		return fmt.Errorf("%s was changed: its SHA-256 is %s, want %s", filepath.Base(path), got, sum)
	}
	return nil
}

// entryID identifies a ledger entry.
type entryID struct {
	budget string
	bucket uint32
	seq    uint64
}

func entryIDOf(e *cofferv1.Entry) entryID { return entryID{e.GetBudget(), e.GetBucket(), e.GetSeq()} }

// replay replays the ledgers and compares their entries with those in the timeline.
func (r *Report) replay(dir string) error {
	expected := map[entryID]*cofferv1.Entry{}
	for _, e := range r.Case.GetTimeline() {
		if e.GetEntry() != nil {
			expected[entryIDOf(e.GetEntry())] = e.GetEntry()
		}
	}
	r.Entries = len(expected)
	for i := range r.Ledgers {
		l := &r.Ledgers[i]
		var mismatch, err error
		l.BucketReplay, err = audit.VerifyEvidence(readRows(filepath.Join(dir, l.File)), func(b *ledger.Block) {
			for j := range b.Entries {
				e := &b.Entries[j]
				id := entryID{b.Bucket.Budget.String(), uint32(b.Bucket.Index), e.Seq}
				want := expected[id]
				if want == nil {
					continue
				}
				delete(expected, id)
				if !proto.Equal(want, convert.EntryOf(&views.Entry{Bucket: b.Bucket, Entry: *e, Time: b.Time})) {
					mismatch = fmt.Errorf("%s was changed: entry %d of bucket %s differs in %s", caseFile, e.Seq, b.Bucket, l.File)
				}
			}
		})
		if err != nil {
			return fmt.Errorf("read evidence: %s: %w", l.File, err)
		}
		if mismatch != nil {
			return mismatch
		}
	}
	for id := range expected {
		return fmt.Errorf("%s refers to entry %d of bucket %s#%d, which is not in the exported ledgers", caseFile, id.seq, id.budget, id.bucket)
	}
	return nil
}

// readRows iterates over the rows of a ledger file.
func readRows(path string) iter.Seq2[kv.KeyValue, error] {
	return func(yield func(kv.KeyValue, error) bool) {
		f, err := os.Open(path)
		if err != nil {
			yield(kv.KeyValue{}, err)
			return
		}
		defer func() { _ = f.Close() }()
		for d := json.NewDecoder(f); ; {
			var r row
			err := d.Decode(&r)
			if errors.Is(err, io.EOF) || !yield(kv.KeyValue{Key: r.Key, Value: r.Value}, err) || err != nil {
				return
			}
		}
	}
}
