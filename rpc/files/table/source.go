package table

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/internal/workbook"
)

// Size limits for input files.
const (
	// MaxLineBytes limits a line, or a record that spans several lines.
	MaxLineBytes = 1 << 20

	maxSpoolBytes = 4 << 30  // limits the temporary copy of a pipe
	maxZipBytes   = 64 << 20 // limits a zip archive, which is held in memory
	// maxZipMembers limits the directory of an archive, which takes several times its size in memory.
	maxZipMembers = 1 << 16
	// maxWorkbookBytes limits an unpacked workbook.
	maxWorkbookBytes = 512 << 20
	// maxPackedBytes limits the compressed lines of a workbook. They outgrow the workbook if its cells repeat long texts.
	maxPackedBytes = 96 << 20
	// Once decompressed content exceeds ratioExemptBytes, it may be at most maxRatio times its compressed size. Real
	// exports have ratios below 50.
	ratioExemptBytes = 16 << 20
	maxRatio         = 250

	// sniffBytes is how much of a file is examined to detect its format and encoding.
	sniffBytes = 64 << 10
)

// Format describes how to unpack and decode a file. The zero value reads UTF-8 and UTF-16.
type Format struct {
	// Encoding names the character set, such as windows-1252. A byte order mark overrides it.
	Encoding string
	// DefaultEncoding is the fallback if Encoding is empty and the file is not recognizably UTF-8.
	DefaultEncoding string
	// ZipSkip excludes zip archive members whose names contain this string.
	ZipSkip string
	// WorkbookBytes, unless it is 0, replaces the limit on the size of an unpacked workbook.
	WorkbookBytes int64
	// Sheet names the sheet of a workbook. By default it is the only visible one with data. Other files have none to choose.
	Sheet string
}

// unsupported lists the signatures of binary formats that are recognized but not read.
var unsupported = []struct{ magic, advice string }{
	{"\xd0\xcf\x11\xe0", "it is an Excel workbook (xls, or an encrypted xlsx); save it as xlsx without a password, or as CSV"},
	{"%PDF-", "it is a PDF document; download the report as CSV"},
	{"BZh91AY", "it is compressed with bzip2; unpack it first"},
	{"\xfd7zXZ", "it is compressed with xz; unpack it first"},
	{"\x28\xb5\x2f\xfd", "it is compressed with zstd; unpack it first"},
	{"7z\xbc\xaf", "it is a 7z archive; unpack it first"},
	{"Rar!\x1a", "it is a rar archive; unpack it first"},
	{"PAR1\x15", "it is a Parquet file; export it as CSV"},
	{"PK\x03\x04", "it contains a zip archive or an Excel workbook (xlsx); unpack it first"},
	{"\x1f\x8b", "it is compressed twice; unpack it first"},
}

// Unpack returns the content of a plain file, a gzip file, or a zip archive with one file. It returns an Excel workbook
// (xlsx) as lines of typed cells, which a [Reader] reads.
func (f Format) Unpack(r io.Reader) (io.Reader, error) {
	compressed := &countingReader{r: r}
	in := bufio.NewReaderSize(compressed, sniffBytes)
	head, err := peek(in, 4)
	var content io.Reader
	switch {
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		if content, err = gzip.NewReader(in); err != nil {
			err = fmt.Errorf("it is not a complete gzip file: %w", err)
		}
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		content, err = f.unzip(in)
	}
	if err != nil {
		return nil, err
	}
	if content != nil {
		in = bufio.NewReaderSize(&decompressionLimiter{countingReader{r: content}, compressed}, sniffBytes)
	}
	if head, err = peek(in, 264); err != nil {
		return nil, err
	}
	for _, u := range unsupported {
		if bytes.HasPrefix(head, []byte(u.magic)) {
			return nil, errors.New(u.advice)
		}
	}
	if len(head) == 264 && string(head[257:263]) == "ustar\x00" || bytes.HasSuffix(head, []byte("ustar  ")) {
		return nil, errors.New("it is a tar archive; unpack it first")
	}
	return in, nil
}

