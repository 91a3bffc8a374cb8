// Package bundles stores the outbox pointers of a batch that reaches many partitions in one row, a bundle, instead of one
// row each. The wallets of a flash sale would otherwise cost a write for each command.
//
// A bundled pointer keeps its partition and position, so cursors and the order of events are the same as without bundles.
// The readers of a partition merge its own rows with its part of each bundle.
//
// A bundle without a pointer for a partition gives it a filler: a pointer without events. So n bundles always yield n
// pointers, which bounds every read, and the cursors and trim points of all partitions pass every bundle.
//
// Bundles never change. Readers skip what their partition has trimmed, and a bundle is deleted once all trim points
// have reached its last pointer.
package bundles
