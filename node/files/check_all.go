package files

import (
	"context"
	"fmt"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
)

// CheckResult is the result of checking one file. Fault is nil if the file is valid.
type CheckResult struct {
	Name string
	Checked
	Fault error
}

// boundary is the point in a bucket's ledger where one file ends and the next begins.
type boundary struct {
	bucket ledger.BucketID
	entry  uint64
	hash   [32]byte
}

// chainIndex holds the cross-references between files.
type chainIndex struct {
	ends    map[boundary]bool
	digests map[string][32]byte // by file name
	// starts maps a boundary to the file that starts there.
	starts map[boundary]*CheckResult
}

// CheckAll verifies every file, and that each starts where the previous one ends. It also compares the digests that
// later files record for earlier ones. It calls progress before reading each file.
func (f *Files) CheckAll(ctx context.Context, progress func(name string)) ([]CheckResult, error) {
	names, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	all, k := make([]CheckResult, len(names)), chainIndex{map[boundary]bool{}, map[string][32]byte{}, map[boundary]*CheckResult{}}
	for i, name := range names {
		progress(name)
		all[i].Name = name
		if all[i].Checked, all[i].Fault = f.Check(ctx, name, [32]byte{}); ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if all[i].Fault != nil {
			continue
		}
		for _, c := range all[i].Cuts {
			id := ledger.BucketID{Budget: all[i].Budget, Index: c.Bucket}
			k.ends[boundary{id, c.To, c.After.Hash}] = true
			begin := boundary{id, c.From - 1, c.Before.Hash}
			if prev := k.starts[begin]; prev == nil || prev.Incarnation < all[i].Incarnation {
				k.starts[begin] = &all[i]
			}
		}
		maps.Copy(k.digests, all[i].checkpoints)
	}
	for i := range all {
		if all[i].Fault == nil {
			all[i].Fault = all[i].checkLinks(&k)
		}
	}
	return all, nil
}

// checkLinks returns an error if the file is inconsistent with the others.
func (s *CheckResult) checkLinks(k *chainIndex) error {
	if sum, ok := k.digests[ledger.Truncate(s.Header.Name(), ledger.MaxIDBytes)]; ok && sum != s.Digest {
		return fmt.Errorf("%s: %w: its SHA-256 is %x, but the ledger records %x", s.Name, ErrChanged, s.Digest, sum)
	}
	for _, c := range s.Cuts {
		begin := boundary{ledger.BucketID{Budget: s.Budget, Index: c.Bucket}, c.From - 1, c.Before.Hash}
		if c.From > 1 && !k.ends[begin] {
			return fmt.Errorf("%s begins with entry %d of bucket %s: the file with the preceding entry is missing", s.Name, c.From, begin.bucket)
		}
		if other := k.starts[begin]; other != s {
			return fmt.Errorf("%s overlaps %s because a restored store archived the same entries again: move the older file out of the archive", s.Name, other.Name)
		}
	}
	return nil
}
