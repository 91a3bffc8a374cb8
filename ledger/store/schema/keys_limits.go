package schema

import (
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Limit tables. Counters are kept per period. In the keys, window is the period's start time and created is the limit's
// creation time:
//
//	l, tenant, limit                                                    limit
//	c, h(…), tenant, limit, created, window, subject                    a subject's usage counter
//	s, tenant, limit, created, window                                   total allotted to a global limit's shares
//	s, tenant, limit, created, window, share                            one share
//	l, 1, tenant, limit                                                 number of times the limit was attached to a budget or wallet
//	l, 3, tenant, limit, region                                         amounts of a global limit exchanged with another region
//	l, 2, tenant, limit                                                 creation time of the last deleted limit with this name
//	l, 4, tenant, limit, subject                                        an exception that has a row of its own (format 6)
//	l, 5, key of a counter                                              the highest percentage announced for the counter (format 6)
//	l, 6, tenant, limit                                                 time of the newest setting that all regions have (format 6)
//
// A global limit applies to all subjects together. It is divided into shares with separate counters, so
// the buckets of a hot budget do not contend.
const (
	TableLimit = "l"
	TableCount = "c"
	TableShare = "s"
)

// Sub-tables of TableLimit.
const (
	limitExceptions = 4
	limitAlerted    = 5
	limitConfirmed  = 6
)

// Limit returns the key of a limit.
func (s *Keys) Limit(tenant, name string) Key { return s.Limits(tenant).Str(name) }

// Limits returns the key prefix of a tenant's limits.
func (s *Keys) Limits(tenant string) Key { return s.Table(TableLimit).Str(tenant) }

// Listed returns the key of the counter that increases whenever the named limit is attached to a budget or wallet.
func (s *Keys) Listed(tenant, name string) Key {
	return s.Table(TableLimit).Uint(1).Str(tenant).Str(name)
}

// Deleted returns the key that holds the creation time, in milliseconds, of the last deleted limit with this name.
func (s *Keys) Deleted(tenant, name string) Key {
	return s.Table(TableLimit).Uint(2).Str(tenant).Str(name)
}

// LimitMoved returns the key prefix of a global limit's [LimitMoved] rows.
func (s *Keys) LimitMoved(tenant, name string) Key {
	return s.Table(TableLimit).Uint(3).Str(tenant).Str(name)
}

// LimitAlerted returns the key of the count that holds the highest percentage announced for a counter.
func (s *Keys) LimitAlerted(counter []byte) Key {
	return append(s.Table(TableLimit).Uint(limitAlerted), s.Relative(counter)...)
}

// LimitConfirmed returns the key of the count that holds the time, in milliseconds, up to which all regions have a
// limit's settings.
func (s *Keys) LimitConfirmed(tenant, name string) Key {
	return s.Table(TableLimit).Uint(limitConfirmed).Str(tenant).Str(name)
}

// Shares is the maximum number of shares of a global limit, regardless of how many budgets and wallets use it.
const Shares = ledger.MaxBuckets

// ShareOf returns the number of the share of a global limit that bucket b uses. Within a budget, all buckets that serve
// orders get different shares.
func ShareOf(b ledger.BucketID) int {
	return int((ledger.Hash64(0, b.Budget.Tenant, b.Budget.Funder, b.Budget.Key) + uint64(b.Index)) % Shares)
}

// ShareSubject returns the subject under which a global limit counts a share's usage. It starts with a control
// character, so it cannot collide with a real subject.
func ShareSubject(share int) string { return shareSubjects[share] }

var shareSubjects = func() (all [Shares]string) {
	for i := range all {
		all[i] = "\x1f" + strconv.Itoa(i)
	}
	return all
}()

// SubjectOf returns the subject under which a limit counts an attempt's usage. For a global limit or a shared code, the
// subject is the share of the attempt's bucket. Otherwise it is made of the attempt's attribute values.
func SubjectOf(u *ledger.Use, a *ledger.Attempt) string {
	if u.Pooled() {
		return ShareSubject(ShareOf(a.Leg.Bucket))
	}
	return u.Subject(a.Attributes)
}

// Count returns the key of a subject's usage counter in u's period.
func (s *Keys) Count(tenant string, u *ledger.Use, subject string) Key {
	h := ledger.Hash64(uint64(UnixMilli(u.Window)), tenant, u.Limit, subject)
	return s.Table(TableCount).Uint(uint64(byte(h))).Str(tenant).window(u).Str(subject)
}

// Shares returns the key prefix of a global limit's shares in u's period. The prefix itself is the key of their
// total.
func (s *Keys) Shares(tenant string, u *ledger.Use) Key {
	return s.Table(TableShare).Str(tenant).window(u)
}

// Share returns the key of one share.
func (s *Keys) Share(tenant string, u *ledger.Use, share int) Key {
	return s.Shares(tenant, u).Uint(uint64(share))
}

// window appends the limit's name, its creation time and the start of u's period.
func (k Key) window(u *ledger.Use) Key {
	return k.Str(u.Limit).Uint(keyMillis(u.Created)).Uint(keyMillis(u.Window))
}

// CountOf parses a key built by Count.
func (s *Keys) CountOf(k []byte) (tenant string, u ledger.Use, subject string, err error) {
	r := s.Read(k, TableCount)
	r.Uint() // hash
	tenant = r.Str()
	u = r.use()
	subject = r.Str()
	return tenant, u, subject, r.End()
}

// ReadShare parses a key built by Share or Shares. For a key built by Shares, the returned share is 0.
func (s *Keys) ReadShare(k []byte) (tenant string, u ledger.Use, share int, err error) {
	r := s.Read(k, TableShare)
	tenant = r.Str()
	u = r.use()
	if len(r.B) > 0 {
		if share = int(r.Uint()); share >= Shares {
			return tenant, u, 0, ErrKey
		}
	}
	return tenant, u, share, r.End()
}

// use reads the elements that Key.window appends.
func (r *KeyReader) use() ledger.Use {
	return ledger.Use{Limit: r.Str(), Created: timeFromMillis(r.Uint()), Window: timeFromMillis(r.Uint())}
}

// timeFromMillis converts a key's timestamp to a time. 0 yields the zero time.
func timeFromMillis(ms uint64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(ms)).UTC()
}

// Share is the part of a global limit that a group of buckets may use in one period.
type Share struct {
	// Given is the amount allotted to the share. The amount used is kept in a separate counter.
	Given int64
	// Version is the limit's version at which Given was checked against the maximum.
	Version uint64
}

// EncodeShare encodes a share.
func EncodeShare(s *Share) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.svarint(s.Given)
	e.uvarint(s.Version)
	return e
}

// AwaitShare waits for v and decodes it as a share. It returns the zero value if the row is absent.
func AwaitShare(v kv.Value) (Share, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return Share{}, err
	}
	return DecodeShare(raw)
}

// DecodeShare decodes a share.
func DecodeShare(v []byte) (Share, error) {
	d := newDec(v)
	s := Share{Given: d.svarint(), Version: d.uvarint()}
	if err := d.end(); err != nil {
		return s, Corrupt("share of a limit", err)
	}
	return s, nil
}
