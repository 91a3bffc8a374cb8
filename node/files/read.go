package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/parquet-go/parquet-go"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

const (
	// readBatchLines is the number of lines per read.
	readBatchLines = 64
	// readBytes is the read buffer size. With an S3 bucket, each refill of the buffer costs one request.
	readBytes = 1 << 20
)

// reader is an open file.
type reader struct {
	source
	file   *parquet.File
	header *archive.Header
}

// source provides random access to a file's bytes.
type source interface {
	io.ReaderAt
	io.Closer
}

// open reads a file's header and index.
func open(src source, size int64) (*reader, error) {
	f, err := parquet.OpenFile(src, size, parquet.OptimisticRead(true), parquet.ReadBufferSize(readBytes))
	if err != nil {
		return nil, fmt.Errorf("not a Parquet file, or damaged: %w", err)
	}
	text, ok := f.Lookup(headerKey)
	if !ok {
		return nil, fmt.Errorf("not an archive file: its metadata has no %s", headerKey)
	}
	h, err := parseHeader(text)
	if err != nil {
		return nil, fmt.Errorf("read its header: %w", err)
	}
	return &reader{source: src, file: f, header: h}, nil
}

// Header implements archive.File.
func (r *reader) Header() *archive.Header { return r.header }

// Blocks implements archive.File.
func (r *reader) Blocks(ctx context.Context, bucket uint16, entry uint64) iter.Seq2[*archive.Block, error] {
	firstLine := int64(0)
	for i := range r.header.Cuts {
		c := &r.header.Cuts[i]
		if c.Bucket != bucket {
			firstLine += int64(c.To - c.From + 1)
			continue
		}
		if entry < c.From || entry > c.To {
			break
		}
		pos, end := firstLine+int64(entry-c.From), firstLine+int64(c.To-c.From+1)
		return func(yield func(*archive.Block, error) bool) {
			for s, err := range lines[rawRow](ctx, r, pos, end) {
				if err != nil {
					yield(nil, err)
					return
				}
				if s.Key != nil && !yield(&archive.Block{Row: archive.Row{Key: s.Key, Value: s.Value}}, nil) {
					return
				}
			}
		}
	}
	return func(yield func(*archive.Block, error) bool) {
		yield(nil, fmt.Errorf("the file has no entry %d of bucket %d", entry, bucket))
	}
}

// Orders implements archive.File.
func (r *reader) Orders(ctx context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		pos, err := r.orderSearchStart(prefix)
		if err != nil {
			yield(nil, err)
			return
		}
		for s, err := range lines[rawRow](ctx, r, pos, r.file.NumRows()) {
			if err != nil {
				yield(nil, err)
				return
			}
			if s.Key == nil || bytes.Compare(s.Key, prefix) < 0 {
				continue
			}
			if !bytes.HasPrefix(s.Key, prefix) || !yield(orderOf(s), nil) {
				return
			}
		}
	}
}

func orderOf(s *rawRow) *archive.Order {
	o := &archive.Order{Row: archive.Row{Key: s.Key, Value: s.Value}}
	for _, m := range s.More {
		o.More = append(o.More, archive.Row(m))
	}
	return o
}

// orderSearchStart returns the line number at which to start searching for orders whose keys have the given prefix. It
// uses Parquet's page index, so the line may be somewhat before the first match.
func (r *reader) orderSearchStart(prefix []byte) (pos int64, err error) {
	keyColumn, _ := r.file.Schema().Lookup("stored_key")
	entryLines := int64(r.header.Entries()) // these lines come first and hold no orders, so they are skipped
	for _, g := range r.file.RowGroups() {
		if pos >= entryLines {
			keys, err := g.ColumnChunks()[keyColumn.ColumnIndex].ColumnIndex()
			if err != nil {
				return 0, err
			}
			offsets, err := g.ColumnChunks()[keyColumn.ColumnIndex].OffsetIndex()
			if err != nil {
				return 0, err
			}
			for p := range keys.NumPages() {
				if !keys.NullPage(p) && bytes.Compare(keys.MaxValue(p).ByteArray(), prefix) >= 0 {
					return pos + offsets.FirstRowIndex(p), nil
				}
			}
		}
		pos += g.NumRows()
	}
	return pos, nil
}

// lines iterates over the lines with numbers in [pos, end), reading only T's columns. Each value is valid until the
// next iteration.
func lines[T any](ctx context.Context, r *reader, pos, end int64) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		in := parquet.NewGenericReader[T](r.file)
		defer in.Close() //nolint:errcheck // read only
		err := in.SeekToRow(pos)
		for buf := make([]T, readBatchLines); err == nil && pos < end; {
			if err = ctx.Err(); err != nil {
				break
			}
			var n int
			clear(buf)
			if n, err = in.Read(buf[:min(int64(len(buf)), end-pos)]); n > 0 && errors.Is(err, io.EOF) {
				err = nil
			}
			for i := range n {
				if !yield(&buf[i], nil) {
					return
				}
			}
			pos += int64(n)
		}
		if err != nil {
			yield(nil, fmt.Errorf("read line %d of %d: %w", pos, end, err))
		}
	}
}
