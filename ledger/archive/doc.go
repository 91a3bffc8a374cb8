// Package archive defines the contents of archive files and the interfaces between the store and file storage. It is
// pure and imports only ledger.
//
//	the store ──▶ Source ──▶ Files.Write ──▶ a file in a folder or a bucket
//	    ▲                                        │
//	    └───────────── File ◀── Files.Open ◀─────┘
//
// A file holds entries of one budget that are older than its retention period: a range of whole blocks per bucket, byte
// for byte as stored. The hash chain therefore runs through the file and continues in the store ([Cut]). The
// file also holds the orders whose last entry is in this or an earlier file.
//
// A file is written once. A writer that repeats the work, after a crash or concurrently, reuses the existing file. That
// is safe because blocks are immutable, and an order that changed in the meantime stays in the store. The store deletes
// rows only after a CHECKPOINT entry in the budget's ledger has recorded the file's digest, and only rows that it has
// read back from the file.
package archive
