package db

import (
	"context"
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Page is a request for one page of a list.
type Page struct {
	// Size is the number of items, at most MaxPageSize; 0 means DefaultPageSize.
	Size int
	// Token is the NextToken of the previous page, or empty for the first page. A token from another list or tenant
	// is rejected with BAD_PAGE_TOKEN.
	Token string
}

// The default and maximum page sizes.
const (
	DefaultPageSize = 100
	MaxPageSize     = 1000
)

// PageToken returns the token for the page after key k. The token contains the key without the store prefix, and a
// checksum of the key and the list's name, so that malformed tokens and tokens from other lists or tenants are
// rejected. Even a forged token cannot reach outside the list's key range, which ParsePage checks.
func (s *DB) PageToken(list string, k []byte) string {
	body := s.Keys.Relative(k)
	sum := crc32.NewIEEE()
	_, _ = sum.Write([]byte(list))
	_, _ = sum.Write([]byte{0})
	_, _ = sum.Write(body)
	return base64.RawURLEncoding.EncodeToString(append(sum.Sum(nil), body...))
}

// OpenPage returns the part of rng after the page token, and the page size.
func (s *DB) OpenPage(p Page, list string, rng kv.Range) (kv.Range, int, error) {
	last, size, err := s.ParsePage(p, list, rng)
	if err == nil && last != nil {
		rng.Begin = kv.After(last)
	}
	return rng, size, err
}

// ParsePage returns the last key of the previous page (nil for the first page) and the page size.
func (s *DB) ParsePage(p Page, list string, rng kv.Range) (last []byte, size int, err error) {
	size = p.Size
	switch {
	case size == 0:
		size = DefaultPageSize
	case size < 0 || size > MaxPageSize:
		return nil, 0, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "page_size", Value: fmt.Sprint(size),
			Limit: fmt.Sprintf("1 to %d", MaxPageSize), Message: "is out of range",
		}
	}
	if p.Token == "" {
		return nil, size, nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(p.Token)
	if err != nil || len(raw) <= 4 {
		return nil, 0, BadToken(p.Token)
	}
	k := s.Keys.Absolute(raw[4:])
	if s.PageToken(list, k) != p.Token || string(k) < string(rng.Begin) || string(k) >= string(rng.End) {
		return nil, 0, BadToken(p.Token)
	}
	return k, size, nil
}

// BadToken returns the rejection for a page token that the list did not issue.
func BadToken(t string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.BadPageToken, Field: "page_token", Value: fmt.Sprintf("%.40q", t),
		Limit: "a token from the same list", Message: "was not issued by this list",
	}
}

// FirstItems returns the first page from p on that has an item, or else the last page, so that a filter does not answer
// "nothing" while there is something. Rather than miss the caller's deadline, it returns an empty page with a token once
// half of the time is used.
func FirstItems[T any](ctx context.Context, p Page, read func(Page) ([]T, string, error)) ([]T, string, error) {
	began := time.Now()
	deadline, hasDeadline := ctx.Deadline()
	for {
		items, next, err := read(p)
		outOfTime := hasDeadline && time.Since(began) > time.Until(deadline)
		if err != nil || len(items) > 0 || next == "" || outOfTime {
			return items, next, err
		}
		p.Token = next
	}
}
