package folder

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A snapshot is a read-only copy of a store:
//
//	SNAPSHOT    the content of STORE, plus the time of the snapshot
//	data/       the engine's files
//	SHA256SUMS  checksums in the format of sha256sum -c
//
// SNAPSHOT is written first, so that a partial copy is never mistaken for a store. SHA256SUMS is written last and
// marks the snapshot as complete.
const (
	snapshotName = "SNAPSHOT"
	sumsName     = "SHA256SUMS"
	takenLayout  = "taken 2006-01-02T15:04:05.000Z"
	// nameLayout formats a time for the name of a directory.
	nameLayout = "2006-01-02T15-04-05.000Z"
)

// maxSnapshots is the maximum number of snapshots per directory. The number is limited because each snapshot keeps
// using the disk space of files that the store has since deleted, and a full disk stops the store.
const maxSnapshots = 100

// maxSumsBytes is the maximum size of SHA256SUMS. That file has a line of about 100 bytes for each table, and a table
// holds 2 MiB or more.
const maxSumsBytes = 64 << 20

// Errors from taking or using a snapshot, for use with errors.Is.
var (
	ErrNoSnapshot = errors.New("directory is not a snapshot of a store")
	ErrIncomplete = errors.New("the snapshot is not complete")
	ErrChanged    = errors.New("the snapshot was changed")
	ErrOccupied   = errors.New("directory is not empty")
	ErrSnapshots  = errors.New("too many snapshots in the directory")
)

// Snapshot is a copy of a store.
type Snapshot struct {
	Path  string
	Taken time.Time
	// Bytes is the total size of the files, including those shared with the store.
	Bytes int64
	files []fileSum
	fs    vfs.FS
}

// fileSum is the slash-separated name and SHA-256 of a snapshot file.
type fileSum struct{ name, sum string }

// BeginSnapshot creates a snapshot directory in dir. The caller must copy the engine's files to Data and then call
// Finish.
func BeginSnapshot(fsys vfs.FS, dir string, now time.Time) (*Snapshot, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		err = makeDir(fsys, dir)
	}
	if err != nil {
		return nil, WriteFault(err)
	}
	if len(names) >= maxSnapshots {
		return nil, fmt.Errorf("%w: %s contains %d, at most %d are allowed; remove old ones", ErrSnapshots, dir, len(names), maxSnapshots)
	}
	now = now.UTC()
	s := &Snapshot{Path: fsys.PathJoin(dir, now.Format(nameLayout)), Taken: now, fs: fsys}
	if _, err := fsys.Stat(s.Path); err == nil {
		return nil, &fs.PathError{Op: "make snapshot", Path: s.Path, Err: fs.ErrExist}
	}
	err = makeDir(fsys, s.Path)
	if err == nil {
		err = writeFile(fsys, s.pathOf(snapshotName), markerText()+now.Format(takenLayout)+"\n")
	}
	if err == nil {
		err = Sync(fsys, s.Path)
	}
	if err != nil {
		return nil, errors.Join(WriteFault(err), s.Remove())
	}
	return s, nil
}

// Data returns the path of the engine's directory within the snapshot.
func (s *Snapshot) Data() string { return s.pathOf(dataName) }

func (s *Snapshot) pathOf(name string) string { return s.fs.PathJoin(s.Path, filepath.FromSlash(name)) }

// Remove deletes the snapshot, even if it is incomplete.
func (s *Snapshot) Remove() error { return s.fs.RemoveAll(s.Path) }

// Finish computes the checksums of all files and writes SHA256SUMS. The files must already be durable. If progress is
// not nil, it is called with the number of bytes read so far and the total.
func (s *Snapshot) Finish(ctx context.Context, progress func(done, total int64)) error {
	names, err := s.fs.List(s.Data())
	if err != nil {
		return err
	}
	slices.Sort(names)
	s.files = []fileSum{{name: snapshotName}}
	for _, n := range names {
		s.files = append(s.files, fileSum{name: path.Join(dataName, n)})
	}
	if err := s.computeSize(); err != nil {
		return err
	}
	var text strings.Builder
	err = s.hashFiles(ctx, progress, func(f *fileSum, sum string) error {
		f.sum = sum
		fmt.Fprintf(&text, "%s  %s\n", sum, f.name)
		return nil
	})
	if err != nil {
		return err
	}
	if err := writeFile(s.fs, s.pathOf(sumsName+".new"), text.String()); err != nil {
		return err
	}
	return errors.Join(s.fs.Rename(s.pathOf(sumsName+".new"), s.pathOf(sumsName)), Sync(s.fs, s.Path))
}

