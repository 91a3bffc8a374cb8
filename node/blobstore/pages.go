package blobstore

import (
	"bytes"
	"sort"
)

// keyPage is a page of the column stored_key: the lines in [pos, end), with their least and greatest key.
type keyPage struct {
	pos, end int64
	min, max []byte
}

// keyPages returns the pages with keys of the row groups that start at a line in [from, to).
func (r *reader) keyPages(from, to int64) (pages []keyPage, err error) {
	column, _ := r.file.Schema().Lookup("stored_key")
	var end int64
	for _, g := range r.file.RowGroups() {
		start := end
		end += g.NumRows()
		if start < from || start >= to {
			continue
		}

		chunk := g.ColumnChunks()[column.ColumnIndex]
		keys, err := chunk.ColumnIndex()
		if err != nil {
			return nil, err
		}
		offsets, err := chunk.OffsetIndex()
		if err != nil {
			return nil, err
		}

		for p := range keys.NumPages() {
			if keys.NullPage(p) {
				continue
			}
			page := keyPage{start + offsets.FirstRowIndex(p), end, keys.MinValue(p).ByteArray(), keys.MaxValue(p).ByteArray()}
			if p+1 < keys.NumPages() {
				page.end = start + offsets.FirstRowIndex(p+1)
			}
			pages = append(pages, page)
		}
	}
	return pages, nil
}

// pagesUnder returns the pages that may have keys with a prefix.
func pagesUnder(pages []keyPage, prefix []byte) []keyPage {
	first := sort.Search(len(pages), func(i int) bool { return bytes.Compare(pages[i].max, prefix) >= 0 })
	pages = pages[first:]
	return pages[:sort.Search(len(pages), func(i int) bool {
		return bytes.Compare(pages[i].min, prefix) > 0 && !bytes.HasPrefix(pages[i].min, prefix)
	})]
}
