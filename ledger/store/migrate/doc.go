// Package migrate brings the rows of older releases into the shape that today's rules expect. Apart from the decoders
// and the audit, it is the only code that knows the formats before [schema.OldestFormat].
//
// A migration has two parts:
//
//  1. [Migration.Prepare] gives an older store the oldest format that nodes serve, in one transaction. All nodes
//     must have stopped, and no older release can write afterwards.
//  2. [Migration.Run] takes the steps in steps.go, in order. A step reads a range of keys in pages, and saves its
//     cursor in the transaction that writes a page. A migration that is killed therefore resumes where it was.
//
// Progress is tracked by step and not by format, because earlier releases raised a store first and converted its rows
// later, or only when a command touched them.
//
// A step may run beside nodes that serve the store's format. Those on which commands depend finish before a node of this
// release serves. The others run while nodes serve, once the store has the format that they write.
//
// The raise to format 11 is followed by steps that only open cases; see reviews.go.
//
// History stays as it is: no step rewrites a block, an archive file, or the payers of a charge, and a correction is a new
// block. Indexes that "coffer store reindex" can drop are built in the background, and have no step.
package migrate
