package blobstore

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/archive"
)

// extension is the file name extension in the backend.
const extension = ".parquet"

// Files is an archive in one directory or bucket. It is safe for concurrent use.
type Files struct{ backend }

var _ archive.Files = (*Files)(nil)

// backend stores files by name. Its errors wrap fs.ErrExist and fs.ErrNotExist as archive.Files requires.
type backend interface {
	// temp creates a local file to pass to put.
	temp() (*os.File, error)
	// put stores a temporary file under name, unless that name exists.
	put(ctx context.Context, name string, f *os.File) error
	// replace stores a temporary file under an existing name. It may rename the temporary file.
	replace(ctx context.Context, name string, f *os.File) error
	get(ctx context.Context, name string) (src source, size int64, err error)
	// list returns all file names.
	list(ctx context.Context) ([]string, error)
}

// New returns the archive at location: a directory, or s3://BUCKET/PREFIX. Buckets use the standard AWS environment
// variables listed in docs/operate/archive.md. New sends no requests.
func New(location string, getenv func(string) string) (*Files, error) {
	if rest, ok := strings.CutPrefix(location, "s3://"); ok {
		b, err := newBucket(rest, getenv)
		if err != nil {
			return nil, fmt.Errorf("archive %s: %w", location, err)
		}
		return &Files{b}, nil
	}
	if location == "" || strings.Contains(location, "://") {
		return nil, fmt.Errorf("archive %q has no location (allowed: a directory, or s3://BUCKET/PREFIX)", location)
	}
	return &Files{localDir(location)}, nil
}

// Write implements archive.Files. It writes to a temporary file first, so that memory does not grow with the file.
func (f *Files) Write(ctx context.Context, name string, content archive.Source) (sealed archive.Sealed, err error) {
	temp, err := f.temp()
	if err != nil {
		return sealed, fmt.Errorf("create a temporary file: %w", err)
	}
	defer func() { err = errors.Join(err, temp.Close(), os.Remove(temp.Name())) }()
	attributes := &attributeWriter{backend: f.backend, header: *content.Header()}
	defer attributes.discard()
	h := sha256.New()
	buffer := bufio.NewWriterSize(io.MultiWriter(temp, h), 1<<20)
	if err := errors.Join(write(ctx, buffer, splitSource{content, attributes}), buffer.Flush()); err != nil {
		return sealed, err
	}
	if err := temp.Sync(); err != nil {
		return sealed, err
	}
	sealed.Digest = [32]byte(h.Sum(nil))
	if sealed.Size, err = temp.Seek(0, io.SeekCurrent); err != nil {
		return sealed, err
	}
	err = f.put(ctx, name, temp)
	if err == nil || errors.Is(err, fs.ErrExist) {
		if err := attributes.create(ctx, name); err != nil {
			return sealed, err
		}
	}
	// If the file already exists with the same content, the write counts as successful.
	if errors.Is(err, fs.ErrExist) {
		if existing, sumErr := f.Sum(ctx, name); sumErr != nil || existing == sealed {
			return sealed, sumErr
		}
	}
	return sealed, err
}

// Open implements archive.Files.
func (f *Files) Open(ctx context.Context, name string) (archive.File, error) {
	r, err := f.open(ctx, name)
	if err != nil {
		return nil, err
	}
	return joinedFile{r, f, name}, nil
}

func (f *Files) open(ctx context.Context, name string) (*reader, error) {
	src, size, err := f.get(ctx, name)
	if err != nil {
		return nil, err
	}
	r, err := open(src, size, bufferFor(name))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", name, err), src.Close())
	}
	return r, nil
}

// Sum returns the SHA-256 digest and the size of a stored file. It implements archive.Files.
func (f *Files) Sum(ctx context.Context, name string) (sealed archive.Sealed, err error) {
	src, size, err := f.get(ctx, name)
	if err != nil {
		return sealed, err
	}
	defer src.Close() //nolint:errcheck // read only
	return sum(src, size)
}

func sum(src io.ReaderAt, size int64) (archive.Sealed, error) {
	h := sha256.New()
	if _, err := io.CopyBuffer(h, io.NewSectionReader(src, 0, size), make([]byte, readBytes)); err != nil {
		return archive.Sealed{}, err
	}
	return archive.Sealed{Digest: [32]byte(h.Sum(nil)), Size: size}, nil
}

// Info describes a file, as read from its header.
type Info struct {
	Name string
	*archive.Header
	Entries int64 // number of ledger entries
	Size    int64 // in bytes
}

// List iterates over all files in name order. It stops at the first error.
func (f *Files) List(ctx context.Context) iter.Seq2[*Info, error] {
	return func(yield func(*Info, error) bool) {
		names, err := f.list(ctx)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, name := range names {
			info := &Info{Name: name}
			err := f.withFile(ctx, name, func(r *reader) error {
				info.Header, info.Entries, info.Size = r.header, int64(r.header.Entries()), r.file.Size()
				return nil
			})
			if !yield(info, err) || err != nil {
				return
			}
		}
	}
}
