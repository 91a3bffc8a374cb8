package blobstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Snapshots holds uploaded snapshots of embedded stores, in a directory or bucket. Each is a plain copy of the
// snapshot's directory, named TIME-STORE. The store's ID keeps a node that starts on a restored copy
// from pruning the original's snapshots.
type Snapshots struct{ place objects }

const (
	// sumsName is the file that marks a snapshot as complete. It is uploaded last and deleted first.
	sumsName    = "SHA256SUMS"
	takenLayout = "2006-01-02T15-04-05.000Z"
)

// uploadedFile matches a file of an upload, and captures the upload's name, time and store, and the file's name.
var uploadedFile = regexp.MustCompile(`^(([-0-9T.]{23}Z)-([0-9a-f]{12}))/(.*)$`)

// NewSnapshots returns the snapshots at a location of the kind that [New] accepts.
func NewSnapshots(location string, getenv func(string) string) (*Snapshots, error) {
	if rest, ok := strings.CutPrefix(location, "s3://"); ok {
		b, err := newBucket(rest, getenv)
		if err != nil {
			return nil, fmt.Errorf("snapshots at %s: %w", location, err)
		}
		return &Snapshots{b}, nil
	}
	if location == "" || strings.Contains(location, "://") {
		return nil, fmt.Errorf("the location of snapshots is %q (allowed: a directory, or s3://BUCKET/PREFIX)", location)
	}
	return &Snapshots{localDir(location)}, nil
}

// Upload describes an uploaded snapshot.
type Upload struct {
	Name     string
	Taken    time.Time
	Bytes    int64
	Complete bool

	store string
	files []string // sorted, which puts sumsName first
}

// List returns the uploads of all stores, newest first.
func (s *Snapshots) List(ctx context.Context) (uploads []Upload, err error) {
	sizes, err := s.place.sizes(ctx)
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	for _, key := range slices.Sorted(maps.Keys(sizes)) {
		m := uploadedFile.FindStringSubmatch(key)
		if m == nil {
			continue
		}
		name, store, file := m[1], m[3], m[4]
		taken, err := time.Parse(takenLayout, m[2])
		if err != nil || !filepath.IsLocal(file) {
			continue
		}
		if len(uploads) == 0 || uploads[len(uploads)-1].Name != name {
			uploads = append(uploads, Upload{Name: name, Taken: taken, store: store})
		}
		u := &uploads[len(uploads)-1]
		u.files = append(u.files, file)
		u.Bytes += sizes[key]
		u.Complete = u.Complete || file == sumsName
	}
	slices.Reverse(uploads)
	return uploads, nil
}

// Newest returns the time of a store's newest complete upload, or the zero time.
func (s *Snapshots) Newest(ctx context.Context, store string) (time.Time, error) {
	uploads, err := s.List(ctx)
	for _, u := range uploads {
		if u.store == store && u.Complete {
			return u.Taken, nil
		}
	}
	return time.Time{}, err
}

// Add uploads the snapshot in dir. The ID of its store has twelve hexadecimal digits.
func (s *Snapshots) Add(ctx context.Context, store string, taken time.Time, dir string) error {
	name := taken.UTC().Format(takenLayout) + "-" + store
	send := func(file string) error {
		f, err := os.Open(filepath.Join(dir, file))
		if err != nil {
			return err
		}
		defer f.Close() //nolint:errcheck // read only
		info, err := f.Stat()
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		return s.place.upload(ctx, path.Join(name, file), io.NewSectionReader(f, 0, info.Size()), info.Size())
	}
	err := fs.WalkDir(os.DirFS(dir), ".", func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || file == sumsName {
			return err
		}
		return send(file)
	})
	if err != nil {
		return err
	}
	return send(sumsName)
}

// Prune deletes a store's uploads, except for the newest keep complete ones and the commits since. The store must not be
// uploading a snapshot.
func (s *Snapshots) Prune(ctx context.Context, store string, keep int) error {
	uploads, err := s.List(ctx)
	if err != nil {
		return err
	}

	var oldest time.Time
	for _, u := range uploads {
		if u.store != store {
			continue
		}
		if u.Complete && keep > 0 {
			keep--
			oldest = u.Taken
			continue
		}
		if err := s.remove(ctx, u); err != nil {
			return err
		}
	}
	return s.Commits(store).Prune(ctx, oldest)
}

// PruneExtra deletes uploads that follow another within half an interval, oldest first, while the store has more than
// keep. It spares the newest. Without it, the snapshots after 24 crashes in an hour would displace those of a whole day.
func (s *Snapshots) PruneExtra(ctx context.Context, store string, keep int, interval time.Duration) error {
	uploads, err := s.List(ctx)
	uploads = slices.DeleteFunc(uploads, func(u Upload) bool { return u.store != store || !u.Complete })

	for i := len(uploads) - 2; i > 0 && len(uploads) > keep && err == nil; i-- {
		if uploads[i].Taken.Sub(uploads[i+1].Taken) < interval/2 {
			err = s.remove(ctx, uploads[i])
			uploads = slices.Delete(uploads, i, i+1)
		}
	}
	return err
}

func (s *Snapshots) remove(ctx context.Context, u Upload) error {
	for _, file := range u.files {
		if err := s.place.discard(ctx, path.Join(u.Name, file)); err != nil {
			return err
		}
	}
	return nil
}

// Download copies the files of a complete upload into dir. A restore verifies them.
func (s *Snapshots) Download(ctx context.Context, name, dir string) error {
	uploads, err := s.List(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(uploads, func(u Upload) bool { return u.Name == name && u.Complete })
	if i < 0 {
		return fmt.Errorf("there is no complete snapshot named %q; list them with coffer store snapshots", name)
	}
	for _, file := range uploads[i].files {
		fetch := func(w io.Writer) error { return s.place.download(ctx, path.Join(name, file), w) }
		if err := localDir(dir).fill(file, fetch); err != nil {
			return err
		}
	}
	return nil
}
