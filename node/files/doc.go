// Package files writes and reads archive files: Parquet, in a directory or an S3-compatible bucket.
// docs/operate/archive.md describes the format for other tools.
//
//	archive.Source ─▶ write ─▶ temporary file ─▶ backend.put (atomic)
//	archive.File   ◀─ reader ◀────────────────── backend.get
//
// # Rows
//
// A file has one row ([line]) per entry, bucket by bucket, followed by one row per attempt of each order. An entry's
// row number can therefore be computed, and an order is found through Parquet's page index.
//
// Each raw block or order from the store is kept in the last row derived from it, so a scan that starts at an entry
// reaches that entry's block first. [Files.Check] derives the columns from the raw rows again and compares them.
//
// Only order rows have attributes. An order is archived with its last entry, and earlier entries may be in earlier
// files. Attributes on entries would thus be incomplete, and sums by campaign wrong.
//
// # Determinism
//
// The same content produces the same bytes, given the same version of the compression library.
package files
