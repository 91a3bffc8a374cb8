// Package workbook reads one sheet of an Excel workbook (xlsx) as typed cells.
//
// [Convert] writes a line for each row, which is quick to read again and can be copied like any text file. [ParseLine]
// returns its cells.
//
// The parts are streamed, and all that is kept of them has a bound. The library would load them whole, so it only applies
// number formats.
package workbook

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Is reports whether a zip archive is a workbook.
func Is(archive *zip.Reader) bool {
	return slices.ContainsFunc(archive.File, func(part *zip.File) bool { return strings.HasPrefix(partKey(part.Name), "xl/") })
}

// Convert writes the named sheet, or else the only visible one with data. It fails if the workbook or the result has more
// than limit bytes when unpacked.
func Convert(out io.Writer, archive *zip.Reader, sheetName string, limit int64) error {
	if err := checkSize(archive, limit); err != nil {
		return err
	}

	b, err := openBook(archive)
	if err != nil {
		return damaged(err)
	}
	s, err := b.chooseSheet(sheetName)
	if err != nil {
		return err
	}

	o, err := s.outline()
	if err != nil {
		return damaged(err)
	}

	// The byte order mark keeps a reader from guessing the encoding.
	w := &rowWriter{sheet: s, outline: o, out: out, room: limit, line: []byte("\ufeff")}
	w.cells, w.merged = make([]Cell, o.width), make([]mergedCell, o.width)

	err = s.walk(visitor{row: w.startRow, cell: w.addCell})
	if err == nil {
		err = w.endRow()
	}

	switch {
	case errors.Is(err, errNoRoom):
		return tooLarge(limit)
	case err != nil:
		return damaged(err)
	}
	return nil
}

func damaged(err error) error {
	return fmt.Errorf("it is an Excel workbook (xlsx) that cannot be read (%w); save it again, or save the sheet as CSV", err)
}

func tooLarge(limit int64) error {
	return fmt.Errorf("the workbook unpacks to more than %d MiB; save the sheet as CSV", limit>>20)
}

// checkSize needs only the archive's directory, because package zip fails on a part that exceeds its declared size.
func checkSize(archive *zip.Reader, limit int64) error {
	var total int64
	for _, part := range archive.File {
		size := part.FileInfo().Size()
		if size < 0 || size > limit-total {
			return tooLarge(limit)
		}
		total += size
	}
	return nil
}

// chooseSheet rejects several sheets with data, because their rows may overlap or belong together.
func (b *book) chooseSheet(name string) (sheet, error) {
	if name != "" {
		i := slices.IndexFunc(b.sheets, func(s sheet) bool { return strings.EqualFold(strings.TrimSpace(s.name), strings.TrimSpace(name)) })
		if i < 0 {
			return sheet{}, fmt.Errorf("the workbook has no sheet %.40q (found: %.300q)", name, names(b.sheets))
		}
		return b.sheets[i], nil
	}

	filled, err := b.filledSheets(false)
	if err == nil && len(filled) == 0 {
		filled, err = b.filledSheets(true)
	}

	switch {
	case err != nil:
		return sheet{}, damaged(err)
	case len(filled) == 0:
		return sheet{}, errors.New("it is an Excel workbook (xlsx) without data")
	case len(filled) > 1:
		return sheet{}, fmt.Errorf("the workbook has %d sheets with data (%.300q); choose one with --sheet", len(filled), names(filled))
	}
	return filled[0], nil
}

func (b *book) filledSheets(hidden bool) (filled []sheet, _ error) {
	seen := map[*zip.File]bool{}
	for _, s := range b.sheets {
		if s.hidden != hidden || seen[s.part] {
			continue
		}
		seen[s.part] = true

		hasData, err := s.hasData()
		if err != nil {
			return nil, err
		}
		if hasData {
			filled = append(filled, s)
		}
	}
	return filled, nil
}

func names(sheets []sheet) string {
	var all []string
	for _, s := range sheets {
		all = append(all, s.name)
	}
	return strings.Join(all, ", ")
}

var errNoRoom = errors.New("no room")

type mergedCell struct {
	Cell
	lastRow int
}

// rowWriter writes a line for every row, including empty ones, so that lines have the numbers of their rows.
type rowWriter struct {
	sheet   sheet
	outline *outline
	out     io.Writer
	room    int64
	line    []byte
	// merged has the latest merged cell of each column.
	merged []mergedCell

	// These describe the current row. size is that of its text.
	row, size int
	hidden    bool
	cells     []Cell
}

func (w *rowWriter) startRow(row int, hidden bool) error {
	if err := w.endRow(); err != nil {
		return err
	}

	w.line = append(w.line, strings.Repeat("\n", row-w.row-1)...)
	w.row, w.hidden = row, hidden
	return nil
}

func (w *rowWriter) addCell(raw *rawCell) error {
	if raw.value == "" || raw.row <= w.merged[raw.column-1].lastRow {
		return nil
	}

	c, err := w.sheet.typed(raw)
	if err != nil {
		return fmt.Errorf("cell %s: %w", raw.name(), err)
	}
	w.cells[raw.column-1] = c

	if last, ok := w.outline.merges[position{int32(raw.column), int32(raw.row)}]; ok {
		c.Copy = true
		w.merged[raw.column-1] = mergedCell{c, int(last)}
	}
	return w.grow(c)
}

func (w *rowWriter) grow(c Cell) error {
	w.size += len(c.Shown) + 1
	if w.size > maxTokenBytes {
		return fmt.Errorf("row %d has more than %d MiB", w.row, maxTokenBytes>>20)
	}
	return nil
}

// endRow leaves a row empty if it has only the rest of merged cells.
func (w *rowWriter) endRow() error {
	switch {
	case w.row == 0:
		return nil
	case w.size == 0:
		w.line = append(w.line, '\n')
		return nil
	}

	for i, m := range w.merged {
		if w.row > m.lastRow {
			w.merged[i] = mergedCell{} // or each column could keep a whole row's text in memory
			continue
		}
		if w.cells[i] != (Cell{}) {
			continue
		}

		w.cells[i] = m.Cell
		if err := w.grow(m.Cell); err != nil {
			return err
		}
	}

	w.line = appendLine(w.line, w.cells, w.hidden)
	w.room -= int64(len(w.line))
	if w.room < 0 {
		return errNoRoom
	}

	_, err := w.out.Write(w.line)
	w.line, w.size = w.line[:0], 0
	clear(w.cells)
	return err
}
