// Package blobstore writes and reads archive files: Parquet, in a directory or an S3-compatible bucket.
// docs/operate/archive.md describes the format for other tools. [Snapshots] keeps backups in such locations.
//
//	archive.Source ─▶ write ─▶ temporary file ─▶ backend.put (atomic)
//	archive.File   ◀─ reader ◀────────────────── backend.get
//
// # Rows
//
// A file has one row ([line]) per entry, bucket by bucket, followed by one row per attempt of each order. An entry's
// row number can therefore be computed, and an order is found through Parquet's page index.
//
// A shared file has no ranges in its header. Its blocks are in key order, and are found through the page index too.
//
// A file also keeps each block and order in the store's raw encoding, in the last of the rows derived from it. The
// first raw block that a scan finds at or after an entry's row is therefore the block that contains the entry.
// [Files.Check] derives the columns from the raw rows again and compares them.
//
// Only order rows have attributes; entry rows do not. An order is archived with its last entry, so its attributes are
// not at hand when its earlier entries go into earlier files. If only some entries had attributes, sums of entries by
// attribute would be wrong.
//
// # Attribute files
//
// An archive file holds anonymized orders. Their originals are in an attribute file beside it,
// which has the same columns and no entries. No digest covers that file, so an erasure can rewrite it. Readers take an
// original only if it differs from the verified order in nothing but attributes.
//
// # Determinism
//
// The same content produces the same bytes, given the same version of the compression library.
//
// An upload to S3 is staged in the temporary directory, and has the checksum that Object Lock requires.
package blobstore
