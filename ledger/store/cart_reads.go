package store

import (
	"bytes"
	"errors"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// errNotKept is the result of a new read from a [keptReads] that has ended.
var errNotKept = errors.New("the row was not read in the view's transaction")

// keptReads is a transaction whose point reads can outlast it.
type keptReads struct {
	kv.Tx
	values []*keptValue
	ended  bool
}

// keptValue is a point read. Once it is kept, it has its own copy of the result.
type keptValue struct {
	read   kv.Value // nil once it is kept
	bytes  []byte
	exists bool
}

func (v *keptValue) Wait() ([]byte, bool, error) {
	if v.read != nil {
		return v.read.Wait()
	}
	return v.bytes, v.exists, nil
}

func (k *keptReads) begin(tx kv.Tx) { *k = keptReads{Tx: tx, values: k.values[:0]} }

// keep waits for all point reads. It must be the last use of the transaction.
func (k *keptReads) keep() error {
	k.ended = true
	for _, v := range k.values {
		value, exists, err := v.read.Wait()
		if err != nil {
			return err
		}
		*v = keptValue{bytes: bytes.Clone(value), exists: exists}
	}
	return nil
}

func (k *keptReads) Synchronous() bool { return kv.IsSynchronous(k.Tx) }

func (k *keptReads) Snapshot() kv.Reader { return k }

func (k *keptReads) Get(key []byte) kv.Value {
	if k.ended {
		return notKeptValue{}
	}

	v := &keptValue{read: k.Tx.Snapshot().Get(key)}
	k.values = append(k.values, v)
	return v
}

func (k *keptReads) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	if k.ended {
		return notKeptRows{}
	}
	return k.Tx.Snapshot().Range(r, opt)
}

type notKeptValue struct{}

func (notKeptValue) Wait() ([]byte, bool, error) { return nil, false, errNotKept }

type notKeptRows struct{}

func (notKeptRows) Wait() ([]kv.KeyValue, bool, error) { return nil, false, errNotKept }
