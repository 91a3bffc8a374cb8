package blobstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"github.com/coffer-ledger/coffer/internal/redact"
)

// bucket stores files in an S3-compatible bucket.
type bucket struct {
	client       *minio.Client
	name, prefix string
	// verified is true once the server is known to honor If-None-Match.
	verified atomic.Bool
}

// newBucket parses BUCKET/PREFIX and reads the AWS environment variables.
func newBucket(location string, getenv func(string) string) (*bucket, error) {
	name, prefix, _ := strings.Cut(location, "/")
	if name == "" {
		return nil, errors.New("the bucket name is missing (allowed: s3://BUCKET/PREFIX)")
	}
	u, err := endpoint(getenv)
	if err != nil {
		return nil, err
	}
	creds, err := findCredentials(getenv)
	if err != nil {
		return nil, err
	}
	client, err := minio.New(u.Host, &minio.Options{Creds: creds, Secure: u.Scheme == "https", Region: region(getenv)})
	if err != nil {
		return nil, err
	}
	return &bucket{client: client, name: name, prefix: strings.Trim(prefix, "/")}, nil
}

// endpoint returns the server's URL. The client uses only its scheme and host, so with any other part, files would not
// go where the operator expects.
func endpoint(getenv func(string) string) (*url.URL, error) {
	text := cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com")
	u, err := url.Parse(text)
	valid := err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http")
	if !valid || !strings.EqualFold(strings.TrimSuffix(text, "/"), u.Scheme+"://"+u.Host) {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL is %.80q (allowed: a URL without a path, "+
			"such as https://s3.example.com; the bucket belongs in s3://BUCKET/PREFIX)", redact.URL(text))
	}
	return u, nil
}

func (b *bucket) key(name string) string { return withExtension(path.Join(b.prefix, name)) }

// temp creates a file in the system's temporary directory.
func (b *bucket) temp() (*os.File, error) { return os.CreateTemp("", "coffer-archive-*") }

// put uploads the file atomically, in a single request.
func (b *bucket) put(ctx context.Context, name string, f *os.File) error {
	if err := b.checkNoOverwrite(ctx); err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return b.create(ctx, b.key(name), io.NewSectionReader(f, 0, info.Size()), info.Size())
}

func (b *bucket) replace(ctx context.Context, name string, f *os.File) error {
	opt := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true}
	_, err := b.client.FPutObject(ctx, b.name, b.key(name), f.Name(), opt)
	return b.wrapError("write", b.key(name), err)
}

// create uploads an object, unless it already exists.
func (b *bucket) create(ctx context.Context, key string, body io.Reader, size int64) error {
	// Buckets with Object Lock reject uploads without a checksum.
	opt := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, ContentType: "application/vnd.apache.parquet"}
	opt.SetMatchETagExcept("*")
	_, err := b.client.PutObject(ctx, b.name, key, body, size, opt)
	return b.wrapError("write", key, err)
}

// markerName is the name of a text object that describes the bucket's contents.
const markerName = "coffer-archive.txt"

const markerText = "Files of a coffer archive. Never change or remove them: they hold the older entries of each ledger.\n"

// errOverwrites rejects a server on which two nodes could overwrite each other's files.
var errOverwrites = errors.New("the server ignores If-None-Match and could overwrite files; use a server that honors it, or a directory")

// checkNoOverwrite verifies that the server refuses to overwrite objects. It uploads the marker object up to twice and
// expects a refusal. Once the server has passed this test, later calls do nothing.
func (b *bucket) checkNoOverwrite(ctx context.Context) error {
	if b.verified.Load() {
		return nil
	}
	key := path.Join(b.prefix, markerName)
	for range 2 {
		err := b.create(ctx, key, strings.NewReader(markerText), int64(len(markerText)))
		if errors.Is(err, fs.ErrExist) {
			b.verified.Store(true)
			return nil
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("write s3://%s/%s: %w", b.name, key, errOverwrites)
}

// get opens the object. Each read is a range request.
func (b *bucket) get(ctx context.Context, name string) (source, int64, error) {
	object, err := b.client.GetObject(ctx, b.name, b.key(name), minio.GetObjectOptions{})
	if err != nil {
		return nil, 0, b.wrapError("read", b.key(name), err)
	}
	info, err := object.Stat()
	if err != nil {
		return nil, 0, errors.Join(b.wrapError("read", b.key(name), err), object.Close())
	}
	return object, info.Size, nil
}

func (b *bucket) list(ctx context.Context) (names []string, err error) {
	prefix := b.prefix
	if prefix != "" {
		prefix += "/"
	}
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if o.Err != nil {
			return nil, b.wrapError("list", prefix, o.Err)
		}
		if name, ok := strings.CutSuffix(o.Key, extension); ok {
			names = append(names, strings.TrimPrefix(name, prefix))
		}
	}
	return names, nil
}

// wrapError adds the object's URL to err, and maps it to fs.ErrNotExist or fs.ErrExist if applicable.
func (b *bucket) wrapError(op, key string, err error) error {
	if err == nil {
		return nil
	}
	resp := minio.ToErrorResponse(err)
	err = fmt.Errorf("%s s3://%s/%s: %w", op, b.name, key, err)
	switch {
	case resp.Code == minio.NoSuchKey:
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	case resp.StatusCode == http.StatusPreconditionFailed:
		return fmt.Errorf("%w: %w", fs.ErrExist, err)
	}
	return err
}
