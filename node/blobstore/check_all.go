package blobstore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// CheckResult is the result of checking one file. Fault is the error found, or nil if the file is valid.
type CheckResult struct {
	Name string
	Checked
	Fault error
}

// boundary identifies the point in a bucket's ledger where one file ends and the next begins. It is a digest, because
// an archive may have millions.
type boundary [16]byte

func boundaryAt(id ledger.BucketID, entry uint64, hash [32]byte) boundary {
	digest := sha256.Sum256(append(new(schema.Keys).Block(id, entry), hash[:]...))
	return boundary(digest[:])
}

// chain is a bucket's blocks in one file. from is its first entry.
type chain struct {
	bucket     ledger.BucketID
	from       uint64
	start, end boundary
}

// errSuperseded marks a file that a restored store does not know.
var errSuperseded = errors.New("a restored store archived the same entries again: move the older file out of the archive")

// chainIndex holds the cross-references between files.
type chainIndex struct {
	// starts and ends map a boundary to the file that starts or ends there. Of several such files, they hold the one with
	// the highest incarnation.
	starts, ends map[boundary]*CheckResult
	// digests holds the digests that CHECKPOINT entries record, by file name.
	digests map[string][32]byte
}

func keepNewest(files map[boundary]*CheckResult, at boundary, file *CheckResult) {
	if kept := files[at]; kept == nil || kept.Incarnation < file.Incarnation {
		files[at] = file
	}
}

// CheckAll verifies every file, and that each starts where the previous one ends. It also compares the digests that
// later files record for earlier ones. It calls progress before reading each file.
func (f *Files) CheckAll(ctx context.Context, progress func(name string)) ([]CheckResult, error) {
	names, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	results, index := make([]CheckResult, len(names)), chainIndex{map[boundary]*CheckResult{}, map[boundary]*CheckResult{}, map[string][32]byte{}}
	for i, name := range names {
		progress(name)
		results[i].Name = name
		if results[i].Checked, results[i].Fault = f.Check(ctx, name, [32]byte{}); ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if results[i].Fault != nil {
			continue
		}
		for _, c := range results[i].chains {
			keepNewest(index.starts, c.start, &results[i])
			keepNewest(index.ends, c.end, &results[i])
		}
		maps.Copy(index.digests, results[i].checkpoints)
	}
	for i := range results {
		if results[i].Fault == nil {
			results[i].Fault = results[i].checkLinks(&index)
		}
	}
	return results, nil
}

// checkLinks returns an error if the file is inconsistent with the others. The files before it must have been checked.
func (s *CheckResult) checkLinks(index *chainIndex) error {
	if sum, ok := index.digests[ledger.Truncate(s.Header.Name(), ledger.MaxIDBytes)]; ok && sum != s.Digest {
		return fmt.Errorf("%s: %w: its SHA-256 is %x, but the ledger records %x", s.Name, ErrChanged, s.Digest, sum)
	}
	for _, c := range s.chains {
		previous := index.ends[c.start]
		if c.from > 1 && previous == nil {
			return fmt.Errorf("%s begins with entry %d of bucket %s: the file with the preceding entry is missing", s.Name, c.from, c.bucket)
		}
		if other := index.starts[c.start]; other != s {
			return fmt.Errorf("%s overlaps %s because %w", s.Name, other.Name, errSuperseded)
		}

		// The restored store cuts its files at other entries, so the later superseded files share no start with them.
		if previous != nil && previous.Incarnation == s.Incarnation && errors.Is(previous.Fault, errSuperseded) {
			return fmt.Errorf("%s is superseded together with %s, because %w", s.Name, previous.Name, errSuperseded)
		}
	}
	return nil
}
