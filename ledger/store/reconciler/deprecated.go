package reconciler

// Part is the former name of [Batch].
//
// Deprecated: Use Batch.
type Part = Batch
