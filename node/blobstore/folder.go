package blobstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// localDir stores files in a local directory.
type localDir string

// Archives and backups hold gift card codes, so other users get no access. Other tools read them through the group.
const (
	dirMode  = 0o750
	fileMode = 0o640
)

// maxSegment is the longest directory name on common file systems, in bytes.
const maxSegment = 255

// path returns a file's path, truncating overlong segments. Truncation is safe, because names are ASCII and each
// includes a unique file number.
func (d localDir) path(name string) string {
	segments := strings.Split(name, "/")
	for i, s := range segments {
		segments[i] = s[:min(len(s), maxSegment)]
	}
	return filepath.Join(string(d), withExtension(filepath.Join(segments...)))
}

// temp creates a file in d, so that put can hard-link it. The file has a name that list ignores.
func (d localDir) temp() (*os.File, error) {
	if err := os.MkdirAll(string(d), dirMode); err != nil {
		return nil, err
	}
	return os.CreateTemp(string(d), ".new-*")
}

// put hard-links the file to its name. Unlike a rename, a link never overwrites a file.
func (d localDir) put(_ context.Context, name string, f *os.File) error {
	path := d.path(name)
	if err := os.MkdirAll(filepath.Dir(path), dirMode); err != nil {
		return err
	}
	if err := f.Chmod(fileMode); err != nil {
		return err
	}
	linkErr := os.Link(f.Name(), path)
	if linkErr != nil && !errors.Is(linkErr, fs.ErrExist) {
		return linkErr
	}
	// Sync every directory on the path, because each may be new. Do so even if the link already existed: the process
	// that created it may have crashed before syncing.
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if err := syncDir(dir); err != nil {
			return err
		}
		if dir == filepath.Clean(string(d)) {
			return linkErr
		}
	}
}

func (d localDir) replace(_ context.Context, name string, f *os.File) error {
	if err := f.Chmod(fileMode); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), d.path(name)); err != nil {
		return err
	}
	d.removeAbandoned()
	return syncDir(filepath.Dir(d.path(name)))
}

// removeAbandoned deletes the temporary files that crashes have left, because they can hold erased attributes.
func (d localDir) removeAbandoned() {
	entries, _ := os.ReadDir(string(d))
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && strings.HasPrefix(e.Name(), ".new-") && time.Since(info.ModTime()) > 24*time.Hour {
			_ = os.Remove(filepath.Join(string(d), e.Name()))
		}
	}
}

// syncDir makes a directory's entries durable.
func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func (d localDir) get(_ context.Context, name string) (source, int64, error) {
	f, err := os.Open(d.path(name))
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (d localDir) list(ctx context.Context) (names []string, err error) {
	err = filepath.WalkDir(string(d), func(path string, e fs.DirEntry, err error) error {
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if name, ok := strings.CutSuffix(path, extension); ok && e.Type().IsRegular() {
			rel, err := filepath.Rel(string(d), name)
			names = append(names, filepath.ToSlash(rel))
			return err
		}
		return nil
	})
	return names, err
}