// OpenSnapshot reads the metadata of the snapshot in dir. If a file is missing, it returns both the snapshot and an
// ErrIncomplete that identifies the file. Use Verify to check the contents.
func OpenSnapshot(fsys vfs.FS, dir string) (*Snapshot, error) {
	s := &Snapshot{Path: dir, fs: fsys}
	marker, err := readFile(fsys, s.pathOf(snapshotName), 256)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w: it has no file %s", dir, ErrNoSnapshot, snapshotName)
	}
	if err != nil {
		return nil, err
	}
	lines := strings.Split(marker, "\n")
	if s.Taken, err = time.Parse(takenLayout, lines[max(0, len(lines)-2)]); err != nil {
		return nil, fmt.Errorf("%s: %w: its file %s reads %.80q", dir, ErrNoSnapshot, snapshotName, marker)
	}
	sums, err := readFile(fsys, s.pathOf(sumsName), maxSumsBytes)
	if errors.Is(err, os.ErrNotExist) {
		return s, fmt.Errorf("%s: %w: %s, which is written last, is missing; remove the snapshot and take another one", dir, ErrIncomplete, sumsName)
	}
	if err != nil {
		return s, err
	}
	for line := range strings.Lines(sums) {
		sum, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if !ok || !filepath.IsLocal(filepath.FromSlash(name)) {
			return s, fmt.Errorf("%s: %w: its file %s has the line %.80q", dir, ErrChanged, sumsName, line)
		}
		s.files = append(s.files, fileSum{name, sum})
	}
	return s, s.computeSize()
}

// computeSize computes the total size of the files. It returns an error for the first missing file.
func (s *Snapshot) computeSize() error {
	s.Bytes = 0
	for _, f := range s.files {
		info, err := s.fs.Stat(s.pathOf(f.name))
		if errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%s: %w: %s is missing; restore it, or use another snapshot", s.Path, ErrIncomplete, f.name)
		}
		if err != nil {
			return err
		}
		s.Bytes += info.Size()
	}
	return nil
}

// Verify checks every file against its checksum and returns an error for the first mismatch.
func (s *Snapshot) Verify(ctx context.Context, progress func(done, total int64)) error {
	return s.hashFiles(ctx, progress, func(f *fileSum, sum string) error {
		if sum != f.sum {
			return fmt.Errorf("%s: %w: the SHA-256 of %s is %s, want %s; use another snapshot", s.Path, ErrChanged, f.name, sum, f.sum)
		}
		return nil
	})
}

// hashFiles calls visit with the SHA-256 of each file.
func (s *Snapshot) hashFiles(ctx context.Context, progress func(done, total int64), visit func(f *fileSum, sum string) error) error {
	var done int64
	for i := range s.files {
		f, err := s.fs.Open(s.pathOf(s.files[i].name), vfs.SequentialReadsOption)
		if err != nil {
			return err
		}
		h := sha256.New()
		_, err = io.Copy(h, readerFunc(func(p []byte) (int, error) {
			if err := ctx.Err(); err != nil {
				return 0, err
			}
			n, err := f.Read(p)
			if done += int64(n); progress != nil {
				progress(done, s.Bytes)
			}
			return n, err
		}))
		if err = errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("read %s: %w", s.pathOf(s.files[i].name), err)
		}
		if err := visit(&s.files[i], fmt.Sprintf("%x", h.Sum(nil))); err != nil {
			return err
		}
	}
	return nil
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// Snapshots returns the snapshots in dir, newest first. problems[i] is the error for snapshots[i], or nil. Entries that
// are not snapshots are skipped.
func Snapshots(fsys vfs.FS, dir string) (snapshots []*Snapshot, problems []error, err error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, nil, err
	}
	slices.Sort(names)
	slices.Reverse(names)
	for _, n := range names {
		if s, problem := OpenSnapshot(fsys, fsys.PathJoin(dir, n)); s != nil {
			snapshots, problems = append(snapshots, s), append(problems, problem)
		}
	}
	return snapshots, problems, nil
}
