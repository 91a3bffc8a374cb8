package archive

// Cut is the former name of [EntryRange].
//
// Deprecated: Use EntryRange.
type Cut = EntryRange

// CutOf is the former name of [Header.RangeOf].
//
// Deprecated: Use RangeOf.
func (h *Header) CutOf(bucket uint16) *EntryRange { return h.RangeOf(bucket) }
