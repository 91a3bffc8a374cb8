// Package tabular streams rows as CSV or Parquet, in bounded memory.
//
// A row is a struct of string, int32 and int64 fields. Their parquet tags name the columns in every format:
//
//	type row struct {
//		Time        int64  `parquet:"time,timestamp(millisecond)"` // Unix milliseconds
//		OrderID     string `parquet:"order_id,optional"`           // the zero value is null, or an empty cell
//		Decimals    int32  `parquet:"decimals"`                    // decimal places of the amounts after it
//		AmountMinor int64  `parquet:"amount_minor"`
//	}
package tabular

import (
	"io"
	"time"

	"github.com/parquet-go/parquet-go"
)

// Format is a file format.
type Format uint8

// File formats. In both CSV formats, text that a spreadsheet would run as a formula gets a leading apostrophe, and so
// does text that already starts with an apostrophe.
const (
	// CSV follows RFC 4180, with amounts in minor units and RFC 3339 times.
	CSV Format = iota
	// Parquet holds every value unchanged.
	Parquet
	// Spreadsheet is CSV for opening in a spreadsheet application. It has a byte order mark, amounts in major units
	// and local times. Text that a spreadsheet would change, such as 007 or 1-2, also gets an apostrophe, unless its field
	// has the tag `tabular:"plain"`. An apostrophe is also inserted between a semicolon and a formula, because some locales
	// split cells there.
	Spreadsheet
)

// Extension returns the file name extension, with its dot.
func (f Format) Extension() string {
	if f == Parquet {
		return ".parquet"
	}
	return ".csv"
}

// ContentType returns the media type.
func (f Format) ContentType() string {
	if f == Parquet {
		return "application/vnd.apache.parquet"
	}
	return "text/csv; charset=utf-8"
}

// Writer writes rows of type T. It is not safe for concurrent use.
type Writer[T any] interface {
	// Write appends a row and does not retain it.
	Write(row *T) error
	// Close completes the file. It does not close the underlying writer.
	Close() error
}

// NewWriter returns a Writer to w. The CSV formats show times in zone.
func NewWriter[T any](w io.Writer, format Format, zone *time.Location) Writer[T] {
	if format != Parquet {
		return newCSVWriter[T](w, format == Spreadsheet, zone)
	}
	return &parquetWriter[T]{to: parquet.NewGenericWriter[T](w,
		parquet.Compression(&parquet.Zstd), parquet.MaxRowsPerRowGroup(rowGroupRows), parquet.DictionaryMaxBytes(dictionaryBytes))}
}

// Buffer sizes of a Parquet file. The writer holds one row group in memory.
const (
	batchRows       = 1024
	rowGroupRows    = 128 * batchRows
	dictionaryBytes = 1 << 20
)

type parquetWriter[T any] struct {
	to    *parquet.GenericWriter[T]
	batch []T
}

// Write implements Writer.
func (w *parquetWriter[T]) Write(row *T) error {
	if w.batch = append(w.batch, *row); len(w.batch) < batchRows {
		return nil
	}
	return w.flush()
}

func (w *parquetWriter[T]) flush() error {
	_, err := w.to.Write(w.batch)
	w.batch = w.batch[:0]
	return err
}

// Close implements Writer.
func (w *parquetWriter[T]) Close() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.to.Close()
}
