package archiver

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// partitionSet has a bit for each partition.
type partitionSet uint16

const allPartitions partitionSet = 1<<schema.Partitions - 1

// partitionOf returns the partition whose node archives a budget.
func partitionOf(id ledger.BudgetID) partitionSet {
	return 1 << schema.PartitionOf(ledger.BucketID{Budget: id})
}

// assignedPartitions returns the partitions that this node archives; see [db.WithPartitions].
func assignedPartitions(ctx context.Context) (set partitionSet) {
	for _, p := range db.Owned(ctx) {
		set |= 1 << p
	}
	return set
}

// Assigned reports whether this node archives a budget, and finishes the files that have their CHECKPOINT in it.
func Assigned(ctx context.Context, id ledger.BudgetID) bool {
	return assignedPartitions(ctx).has(id)
}

func (s partitionSet) has(id ledger.BudgetID) bool { return s&partitionOf(id) != 0 }

// partitionsOfFile returns the partitions from which a shared file may take wallets.
func partitionsOfFile(f *schema.ArchiveFile) partitionSet {
	return cmp.Or(partitionSet(f.Partitions), allPartitions)
}

// stored returns s as [schema.ArchiveFile] has it, so that an undivided archive writes what earlier releases can read.
func (s partitionSet) stored() uint16 {
	if s == allPartitions {
		return 0
	}
	return uint16(s)
}

// parkedKey returns the key of the row that parks a file.
func (a *Archiver) parkedKey(f *schema.ArchiveFile) schema.Key {
	key := a.keys.ParkedFile(f.Owner())
	if f.Partitions == 0 {
		return key
	}
	return key.Uint(uint64(f.Partitions))
}

// busyPartitions returns the partitions whose wallets may be in one of a tenant's parked shared files.
func (a *Archiver) busyPartitions(r kv.Reader, tenant string) (busy partitionSet, err error) {
	prefix := a.keys.ParkedFile(ledger.BudgetID{Tenant: tenant})
	rows, _, err := r.Range(kv.Range{Begin: prefix, End: prefix.All().End}, kv.RangeOptions{}).Wait()

	for _, row := range rows {
		if len(row.Key) == len(prefix) {
			return allPartitions, nil
		}

		suffix := schema.KeyReader{B: row.Key[len(prefix):]}
		busy |= partitionSet(suffix.Uint())
		if err := suffix.End(); err != nil {
			return 0, schema.Corrupt("parked archive file", err)
		}
	}
	return busy, err
}
