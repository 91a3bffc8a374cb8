package ledger

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"time"
)

// CheckRequest returns an error if the receipt's stored request is malformed or inconsistent with its outcome. Such a
// request would cause the caller's retry to be rejected, or a different command to be taken for a retry.
func (r *Receipt) CheckRequest(a *Attempt) error {
	if r.Void {
		if len(r.Request) != 0 {
			return fmt.Errorf("is void but has a request")
		}
		return nil
	}
	f := readRequest(r.Op, r.Request)
	o := &r.Outcome
	switch r.Op {
	case OpReserve, OpHold, OpCharge:
		f.expect("budget", string(f.next()) == a.Leg.Bucket.Budget.String())
		amount := f.nextInt()
		f.expect("amount_minor", (amount == a.Leg.Amount || amount > a.Leg.Amount && r.UpTo()) && (r.Rejection != "" || a.Leg.Amount == o.Amount))
		f.expect("currency", string(f.next()) == a.Leg.Currency)
		if r.Op != OpCharge {
			ttl := time.Duration(f.nextInt()) * time.Millisecond
			f.expect("ttl", ttl > 0 && (r.Rejection != "" || o.Expires.Equal(a.Created.Add(ttl))))
		}
		attributes := f.addedValue("attributes")
		f.expect("attributes", attributes == canonicalAttributes(a.Attributes) || a.LastAdjustment() != nil) // a revision can relabel a hold
		f.expect("code", r.Rejection != "" || f.addedValue("code") == a.CodeID())
	case OpCommit, OpSettle:
		amount, partial := f.nextInt(), string(f.next())
		f.expect("amount_minor", amount == o.Amount || (amount == 0 && r.Op == OpCommit && partial == "false"))
		f.expect("partial", partial == "true" || (partial == "false" && o.Held == 0))
	case OpExtend:
		f.expect("ttl", f.nextInt() > 0)
	case OpReverse:
		amount := f.nextInt()
		f.expect("amount_minor", amount == o.Amount || (amount == 0 && r.ByLines()))
	case OpReclaim, OpRefund:
		if amount := f.addedValue("amount_minor"); amount != "" { // a request without an amount matches any outcome
			f.expect("amount_minor", amount == itoa(o.Amount))
		}
	}
	return f.end()
}

// requestReader decodes a canonical request field by field and records the first error.
type requestReader struct {
	b           []byte       // bytes not yet read
	addedFields []addedField // version 2 fields not yet read
	err         error
}

func readRequest(op Op, b []byte) requestReader {
	f := requestReader{b: b}
	switch {
	case len(b) > 0 && b[0] == canonicalVersion:
	case len(b) > 0 && b[0] == canonicalVersionV2:
		f.addedFields = canonicalAdded[op]
	default:
		f.err = fmt.Errorf("has a request with an unknown version")
		return f
	}
	f.b = b[1:]
	return f
}

// next reads the next field and returns its value.
func (f *requestReader) next() []byte {
	length, prefixLen := binary.Uvarint(f.b)
	if f.err != nil || prefixLen <= 0 || length > uint64(len(f.b)-prefixLen) {
		f.fail("has a request that cannot be read")
		return nil
	}
	v := f.b[prefixLen : prefixLen+int(length)]
	f.b = f.b[prefixLen+int(length):]
	return v
}

// addedValue skips to the named version 2 field and returns its value, or "" if absent.
func (f *requestReader) addedValue(name string) string {
	for len(f.addedFields) > 0 {
		field := f.addedFields[0]
		f.addedFields = f.addedFields[1:]
		if field.omitTrailing && len(f.b) == 0 {
			continue
		}
		if v := f.next(); field.name == name {
			return string(v)
		}
	}
	return ""
}

// nextInt reads the next field as an integer.
func (f *requestReader) nextInt() int64 {
	v, err := strconv.ParseInt(string(f.next()), 10, 64)
	if err != nil {
		f.fail("has a request with a number that cannot be read")
	}
	return v
}

func (f *requestReader) fail(message string) {
	if f.err == nil {
		f.err = fmt.Errorf("%s", message)
	}
}

// expect records an error about the field unless ok is true.
func (f *requestReader) expect(field string, ok bool) {
	if !ok && f.err == nil {
		f.err = fmt.Errorf("has a request with a %s that its outcome does not follow from", field)
	}
}

// end checks that there are no extra fields and returns the first error.
func (f *requestReader) end() error {
	f.addedValue("") // skip the remaining version 2 fields
	if len(f.b) != 0 {
		f.fail("has a request with more fields than its operation")
	}
	return f.err
}
