package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// AllExceptions returns the key prefix of the exceptions of all limits with [ledger.Limit.ExceptionRows] (format 6).
func (s *Keys) AllExceptions() Key { return s.Table(TableLimit).Uint(limitExceptions) }

// Exceptions returns the key prefix of one limit's exceptions. An exception's key adds its encoded subject.
func (s *Keys) Exceptions(tenant, limit string) Key { return s.AllExceptions().Str(tenant).Str(limit) }

// ExceptionOf parses the key of an exception.
func (s *Keys) ExceptionOf(key []byte) (tenant, limit, subject string, err error) {
	r := s.Read(key, TableLimit)
	r.expect(limitExceptions)
	tenant, limit, subject = r.Str(), r.Str(), r.Str()
	return tenant, limit, subject, CorruptIf("key of an exception", r.End())
}

// EncodeException encodes an exception without its subject, which is in the key.
func EncodeException(x *ledger.Exception) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.svarint(x.Max)
	e.time(x.Ends)
	return e
}

// DecodeException decodes an exception without its subject.
func DecodeException(v []byte) (*ledger.Exception, error) {
	d := newDec(v)
	x := &ledger.Exception{Max: d.svarint(), Ends: d.time()}
	if err := d.end(); err != nil {
		return nil, Corrupt("exception of a limit", err)
	}
	return x, nil
}

// DecodeExceptionRow decodes an exception of l with its subject.
func (s *Keys) DecodeExceptionRow(l *ledger.Limit, row kv.KeyValue) (*ledger.Exception, error) {
	_, _, subject, err := s.ExceptionOf(row.Key)
	if err != nil {
		return nil, err
	}

	x, err := DecodeException(row.Value)
	if err != nil {
		return nil, err
	}
	x.Subject = l.Attributes(subject)
	return x, nil
}
