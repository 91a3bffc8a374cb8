package backup

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/s2"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A piece is an S2 stream, whose blocks have checksums. It holds pieceMagic and then, for each commit, four big-endian
// numbers of eight bytes and the writes. The numbers are the previous version, the version, the Unix time in
// milliseconds and the length of the writes.
const (
	pieceMagic  = "coffer commits 1\n"
	headerBytes = 4 * 8
	nameLayout  = "2006-01-02T15-04-05.000Z"
)

// commit holds the writes of one sync of the engine.
type commit struct {
	previous, version kv.Version
	synced            time.Time
	writes            []byte
}

// piece is a file of commits. Its version and time are those of the last.
type piece struct {
	name    string
	version kv.Version
	synced  time.Time
}

// pieceName returns a name that sorts by version.
func pieceName(last commit) string {
	return fmt.Sprintf("%020d-%s", last.version, last.synced.UTC().Format(nameLayout))
}

func parsePiece(name string) (p piece, ok bool) {
	number, moment, _ := strings.Cut(name, "-")
	version, versionErr := strconv.ParseInt(number, 10, 64)
	synced, timeErr := time.Parse(nameLayout, moment)
	return piece{name, kv.Version(version), synced}, versionErr == nil && timeErr == nil
}

// encodePiece reuses the buffers of w.
func encodePiece(w *s2.Writer, commits []commit) ([]byte, error) {
	var out bytes.Buffer
	w.Reset(&out)
	_, _ = io.WriteString(w, pieceMagic) // Close returns the first error

	header := make([]byte, headerBytes)
	for _, c := range commits {
		binary.BigEndian.PutUint64(header, uint64(c.previous))
		binary.BigEndian.PutUint64(header[8:], uint64(c.version))
		binary.BigEndian.PutUint64(header[16:], uint64(c.synced.UnixMilli()))
		binary.BigEndian.PutUint64(header[24:], uint64(len(c.writes)))
		_, _ = w.Write(header)
		_, _ = w.Write(c.writes)
	}

	err := w.Close()
	return out.Bytes(), err
}

var errTruncated = errors.New("it does not end with the commit that its name states")

// decode returns all of the piece's commits, or none.
func (p piece) decode(content []byte) (commits []commit, err error) {
	rest, err := io.ReadAll(s2.NewReader(bytes.NewReader(content)))
	if err != nil {
		return nil, err
	}
	rest, ok := bytes.CutPrefix(rest, []byte(pieceMagic))
	if !ok {
		return nil, errors.New("it is no file of commits in this release's format")
	}

	for len(rest) >= headerBytes {
		header, body := rest[:headerBytes], rest[headerBytes:]
		size := binary.BigEndian.Uint64(header[24:])
		if size > uint64(len(body)) {
			return nil, errTruncated
		}

		commits = append(commits, commit{
			previous: kv.Version(binary.BigEndian.Uint64(header)),
			version:  kv.Version(binary.BigEndian.Uint64(header[8:])),
			synced:   time.UnixMilli(int64(binary.BigEndian.Uint64(header[16:]))).UTC(),
			writes:   body[:size],
		})
		rest = body[size:]
	}

	if len(commits) == 0 || commits[len(commits)-1].version != p.version {
		return nil, errTruncated
	}
	return commits, nil
}
