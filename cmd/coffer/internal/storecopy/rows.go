package storecopy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Bounds of a page, which is read in one transaction and written in another.
const (
	pageBytes   = 512 << 10
	minPageRows = 16
	maxPageRows = 2048
)

// pages visits the ledger's rows, starting at the key from. The visitor also gets the key at which to resume. All keys
// are without the prefix.
func (s *Side) pages(ctx context.Context, from []byte, visit func(rows []kv.KeyValue, next []byte) error) error {
	rest := s.all()
	if from != nil {
		rest.Begin = s.keys.Absolute(from)
	}
	for limit := minPageRows; ; {
		rows, err := s.page(ctx, rest, limit)
		if err != nil || len(rows) == 0 {
			return err
		}
		limit = min(max(2*len(rows), minPageRows), maxPageRows)
		next := kv.After(rows[len(rows)-1].Key)
		if err := visit(slices.DeleteFunc(rows, staysBehind), next); err != nil {
			return err
		}
		rest.Begin = s.keys.Absolute(next)
	}
}

func (s *Side) page(ctx context.Context, r kv.Range, limit int) (page []kv.KeyValue, err error) {
	err = kv.Read(ctx, s.db.KV, s.db.Tx, func(reader kv.Reader) error {
		rows, _, err := reader.Range(r, kv.RangeOptions{Limit: limit}).Wait()
		limit = minPageRows // for a retry: the rows may be too large to read so many in time
		page = nil
		size := 0
		for _, row := range rows {
			if size >= pageBytes {
				break
			}
			size += len(row.Key) + len(row.Value)
			page = append(page, kv.KeyValue{Key: slices.Clone(s.keys.Relative(row.Key)), Value: slices.Clone(row.Value)})
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", s.name, err)
	}
	return page, nil
}

// localKeys are the prefixes of the rows that describe a store and its nodes rather than the ledger.
var localKeys = func() []schema.Key {
	var k schema.Keys
	return []schema.Key{
		k.Meta(schema.MetaIncarnation), k.Meta(schema.MetaLive), k.Meta(schema.MetaMove), k.Meta(schema.MetaProbe),
		k.MembersOf(schema.MemberRows), k.MembersOf(schema.MemberDrain), k.MembersOf(schema.MemberFormat), k.MembersOf(schema.MemberHealth),
		k.Meta(schema.MetaPlace), k.MembersOf(schema.MemberBeats),
	}
}()

func staysBehind(row kv.KeyValue) bool {
	return slices.ContainsFunc(localKeys, func(k schema.Key) bool { return bytes.HasPrefix(row.Key, k) })
}

// Contents summarizes the rows of a ledger.
type Contents struct {
	Rows   uint64 `json:"rows"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

func (s *Side) contents(ctx context.Context, progress func(rows uint64)) (c Contents, err error) {
	h := sha256.New()
	err = s.pages(ctx, nil, func(rows []kv.KeyValue, _ []byte) error {
		for _, row := range rows {
			h.Write(fmt.Appendf(nil, "%d %d ", len(row.Key), len(row.Value)))
			h.Write(row.Key)
			h.Write(row.Value)
			c.Rows++
			c.Bytes += int64(len(row.Key) + len(row.Value))
		}
		progress(c.Rows)
		return nil
	})
	c.SHA256 = hex.EncodeToString(h.Sum(nil))
	return c, err
}
