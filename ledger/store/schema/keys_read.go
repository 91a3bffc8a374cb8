package schema

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger"
)

// KeyReader parses the elements of a key.
type KeyReader struct {
	B        []byte // the unread part of the key
	Err      error  // ErrKey once a read has failed
	interned Names  // optional string cache; see dec.interned
}

// Read returns a reader for the elements of k that follow the store prefix and table name.
func (s *Keys) Read(k []byte, table string) KeyReader {
	rest, ok := bytes.CutPrefix(k, s.Prefix)
	r := KeyReader{B: rest}
	if !ok || len(rest) == 0 || string(r.raw()) != table {
		return KeyReader{Err: ErrKey}
	}
	return r
}

// Str reads a string.
func (r *KeyReader) Str() string { return string(r.raw()) }

func (r *KeyReader) internedStr() string { return r.interned.intern(r.raw()) }

// raw reads a string as bytes, which may alias the key.
func (r *KeyReader) raw() []byte {
	if r.Err != nil || len(r.B) == 0 || r.B[0] != 0x02 {
		r.Err = ErrKey
		return nil
	}
	if n := bytes.IndexByte(r.B, 0); n >= 0 && (n+1 == len(r.B) || r.B[n+1] != 0xFF) {
		out := r.B[1:n]
		r.B = r.B[n+1:]
		return out
	}
	return r.escaped()
}

// escaped is the slow path of raw, for strings that contain zero bytes or are unterminated.
func (r *KeyReader) escaped() []byte {
	var out []byte
	for i := 1; i < len(r.B); i++ {
		if r.B[i] != 0 {
			out = append(out, r.B[i])
			continue
		}
		if i+1 < len(r.B) && r.B[i+1] == 0xFF {
			out = append(out, 0)
			i++
			continue
		}
		r.B = r.B[i+1:]
		return out
	}
	r.Err = ErrKey
	return nil
}

// Uint reads a number.
func (r *KeyReader) Uint() uint64 {
	if r.Err != nil || len(r.B) == 0 || r.B[0] < 0x14 || r.B[0] > 0x1C || len(r.B) < 1+int(r.B[0]-0x14) {
		r.Err = ErrKey
		return 0
	}
	n := int(r.B[0] - 0x14)
	var v uint64
	for _, c := range r.B[1 : 1+n] {
		v = v<<8 | uint64(c)
	}
	r.B = r.B[1+n:]
	return v
}

// Budget reads a budget ID.
func (r *KeyReader) Budget() ledger.BudgetID {
	return ledger.BudgetID{Tenant: r.internedStr(), Funder: r.internedStr(), Key: r.internedStr()}
}

// Bucket reads a bucket ID.
func (r *KeyReader) Bucket() ledger.BucketID {
	b := ledger.BucketID{Budget: r.Budget()}
	i := r.Uint()
	if i > ledger.Unallocated {
		r.Err = ErrKey
	}
	b.Index = uint16(i)
	return b
}

// End returns an error if the key was malformed or has unread elements.
func (r *KeyReader) End() error {
	if r.Err == nil && len(r.B) != 0 {
		return ErrKey
	}
	return r.Err
}
