// Package workbook converts the one table of an Excel workbook (xlsx) to CSV. It is not public API.
//
// Cells arrive as they are displayed, but without what depends on the viewer's locale: dates are in ISO 8601, and
// numbers have a decimal point and no thousands separators.
package workbook

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

const (
	// A sheet or a table of strings above streamedBytes is read from a temporary file.
	streamedBytes = 16 << 20
	// maxHeldBytes limits the other parts together, which are held in memory.
	maxHeldBytes = 64 << 20
)

// Is reports whether a zip archive is a workbook.
func Is(archive *zip.Reader) bool {
	return slices.ContainsFunc(archive.File, func(part *zip.File) bool { return strings.HasPrefix(part.Name, "xl/") })
}

// WriteCSV converts a workbook, unless it or its CSV has more than limit bytes when unpacked.
func WriteCSV(out io.Writer, raw []byte, limit int64) error {
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return err
	}
	if err := checkSize(archive, limit); err != nil {
		return err
	}

	shape, err := inspect(archive)
	if err != nil {
		return err
	}

	book, err := excelize.OpenReader(bytes.NewReader(raw), excelize.Options{UnzipXMLSizeLimit: streamedBytes})
	if book != nil {
		defer book.Close() //nolint:errcheck // only removes temporary files
	}
	if err != nil {
		return damaged(err)
	}

	sheet, err := onlySheet(book)
	if err != nil {
		return err
	}
	if err := neutralizeFormats(book); err != nil {
		return damaged(err)
	}
	return writeRows(out, rowsOf(book, sheet), shape, limit)
}

func damaged(err error) error {
	return fmt.Errorf("it is an Excel workbook (xlsx) that cannot be read (%w); save it again, or save the sheet as CSV", err)
}

func tooLarge(limit int64) error {
	return fmt.Errorf("the workbook unpacks to more than %d MiB; save the sheet as CSV", limit>>20)
}

// checkSize needs only the archive's directory, because package zip fails on a part that exceeds its declared size.
func checkSize(archive *zip.Reader, limit int64) error {
	var total, held int64
	for _, part := range archive.File {
		size := part.FileInfo().Size()
		if size < 0 || size > limit-total {
			return tooLarge(limit)
		}
		total += size

		canStream := strings.HasPrefix(part.Name, sheetFolder+"sheet") || part.Name == stringsPart
		if !canStream || size <= streamedBytes {
			held += size
		}
	}

	if held > maxHeldBytes {
		return fmt.Errorf("the workbook has more than %d MiB beside its table, such as pictures; save the sheet as CSV", maxHeldBytes>>20)
	}
	return nil
}

// onlySheet returns the sheet that has data. It rejects several, because their rows may overlap or belong together.
func onlySheet(book *excelize.File) (string, error) {
	var filled []string
	for _, sheet := range book.GetSheetList() {
		for cells, err := range rowsOf(book, sheet) {
			if err != nil {
				return "", damaged(err)
			}
			if strings.TrimSpace(strings.Join(cells, "")) != "" {
				filled = append(filled, sheet)
				break
			}
		}
	}

	switch len(filled) {
	case 0:
		return "", errors.New("it is an Excel workbook (xlsx) without data")
	case 1:
		return filled[0], nil
	}
	return "", fmt.Errorf("the workbook has %d sheets with data (%.300q); save each one that you need as a file of its own",
		len(filled), strings.Join(filled, ", "))
}

// rowsOf yields all rows of a sheet, including empty ones, so that lines have the numbers of their rows.
func rowsOf(book *excelize.File, sheet string) iter.Seq2[[]string, error] {
	return func(yield func([]string, error) bool) {
		rows, err := book.Rows(sheet)
		if err != nil {
			yield(nil, err)
			return
		}
		defer rows.Close() //nolint:errcheck // read only

		for rows.Next() {
			if !yield(rows.Columns()) {
				return
			}
		}
		if err := rows.Error(); err != nil {
			yield(nil, err)
		}
	}
}

// writeRows begins with a byte order mark and quotes every value, so that a reader guesses neither encoding nor separator.
func writeRows(out io.Writer, rows iter.Seq2[[]string, error], s *shape, limit int64) error {
	line, written := []byte("\ufeff"), int64(0)
	for cells, err := range rows {
		if err != nil {
			return damaged(err)
		}

		for i := range s.width {
			if i > 0 {
				line = append(line, ',')
			}
			if i < len(cells) && cells[i] != "" {
				line = append(line, `"`+strings.ReplaceAll(s.displayed(i, cells[i]), `"`, `""`)+`"`...)
			}
		}

		n, err := out.Write(append(line, '\n'))
		if err != nil {
			return err
		}

		line, written = line[:0], written+int64(n)
		if written > limit {
			return tooLarge(limit)
		}
	}
	return nil
}
