// Package archive defines the contents of archive files and the interfaces between the store and file storage. It is
// pure and imports only ledger.
//
//	the store ──▶ Source ──▶ Files.Write ──▶ a file in a directory or an object store
//	    ▲                                        │
//	    └───────────── File ◀── Files.Open ◀─────┘
//
// A file holds entries of one budget that are older than its retention period: a range of whole blocks per bucket, byte
// for byte as stored. The hash chain therefore runs through the file and continues in the store ([Cut]). The
// file also holds the orders whose last entry is in this or an earlier file.
//
// A tenant's wallets share files ([Shared]). Each wallet keeps its own chain. A list of them would be
// as large as their blocks, so there is none: the blocks are sorted by key, and readers search for it ([File.BlocksUnder]).
//
// A file is written only once. If a writer repeats the work, after a crash or concurrently with another writer, it
// reuses the existing file. Reuse is safe because blocks are immutable, and because an order that has changed since the
// file was written is not deleted from the store. The store deletes a row only after it has read the row back from the
// file, and after a CHECKPOINT entry in the budget's ledger has recorded the file's digest.
package archive
