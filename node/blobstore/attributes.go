package blobstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// attributesExtension ends the name of an attribute file. It is not .parquet, so that a query over all archive files
// does not count orders twice.
const attributesExtension = ".attributes"

// withExtension returns the name of an archive file or an attribute file in the backend.
func withExtension(name string) string {
	if strings.HasSuffix(name, attributesExtension) {
		return name
	}
	return name + extension
}

// attributeWriter writes an attribute file to a temporary file, which it creates when it needs it.
type attributeWriter struct {
	backend backend
	header  archive.Header
	temp    *os.File
	out     *writer
}

func (w *attributeWriter) start() (err error) {
	if w.temp != nil {
		return nil
	}
	if w.temp, err = w.backend.temp(); err != nil {
		return fmt.Errorf("create a temporary file: %w", err)
	}
	w.header.Cuts, w.header.Shared = nil, nil
	w.out, err = newWriter(w.temp, &w.header)
	return err
}

func (w *attributeWriter) add(row archive.Row, res *ledger.Reservation) error {
	if err := w.start(); err != nil {
		return err
	}
	return w.out.add(linesOfOrder(w.out.lines[:0], &archive.Order{Row: row}, res))
}

// finish makes the temporary file complete and durable.
func (w *attributeWriter) finish() error {
	if err := w.start(); err != nil {
		return err
	}
	return errors.Join(w.out.out.Close(), w.temp.Sync())
}

// create stores the file if it has any orders. It keeps an existing one, from which some may have been erased.
func (w *attributeWriter) create(ctx context.Context, name string) error {
	if w.temp == nil {
		return nil
	}
	if err := w.finish(); err != nil {
		return err
	}
	if err := w.backend.put(ctx, name+attributesExtension, w.temp); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

func (w *attributeWriter) discard() {
	if w.temp != nil {
		_ = w.temp.Close()           // it is synced or not needed
		_ = os.Remove(w.temp.Name()) // it may have been renamed
	}
}

// splitSource yields the anonymized orders of a source, and diverts the originals to an attribute file.
type splitSource struct {
	archive.Source
	attributes *attributeWriter
}

// Orders implements archive.Source.
func (s splitSource) Orders(ctx context.Context) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		for o, err := range s.Source.Orders(ctx) {
			if err == nil && o.Anonymized != nil {
				err = s.attributes.add(o.Row, o.Reservation)
				o = o.Anonymized
			}
			if !yield(o, err) || err != nil {
				return
			}
		}
	}
}

// originals iterates over the orders in the attribute file of an archive file, if there is one.
func (f *Files) originals(ctx context.Context, name string, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		err := f.withFile(ctx, name+attributesExtension, func(r *reader) error {
			if r.file.NumRows() > 0 {
				r.Orders(ctx, prefix)(yield)
			}
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			yield(nil, err)
		}
	}
}

// joinedFile is an archive file whose orders have the attributes from its attribute file.
type joinedFile struct {
	*reader
	files *Files
	name  string
}

// Orders implements archive.File.
func (j joinedFile) Orders(ctx context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		next, stop := iter.Pull2(j.files.originals(ctx, j.name, prefix))
		defer stop()
		var original *archive.Order
		more := true
		for o, err := range j.reader.Orders(ctx, prefix) {
			for err == nil && more && (original == nil || bytes.Compare(original.Key, o.Key) < 0) {
				original, err, more = next()
			}
			if err == nil && more && differsOnlyInAttributes(original, o) {
				o.Value = original.Value
			}
			if !yield(o, err) || err != nil {
				return
			}
		}
	}
}

// differsOnlyInAttributes keeps an attribute file, which no digest covers, from changing anything else about an order.
func differsOnlyInAttributes(original, verified *archive.Order) bool {
	if !bytes.Equal(original.Key, verified.Key) {
		return false
	}
	x := withoutAttributes(original)
	return x != nil && (bytes.Equal(x, verified.Value) || bytes.Equal(x, withoutAttributes(verified)))
}

// withoutAttributes encodes an order without the attributes that were kept or not yet erased, and without the ID of
// its erasure. It returns nil if the row is corrupt.
func withoutAttributes(o *archive.Order) []byte {
	res, err := new(schema.Keys).DecodeReservationRow(kv.KeyValue(o.Row))
	if err != nil {
		return nil
	}

	for i := range res.Attempts {
		a := &res.Attempts[i]
		if ledger.AttributeValue(a.Attributes, ledger.ErasedAttribute) != "" {
			// Anonymize replaces the mark only together with a personal attribute.
			a.Attributes = append(slices.Clip(a.Attributes), ledger.Attribute{Name: ledger.CustomerAttribute})
		}
		a.Anonymize(ledger.ErasedByPolicy, nil)
	}
	return schema.AppendReservation(nil, res)
}

// EditAttributes stores the orders of a file for which edit reports that it has changed their attributes, and returns
// their number. It may call edit twice for an order. The archive file itself does not change. Calls for one file must
// not overlap.
func (f *Files) EditAttributes(ctx context.Context, name string, edit func(*ledger.Reservation) bool) (changes int, err error) {
	filter := func(keep func(archive.Row, *ledger.Reservation) error) error {
		changes = 0
		for o, err := range f.originals(ctx, name, nil) {
			if err != nil {
				return err
			}
			res, err := new(schema.Keys).DecodeReservationRow(kv.KeyValue(o.Row))
			if err != nil {
				return err
			}

			row := o.Row
			if edit(res) {
				changes++
				row.Value = schema.AppendReservation(nil, res)
			}
			if err := keep(row, res); err != nil {
				return err
			}
		}
		return nil
	}
	if err := filter(func(archive.Row, *ledger.Reservation) error { return nil }); err != nil || changes == 0 {
		return 0, err
	}
	err = f.withFile(ctx, name+attributesExtension, func(r *reader) error {
		w := &attributeWriter{backend: f.backend, header: *r.header}
		defer w.discard()
		if err := filter(w.add); err != nil {
			return err
		}
		if err := errors.Join(w.finish(), ctx.Err()); err != nil {
			return err
		}
		return f.replace(ctx, name+attributesExtension, w.temp)
	})
	return changes, err
}
