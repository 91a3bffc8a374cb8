// Package memory keeps what a node must know about a shared store, and cannot ask that store. It imports
// ledger/store/cluster.
//
// The file is only a witness: one that is missing, damaged or out of date proves nothing, and the node serves without it.
// So it is overwritten in place, within one disk sector, and never synced.
package memory

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/cluster"
)

// fileBytes is the size to which the content is padded, so that it always covers the previous one.
const fileBytes = 512

// Content is what a node knew at its last heartbeat.
type Content struct {
	cluster.Seen
	// Time is the ledger's time, and Skew is how far the machine's clock was ahead of it.
	Time time.Time     `json:"time"`
	Skew time.Duration `json:"skew_ns"`
}

// File is one node's file. It is safe for concurrent use.
type File struct {
	Path string
	// Recalled is the content that the node's previous run has left.
	Recalled Content

	log zerolog.Logger

	mu      sync.Mutex
	failure error // of the last Save
}

// Open reads a node's file in dir. Each node has its own, because nodes that do not vote may share the directory.
func Open(dir, node string, log zerolog.Logger) *File {
	f := &File{Path: filepath.Join(dir, "witness-"+url.PathEscape(node)+".json"), log: log}

	text, err := os.ReadFile(f.Path)
	if err == nil {
		err = json.Unmarshal(text, &f.Recalled)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Recalled = Content{}
		log.Warn().Err(err).Str("file", f.Path).Msg("this start cannot notice a store that has gone back in time")
	}
	return f
}

// Save replaces the content. A failure stops nothing, and is reported by Warning.
func (f *File) Save(c Content) {
	f.mu.Lock()
	defer f.mu.Unlock()

	err := f.write(c)
	if err != nil && f.failure == nil {
		f.log.Warn().Err(err).Msg(unwritable)
	}
	f.failure = err
}

func (f *File) write(c Content) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(f.Path), 0o700); err != nil {
		return err
	}

	file, err := os.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%-*s\n", fileBytes-1, text)
	return errors.Join(err, file.Close())
}

const unwritable = "this node cannot write to cluster.data_dir, so it will not notice a store that has gone back in time"

// Warning is empty unless the last Save has failed. A nil File has none.
func (f *File) Warning() string {
	if f == nil {
		return ""
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failure == nil {
		return ""
	}
	return fmt.Sprintf("%s: %v", unwritable, f.failure)
}
