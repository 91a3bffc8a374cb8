// Package reports reads a tenant's entries, orders, codes and roll-forwards for a period, from the store and the archive. It
// also keeps the log of administrative calls. It is not public API.
//
// A read takes many short transactions and passes its results to a callback, so its memory does not grow with the
// period. It is consistent nevertheless, because it first finalizes the cutoff in every budget that it covers, as a
// replay does. From then on the entries up to the cutoff are immutable, and both ends of the period are fixed
// sequence numbers in each bucket. Traffic and archiving continue meanwhile.
package reports
