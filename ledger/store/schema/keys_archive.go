package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableArchive holds the archive's metadata:
//
//	f, 0, number                                      file
//	f, 1, tenant, funder, key, bucket                 start of a bucket's unarchived ledger
//	f, 2, tenant, funder, key, bucket, last entry     number of the file that ends with this entry
//	f, 3, tenant, funder, key, order, benefit         order with no entries in the store; see LateOrders
//	f, 4, token                                       deadline of a deletion pause, requested for a full scan
//	f, 5                                              clock jump detection (Steady)
//	f, 6, tenant, funder, key                         number of the budget's parked file (format 3)
//	f, 6, tenant, "", "", partitions                  the same for the wallets of some partitions (format 7)
//	f, 7, tenant, retention, since, funder, key       wallet that waits for the archive (format 5)
const TableArchive = "f"

// Sub-tables of TableArchive.
const (
	archiveFiles    = 0
	archiveBegins   = 1
	archiveRanges   = 2
	archiveDeferred = 3
	archivePause    = 4
	archiveSteady   = 5
	archiveParked   = 6
	archiveQueue    = 7
)

// ArchiveFiles returns the key prefix of all archive file records.
func (s *Keys) ArchiveFiles() Key { return s.Table(TableArchive).Uint(archiveFiles) }

// ArchiveFile returns the key of an archive file's record.
func (s *Keys) ArchiveFile(number uint64) Key { return s.ArchiveFiles().Uint(number) }

// BeginsOf returns the range of the [Begin] rows of a budget's buckets.
func (s *Keys) BeginsOf(b ledger.BudgetID) kv.Range {
	return s.Table(TableArchive).Uint(archiveBegins).Budget(b).All()
}

// BeginPrefix returns the key prefix of all [Begin] rows.
func (s *Keys) BeginPrefix() Key { return s.Table(TableArchive).Uint(archiveBegins) }

// Begin returns the key of a bucket's [Begin] row.
func (s *Keys) Begin(b ledger.BucketID) Key {
	return s.Table(TableArchive).Uint(archiveBegins).Bucket(b)
}

// ReadBegin parses a key built by Begin.
func (s *Keys) ReadBegin(k []byte) (ledger.BucketID, error) {
	r := s.Read(k, TableArchive)
	r.expect(archiveBegins)
	b := r.Bucket()
	return b, r.End()
}

// ArchivedRanges returns the range of all rows of [Keys.ArchivedUpTo].
func (s *Keys) ArchivedRanges() kv.Range { return s.Table(TableArchive).Uint(archiveRanges).All() }

// ArchivedUpTo returns the index key of the archive file in which bucket b's entries end with lastSeq.
func (s *Keys) ArchivedUpTo(b ledger.BucketID, lastSeq uint64) Key {
	return s.archived(b).Uint(lastSeq)
}

func (s *Keys) archived(b ledger.BucketID) Key {
	return s.Table(TableArchive).Uint(archiveRanges).Bucket(b)
}

// ArchivedFrom returns the index range of the archive files that hold bucket b's entries from sequence number seq
// onward.
func (s *Keys) ArchivedFrom(b ledger.BucketID, seq uint64) kv.Range {
	return kv.Range{Begin: s.ArchivedUpTo(b, seq), End: s.archived(b).All().End}
}

// ReadArchivedUpTo decodes a row in the range that ArchivedFrom returns. last is the sequence number of the bucket's
// last entry in the archive file, and number is that file's number.
func (s *Keys) ReadArchivedUpTo(row kv.KeyValue) (last, number uint64, err error) {
	r := s.Read(row.Key, TableArchive)
	r.expect(archiveRanges)
	r.Bucket()
	last = r.Uint()
	number, err = DecodeSeen(row.Value)
	if keyErr := r.End(); keyErr != nil || err != nil {
		return 0, 0, Corrupt("archive index row", ErrKey)
	}
	return last, number, nil
}

// LateOrders returns the key prefix of a budget's orders that are still in the store but have no entries there. If the
// row's value is empty, the order's entries were archived. Otherwise the order was rejected and never had any.
func (s *Keys) LateOrders(b ledger.BudgetID) Key {
	return s.Table(TableArchive).Uint(archiveDeferred).Budget(b)
}

// LateOrder returns the key of one order under LateOrders.
func (s *Keys) LateOrder(b ledger.BudgetID, k ledger.OrderKey) Key {
	return s.LateOrders(b).Str(k.Order).Str(k.Benefit)
}

// ReadLateOrder parses a key built by LateOrder.
func (s *Keys) ReadLateOrder(k []byte) (ledger.OrderKey, error) {
	r := s.Read(k, TableArchive)
	r.expect(archiveDeferred)
	b := r.Budget()
	key := ledger.OrderKey{Tenant: b.Tenant, Order: r.Str(), Benefit: r.Str()}
	return key, r.End()
}

// ArchivePauses returns the key prefix of all requests to pause the archiver's deletions.
func (s *Keys) ArchivePauses() Key { return s.Table(TableArchive).Uint(archivePause) }

// ArchivePause returns the key of one pause request, identified by a random token.
func (s *Keys) ArchivePause(token uint64) Key { return s.ArchivePauses().Uint(token) }

// ArchiveSteady returns the key of the [Steady] row.
func (s *Keys) ArchiveSteady() Key { return s.Table(TableArchive).Uint(archiveSteady) }

// ParkedFiles returns the key prefix of all ParkedFile rows. A parked file is an unfinished archive file that does
// not hold up other budgets, because it has failed or because the nodes divide the archive.
func (s *Keys) ParkedFiles() Key { return s.Table(TableArchive).Uint(archiveParked) }

// ParkedFile returns the key that holds the number of a budget's parked file.
func (s *Keys) ParkedFile(b ledger.BudgetID) Key { return s.ParkedFiles().Budget(b) }

// TenantBegins returns the range of [Keys.Begin] for all buckets of a tenant. The range is empty until one of the
// tenant's budgets is archived.
func (s *Keys) TenantBegins(tenant string) kv.Range {
	return s.Table(TableArchive).Uint(archiveBegins).Str(tenant).All()
}
