// Package sums keeps the totals from which a report is read without visiting each wallet or order.
//
//	outbox ──▶ the order index's follower ──▶ Follow ──┐
//	                                                   ├──▶ cursor per bucket, rows per span of time ──▶ Read
//	backfill, and buckets that are queued ──▶ Work ────┘
//
// Sums are derived from blocks and receipts, and cost a command nothing.
//
// # Rows
//
// A row holds what the blocks of one span of time have changed in one group: a campaign, a funder's wallets or gift cards
// in one currency, a funder's share of their payments, or what a campaign has sold in one currency.
// Each block is added to spans of five lengths, from a millisecond
// to 32 days, so a few hundred rows cover any period. The days of every time zone begin on a quarter of an hour, so
// shorter spans are deleted after [FineRetention]. Milliseconds are appended in runs, and other rows change by atomic adds,
// so partitions never conflict.
//
// Once a wallet has books in money, its blocks go to a group whose rows also have their flows. So revenue costs no further
// write, and the other groups keep what wallets held before. A block adds to an earlier time than its own only in the groups
// of ended credits, which no other figure includes.
//
// # Cursors
//
// A bucket's cursor records how far it has been added, and changes in the same transaction as the rows. So each block
// counts once, whoever brings it. A block that does not continue its cursor queues the bucket for [Store.Work], which reads
// the ledger itself, including the archive.
//
// A wallet's first code tells its cursor where it becomes a gift card; see [StartCards]. If it is one from its creation,
// the code queues it instead, and its history moves to the gift cards.
//
// # When sums cannot answer
//
// [Store.Read] returns nothing rather than a doubtful figure, and the caller replays the ledger: during the backfill, if a
// bucket cannot be read, for a boundary within a deleted span or a backward step of the clock, and if a total may
// overflow.
package sums
