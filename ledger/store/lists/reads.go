package lists

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
)

// reservationReads lets the index and the sums share their reads of reservations within one transaction. Its point reads
// do not see that transaction's later writes.
type reservationReads struct {
	kv.Reader
	issued map[string]kv.Value
}

func newReservationReads(r kv.Reader) *reservationReads {
	return &reservationReads{Reader: r, issued: map[string]kv.Value{}}
}

func (r *reservationReads) Get(key []byte) kv.Value {
	read := r.issued[string(key)]
	if read == nil {
		read = r.Reader.Get(key)
		r.issued[string(key)] = read
	}
	return read
}

// readReservations issues the reads that groups need.
func (x *Lists) readReservations(r *reservationReads, groups []entryGroup) error {
	var wanted []ledger.OrderKey
	for i := range groups {
		if g := &groups[i]; g.describedBlock == nil {
			wanted = append(wanted, g.key)
		}
	}

	reads, err := history.ReadBenefits(x.keys, r.Reader, wanted)
	if err != nil {
		return err
	}

	for i := range groups {
		if g := &groups[i]; g.describedBlock == nil {
			g.stored, reads = reads[0], reads[1:]
			r.issued[string(x.keys.Reservation(g.key))] = g.stored
		}
	}
	return nil
}
