// Package ingest reads the input files of the CLI: benefit imports, payment channel statements and order files.
// docs/files.md describes the formats for users. The shared table reader is in rpc/files/table.
//
//	file ─ Open ─▶ File ─▶ Importer ─ Execute ─▶ server
//	                 └──────────┴─▶ Rejects: malformed or rejected rows ─▶ Summary
//
// In an import, a bad row does not affect other rows, and an interrupted import can be rerun because accepted rows
// are replayed. Statement and Orders files are validated completely before use, because a missing row would change
// the conclusions drawn from the others.
package ingest
