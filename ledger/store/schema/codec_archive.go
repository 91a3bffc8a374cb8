package schema

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
)

// ArchiveStep is the progress of an archive file.
type ArchiveStep uint8

// Archive steps, in order. Package archiver describes them in detail.
const (
	ArchivePlanned ArchiveStep = iota + 1 // the file's contents are chosen
	ArchiveWritten                        // the file exists
	ArchiveCut                            // the archived blocks are deleted; those of a shared file are being deleted
	ArchiveDone                           // the archived orders are deleted too
)

func (s ArchiveStep) String() string {
	return [...]string{"", "PLANNED", "WRITTEN", "CUT", "DONE"}[min(int(s), 4)]
}

// ArchiveFile is the store's record of an archive file.
type ArchiveFile struct {
	archive.Header
	Step ArchiveStep
	// Sealed is set once the file is written.
	archive.Sealed
	// Partitions has a bit for each partition from which a shared file may take wallets. Zero stands for all.
	Partitions uint16
}

// Owner returns the ID under which the file is parked: its budget's, or only the tenant if the file is shared.
func (f *ArchiveFile) Owner() ledger.BudgetID {
	if f.Shared != nil {
		return ledger.BudgetID{Tenant: f.Budget.Tenant}
	}
	return f.Budget
}

// Begin is the start of a bucket's ledger in the store. Earlier entries are archived.
type Begin struct {
	// Seq is the sequence number of the last archived entry, or 0 if there is none. Point is the bucket's state after
	// that entry.
	Seq uint64
	archive.Point
	// Until is the time before which all of the budget's entries are archived.
	Until time.Time
	// Gone holds the total amounts that archived orders committed and reversed in the bucket.
	Gone ledger.Balances
}

func (e *enc) point(p *archive.Point) {
	*e = append(*e, p.Hash[:]...)
	e.time(p.Time)
	e.balances(&p.Balances)
}

func (d *dec) point() archive.Point {
	return archive.Point{Hash: d.hash(), Time: d.time(), Balances: d.balances()}
}

// EncodeBegin encodes a Begin.
func EncodeBegin(b *Begin) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(b.Seq)
	e.point(&b.Point)
	e.time(b.Until)
	e.balances(&b.Gone)
	return e
}

// DecodeBegin decodes a Begin. An empty value means that nothing is archived.
func DecodeBegin(v []byte) (b Begin, err error) {
	if len(v) == 0 {
		return b, nil
	}
	d := newDec(v)
	b = Begin{Seq: d.uvarint(), Point: d.point(), Until: d.time(), Gone: d.balances()}
	return b, d.end()
}

// fileShared is the tag of [archive.Shared]. It requires store format 5.
const fileShared tag = 1

// filePartitions requires store format 7.
const filePartitions tag = 2

// EncodeArchiveFile encodes an ArchiveFile.
func EncodeArchiveFile(f *ArchiveFile) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(f.Step))
	e.str(f.Budget.Tenant)
	e.str(f.Budget.Funder)
	e.str(f.Budget.Key)
	e.uvarint(f.Incarnation)
	e.str(f.Currency)
	e.time(f.Planned)
	e.time(f.Until)
	e = append(e, f.Digest[:]...)
	e.uvarint(uint64(f.Size))
	e.uvarint(uint64(len(f.Cuts)))
	for i := range f.Cuts {
		c := &f.Cuts[i]
		e.uvarint(uint64(c.Bucket))
		e.uvarint(c.From)
		e.uvarint(c.To)
		e.point(&c.Before)
		e.point(&c.After)
	}
	e.tagged(fileShared, f.Shared != nil, func() {
		e.duration(f.Shared.Retention)
		e.uvarint(f.Shared.Wallets)
		e.uvarint(f.Shared.Entries)
	})
	e.tagged(filePartitions, f.Partitions != 0, func() { e.uvarint(uint64(f.Partitions)) })
	return e
}

// DecodeArchiveFile decodes an ArchiveFile. number comes from the row's key.
func DecodeArchiveFile(number uint64, v []byte) (*ArchiveFile, error) {
	d := newDec(v)
	f := &ArchiveFile{Step: ArchiveStep(d.bounded(uint64(ArchiveDone)))}
	f.Number = number
	f.Budget = ledger.BudgetID{Tenant: d.str(), Funder: d.str(), Key: d.str()}
	f.Incarnation, f.Currency, f.Planned, f.Until = d.uvarint(), d.str(), d.time(), d.time()
	f.Digest, f.Size = d.hash(), int64(d.uvarint())
	f.Cuts = make([]archive.Cut, d.bounded(ledger.MaxBuckets+1))
	for i := range f.Cuts {
		f.Cuts[i] = archive.Cut{Bucket: uint16(d.bounded(ledger.Unallocated)), From: d.uvarint(), To: d.uvarint(), Before: d.point(), After: d.point()}
	}
	d.tagged(fileShared, func() {
		f.Shared = &archive.Shared{Retention: d.duration(), Wallets: d.uvarint(), Entries: d.uvarint()}
	})
	d.tagged(filePartitions, func() { f.Partitions = uint16(d.bounded(math.MaxUint16)) })
	return f, d.end()
}

// ReadArchiveFile decodes an ArchiveFile from a row's key and value.
func (s *Keys) ReadArchiveFile(k, v []byte) (*ArchiveFile, error) {
	r := s.Read(k, TableArchive)
	r.expect(archiveFiles)
	number := r.Uint()
	if err := r.End(); err != nil {
		return nil, Corrupt("archive file key", err)
	}
	f, err := DecodeArchiveFile(number, v)
	if err != nil {
		return nil, Corrupt("archive file record", err)
	}
	return f, nil
}

// EncodePause encodes the time until which the archiver must not delete rows.
func EncodePause(until time.Time) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.time(until)
	return e
}

// DecodePause decodes a value written by EncodePause. An empty value yields the zero time.
func DecodePause(v []byte) (time.Time, error) {
	if len(v) == 0 {
		return time.Time{}, nil
	}
	d := newDec(v)
	t := d.time()
	return t, d.end()
}

// Steady records how long the clock has run without a jump, as observed by the archiver. The field Since is when the
// latest jump was detected, or zero if there was none. The field Last is the ledger time of the latest check.
type Steady struct{ Since, Last time.Time }

// EncodeSteady encodes a Steady.
func EncodeSteady(s *Steady) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.time(s.Since)
	e.time(s.Last)
	return e
}

// DecodeSteady decodes a Steady.
func DecodeSteady(v []byte) (Steady, error) {
	d := newDec(v)
	s := Steady{Since: d.time(), Last: d.time()}
	return s, d.end()
}
