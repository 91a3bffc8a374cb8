package blobstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7"
)

// objects stores arbitrary files under slash-separated names.
type objects interface {
	// upload stores a file atomically and durably.
	upload(ctx context.Context, name string, content io.Reader, size int64) error
	download(ctx context.Context, name string, to io.Writer) error
	// sizes returns the size of each file by name. It may omit files that belong to no snapshot.
	sizes(ctx context.Context) (map[string]int64, error)
	// names lists the files of a directory, which need not exist. It may omit the names up to after.
	names(ctx context.Context, dir, after string) ([]string, error)
	discard(ctx context.Context, name string) error
	// makeDir creates a directory and its parents, unless they exist.
	makeDir(dir string) error
}

func (b *bucket) upload(ctx context.Context, name string, content io.Reader, size int64) error {
	key := path.Join(b.prefix, name)
	opt := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true}
	_, err := b.client.PutObject(ctx, b.name, key, content, size, opt)
	return b.wrapError("write", key, err)
}

func (b *bucket) download(ctx context.Context, name string, to io.Writer) error {
	key := path.Join(b.prefix, name)
	object, err := b.client.GetObject(ctx, b.name, key, minio.GetObjectOptions{})
	if err != nil {
		return b.wrapError("read", key, err)
	}
	defer object.Close() //nolint:errcheck // read only
	_, err = io.Copy(to, object)
	return b.wrapError("read", key, err)
}

func (b *bucket) sizes(ctx context.Context) (map[string]int64, error) {
	// A snapshot's name begins with its year, so this leaves out the many files of commits.
	sizes := map[string]int64{}
	return sizes, b.visit(ctx, "2", "", func(name string, size int64) { sizes[name] = size })
}

func (b *bucket) names(ctx context.Context, dir, after string) (names []string, err error) {
	err = b.visit(ctx, dir+"/", after, func(name string, _ int64) { names = append(names, path.Base(name)) })
	return names, err
}

// visit lists the files whose names begin with start. It skips those up to start+after.
func (b *bucket) visit(ctx context.Context, start, after string, found func(name string, size int64)) error {
	prefix := strings.TrimPrefix(b.prefix+"/", "/")
	opt := minio.ListObjectsOptions{Prefix: prefix + start, Recursive: true}
	if after != "" {
		opt.StartAfter = opt.Prefix + after
	}

	for o := range b.client.ListObjectsIter(ctx, b.name, opt) {
		if o.Err != nil {
			return b.wrapError("list", prefix, o.Err)
		}
		if !strings.HasSuffix(o.Key, "/") { // some servers list directories
			found(strings.TrimPrefix(o.Key, prefix), o.Size)
		}
	}
	return ctx.Err() // a cancelled listing just ends
}

func (b *bucket) discard(ctx context.Context, name string) error {
	key := path.Join(b.prefix, name)
	return b.wrapError("delete", key, b.client.RemoveObject(ctx, b.name, key, minio.RemoveObjectOptions{}))
}

// makeDir does nothing, because a bucket has no directories.
func (*bucket) makeDir(string) error { return nil }

func (d localDir) join(name string) string { return filepath.Join(string(d), filepath.FromSlash(name)) }

func (d localDir) makeDir(dir string) error { return os.MkdirAll(d.join(dir), dirMode) }

func (d localDir) upload(_ context.Context, name string, content io.Reader, _ int64) error {
	return d.fill(name, func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	})
}

// fill creates a file atomically and durably, with the content that write produces.
func (d localDir) fill(name string, write func(io.Writer) error) error {
	if err := d.makeDir(path.Dir(name)); err != nil {
		return err
	}
	f, err := os.OpenFile(d.join(name+".new"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileMode)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	err = os.Rename(f.Name(), d.join(name))
	for err == nil && name != "." {
		name = path.Dir(name)
		err = syncDir(d.join(name))
	}
	return err
}

func (d localDir) download(_ context.Context, name string, to io.Writer) error {
	f, err := os.Open(d.join(name))
	if err != nil {
		return err
	}
	_, err = io.Copy(to, f)
	return errors.Join(err, f.Close())
}

func (d localDir) sizes(ctx context.Context) (map[string]int64, error) {
	sizes := map[string]int64{}
	err := fs.WalkDir(os.DirFS(string(d)), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // nothing was uploaded yet, or another node is pruning
			return nil
		case err != nil || name == ".":
			return err
		case e.IsDir() && !uploadedFile.MatchString(name+"/"): // such as an unreadable lost+found
			return fs.SkipDir
		case e.IsDir():
			return ctx.Err()
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) { // a running upload has renamed it
			return nil
		}
		if err == nil {
			sizes[name] = info.Size()
		}
		return err
	})
	return sizes, err
}

func (d localDir) names(_ context.Context, dir, _ string) (names []string, err error) {
	entries, err := os.ReadDir(d.join(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

func (d localDir) discard(_ context.Context, name string) error {
	err := os.Remove(d.join(name))
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		_ = os.Remove(d.join(dir)) // succeeds once the directory is empty
	}
	return err
}
