package files

import (
	"context"
	"crypto/sha256"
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

// chainIndex holds the cross-references between files.
type chainIndex struct {
	// ends holds the boundaries at which some file ends.
	ends map[boundary]bool
	// digests holds the digests that CHECKPOINT entries record, by file name.
	digests map[string][32]byte
	// starts maps a boundary to the file that starts there. Of several such files, it holds the one with the highest
	// incarnation.
	starts map[boundary]*CheckResult
}

// CheckAll verifies every file, and that each starts where the previous one ends. It also compares the digests that
// later files record for earlier ones. It calls progress before reading each file.
func (f *Files) CheckAll(ctx context.Context, progress func(name string)) ([]CheckResult, error) {
	names, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	results, index := make([]CheckResult, len(names)), chainIndex{map[boundary]bool{}, map[string][32]byte{}, map[boundary]*CheckResult{}}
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
			index.ends[c.end] = true
			if prev := index.starts[c.start]; prev == nil || prev.Incarnation < results[i].Incarnation {
				index.starts[c.start] = &results[i]
			}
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

// checkLinks returns an error if the file is inconsistent with the others.
func (s *CheckResult) checkLinks(index *chainIndex) error {
	if sum, ok := index.digests[ledger.Truncate(s.Header.Name(), ledger.MaxIDBytes)]; ok && sum != s.Digest {
		return fmt.Errorf("%s: %w: its SHA-256 is %x, but the ledger records %x", s.Name, ErrChanged, s.Digest, sum)
	}
	for _, c := range s.chains {
		if c.from > 1 && !index.ends[c.start] {
			return fmt.Errorf("%s begins with entry %d of bucket %s: the file with the preceding entry is missing", s.Name, c.from, c.bucket)
		}
		if other := index.starts[c.start]; other != s {
			return fmt.Errorf("%s overlaps %s because a restored store archived the same entries again: move the older file out of the archive", s.Name, other.Name)
		}
	}
	return nil
}
