package blobstore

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
	blocks blockIndex
}

// source provides random access to a file's bytes.
type source interface {
	io.ReaderAt
	io.Closer
}

// open reads a file's header and index.
func open(src source, size int64, bufferBytes int) (*reader, error) {
	f, err := parquet.OpenFile(src, size, parquet.OptimisticRead(true), parquet.ReadBufferSize(bufferBytes))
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
		pages, err := r.keyPages(int64(r.header.Entries()), r.file.NumRows())
		if err != nil {
			yield(nil, err)
			return
		}
		pages = pagesUnder(pages, prefix)
		if len(pages) == 0 {
			return
		}

		for s, err := range lines[rawRow](ctx, r, pages[0].pos, pages[len(pages)-1].end) {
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
