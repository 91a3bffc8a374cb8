// Package sagas stores sagas, and enqueues their queue steps in the same transaction. The rules live in ledger/saga and
// the service in shard/sagas.
package sagas