// peek is like in.Peek but accepts an input shorter than n.
func peek(in *bufio.Reader, n int) ([]byte, error) {
	head, err := in.Peek(n)
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("it is truncated: %w", err)
	case errors.Is(err, io.EOF):
		return head, nil
	}
	return head, err
}

// readZip loads an archive into memory.
func readZip(in io.Reader) (*zip.Reader, error) {
	raw, err := io.ReadAll(io.LimitReader(in, maxZipBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(raw) > maxZipBytes:
		return nil, fmt.Errorf("the zip archive is larger than %d MiB; unpack it first, or save a workbook as CSV", maxZipBytes>>20)
	case bytes.Count(raw, []byte("PK\x01\x02")) > maxZipMembers: // each entry of the directory starts so
		return nil, fmt.Errorf("the zip archive contains more than %d files; unpack it first, or save a workbook as CSV", maxZipMembers)
	}

	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return nil, fmt.Errorf("it is not a complete zip archive: %w", err)
	}
	return archive, nil
}

// unzip opens the only data file of an archive. It rejects an archive with several data files, because their rows
// may overlap or leave gaps.
func (f Format) unzip(in io.Reader) (io.Reader, error) {
	archive, err := readZip(in)
	if err != nil {
		return nil, err
	}
	if workbook.Is(archive) {
		return f.convertWorkbook(archive)
	}

	var names []string
	var dataFile *zip.File
	for _, m := range archive.File {
		name, _ := Format{DefaultEncoding: f.DefaultEncoding}.Text([]byte(m.Name))
		switch {
		case name == "content.xml":
			return nil, errors.New("it is an OpenDocument file (ods); save it as xlsx or CSV")
		case m.FileInfo().IsDir(), strings.HasPrefix(path.Base(name), "."), f.ZipSkip != "" && strings.Contains(name, f.ZipSkip):
		default:
			names, dataFile = append(names, name), m
		}
	}
	if len(names) != 1 {
		return nil, fmt.Errorf("the zip archive contains %d files (%.200q); unpack it and import each file separately", len(names), strings.Join(names, ", "))
	}
	if dataFile.Flags&1 != 0 {
		return nil, errors.New("the zip archive is encrypted; unpack it first")
	}
	return dataFile.Open()
}

// convertWorkbook returns the lines of a workbook. Compressed, that takes about as much memory as the workbook, and the caller
// has no temporary files to close.
func (f Format) convertWorkbook(archive *zip.Reader) (io.Reader, error) {
	var packed packedLines
	out := gzip.NewWriter(&packed)

	err := workbook.Convert(out, archive, f.Sheet, cmp.Or(f.WorkbookBytes, maxWorkbookBytes))
	if err := cmp.Or(err, out.Close()); err != nil {
		return nil, err
	}
	return gzip.NewReader(io.MultiReader(packed.chunks...))
}

// packedLines holds up to maxPackedBytes in chunks, because a single buffer takes three times its size while it grows.
type packedLines struct {
	chunks []io.Reader
	size   int
}

func (l *packedLines) Write(p []byte) (int, error) {
	l.size += len(p)
	if l.size > maxPackedBytes {
		return 0, fmt.Errorf("its cells have more than %d MiB of text", maxPackedBytes>>20)
	}

	l.chunks = append(l.chunks, bytes.NewReader(bytes.Clone(p)))
	return len(p), nil
}

// countingReader counts the bytes read from r.
type countingReader struct {
	r io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// decompressionLimiter is a reader that fails if the compression ratio suggests a decompression bomb.
type decompressionLimiter struct {
	countingReader
	compressed *countingReader
}

func (e *decompressionLimiter) Read(p []byte) (int, error) {
	if e.n > ratioExemptBytes && e.n > maxRatio*e.compressed.n {
		return 0, fmt.Errorf("it unpacks to more than %d times its size; if that is expected, unpack it first", maxRatio)
	}
	return e.countingReader.Read(p)
}
