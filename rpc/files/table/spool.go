package table

import (
	"archive/zip"
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/coffer-ledger/coffer/rpc/files/internal/workbook"
)

// Spool returns the path of a regular file that holds the named input, so that the input can be read more than once.
// If the name is a pipe, or "-" for standard input, Spool copies the input to a temporary file. A workbook is slow to
// read, so the lines of its sheet are copied too. The returned function deletes the copy.
func (f Format) Spool(name string) (regularPath string, remove func(), err error) {
	regularPath, remove, err = spoolPipe(name)
	if err != nil {
		return "", nil, err
	}

	archive := openWorkbook(regularPath)
	if archive == nil {
		return regularPath, remove, nil
	}
	remove()

	content, err := f.convertWorkbook(archive)
	if err != nil {
		return "", nil, err
	}
	return copyToTemp(content)
}

// openWorkbook returns nil for any other file. If that cannot be read, its reader says why.
func openWorkbook(path string) *zip.Reader {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // read only

	in := bufio.NewReader(file)
	if head, _ := in.Peek(4); string(head) != "PK\x03\x04" {
		return nil
	}

	archive, err := readZip(in)
	if err != nil || !workbook.Is(archive) {
		return nil
	}
	return archive
}

func spoolPipe(name string) (regularPath string, remove func(), err error) {
	if name == "-" {
		return copyToTemp(os.Stdin)
	}

	switch info, err := os.Stat(name); {
	case err != nil:
		return "", nil, err
	case info.IsDir():
		return "", nil, errors.New("it is a directory; specify a file")
	case info.Mode().IsRegular():
		return name, func() {}, nil
	}

	in, err := os.Open(name)
	if err != nil {
		return "", nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	return copyToTemp(in)
}

func copyToTemp(in io.Reader) (path string, remove func(), err error) {
	out, err := os.CreateTemp("", "coffer-input-")
	if err != nil {
		return "", nil, fmt.Errorf("copy the input to a temporary file: %w; set TMPDIR, or specify a regular CSV file", err)
	}
	remove = func() { _ = os.Remove(out.Name()) }

	n, err := io.Copy(out, io.LimitReader(in, maxSpoolBytes+1))
	err = errors.Join(err, out.Close())
	if err == nil && n > maxSpoolBytes {
		err = fmt.Errorf("piped input exceeds %d GiB; split the input", maxSpoolBytes>>30)
	}
	if err != nil {
		remove()
		return "", nil, err
	}
	return out.Name(), remove, nil
}
