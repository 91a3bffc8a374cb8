package evidence

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	caseFile = "case.json"
	sumsFile = "SHA256SUMS"
)

// row is the JSON form of a stored row, written one per line.
type row struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
}

// Writer writes an export to a directory. Call Create, then Add for each message of the stream, then Close.
type Writer struct {
	dir     string
	ledgers int      // number of ledger files started
	file    *os.File // the file being written
	buf     *bufio.Writer
	sum     hash.Hash       // checksum of the file being written
	sums    strings.Builder // content of sumsFile, with one line per finished file
}

// Create creates the directory and returns a Writer for it. The directory must not exist, so that exports are never
// mixed.
func Create(dir string) (*Writer, error) {
	if err := os.Mkdir(dir, 0o750); err != nil {
		return nil, fmt.Errorf("create evidence directory: %w", err)
	}
	return &Writer{dir: dir}, nil
}

// Add writes one message of an ExportCase stream.
func (w *Writer) Add(part *cofferv1.ExportCaseResponse) error {
	if c := part.GetCase(); c != nil {
		marshaler := client.JSON()
		marshaler.Multiline = true
		raw, err := marshaler.Marshal(c)
		if err := errors.Join(err, w.startFile(caseFile)); err != nil {
			return err
		}
		_, _ = w.buf.Write(append(raw, '\n')) // a write error is reported later, when finishFile flushes
	}
	for _, r := range part.GetRows() {
		if isBucket(r.GetKey()) { // a bucket row starts a new ledger
			w.ledgers++
			if err := w.startFile(fmt.Sprintf("ledger-%d.jsonl", w.ledgers)); err != nil {
				return err
			}
		}
		if w.buf == nil {
			return errors.New("write evidence: the server has sent a row that belongs to no ledger")
		}
		if err := json.NewEncoder(w.buf).Encode(row{r.GetKey(), r.GetValue()}); err != nil {
			return fmt.Errorf("write evidence: %w", err)
		}
	}
	return nil
}

func isBucket(key []byte) bool {
	k := new(schema.Keys).Read(key, schema.TableBucket)
	return k.Err == nil
}

// startFile finishes the current file and creates the next one.
func (w *Writer) startFile(name string) (err error) {
	if err := w.finishFile(); err != nil {
		return err
	}
	if w.file, err = os.OpenFile(filepath.Join(w.dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return fmt.Errorf("write evidence: %w", err)
	}
	w.sum = sha256.New()
	w.buf = bufio.NewWriter(io.MultiWriter(w.file, w.sum))
	return nil
}

func (w *Writer) finishFile() error {
	if w.file == nil {
		return nil
	}
	if err := errors.Join(w.buf.Flush(), w.file.Close()); err != nil {
		return fmt.Errorf("write evidence: %w", err)
	}
	fmt.Fprintf(&w.sums, "%x  %s\n", w.sum.Sum(nil), filepath.Base(w.file.Name()))
	return nil
}

// Close writes the checksum file and returns its SHA-256. Storing this fingerprint elsewhere makes any later change
// to the export detectable.
func (w *Writer) Close() (fingerprint string, err error) {
	if err := w.finishFile(); err != nil {
		return "", err
	}
	sums := []byte(w.sums.String())
	if err := os.WriteFile(filepath.Join(w.dir, sumsFile), sums, 0o600); err != nil {
		return "", fmt.Errorf("write evidence: %w", err)
	}
	return sha256Hex(sums), nil
}

func sha256Hex(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
