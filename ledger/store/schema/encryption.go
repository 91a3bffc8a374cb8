package schema

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MetaEncryption names the metadata row that holds the [Encryption] (format 4). Below it, each node with a key file has
// a row with the ID of the key that it proposes.
const MetaEncryption = "encryption"

// Encryption records which keys the store's secret rows are encrypted with.
type Encryption struct {
	// Keys holds the IDs of the keys that rows may need. The first encrypts new values. It is empty in a plain store.
	Keys []string
	// Cursor, if not empty, is the relative key from which rows may still be plain or have an earlier key.
	Cursor []byte
}

// MaxEncryptionKeys is the number of keys that a key file may hold.
const MaxEncryptionKeys = 16

// EncodeEncryption encodes an Encryption.
func EncodeEncryption(s Encryption) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.strs(s.Keys)
	e.raw(s.Cursor)
	return e
}

// AwaitEncryption waits for v and decodes it. It returns the zero value if the row is absent.
func AwaitEncryption(v kv.Value) (Encryption, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return Encryption{}, err
	}
	d := newDec(raw)
	s := Encryption{Keys: d.strs(MaxEncryptionKeys), Cursor: d.raw()}
	return s, CorruptIf("encryption state", d.end())
}

// SecretTables lists, in key order, the tables that have secret rows.
var SecretTables = []string{
	tableMeta, TableTask, TableSink, TableRegion, TableSaga, TableCode, TablePayment, TableApproval, TableErasure,
}

// Secret reports whether a row is encrypted in a store with a key. Besides codes, sinks and channels, that holds for
// the rows that can quote them: sagas, their tasks, and approval requests. A region's address can have a password.
//
// Rows are classified by a key prefix, which Secret also returns, so that a scan can skip the others.
func (s *Keys) Secret(key []byte) (secret bool, prefix []byte) {
	rest, ours := bytes.CutPrefix(key, s.Prefix)
	k := KeyReader{B: rest}
	inSubTable := func(sub uint64) bool { return len(k.raw()) > 0 && k.Uint() == sub } // counters have no tenant
	switch string(k.raw()) {
	case tableMeta:
		secret = string(k.raw()) == MetaCodeSecret
	case TableSink:
		secret = k.Uint() == SinkRows
	case TableRegion:
		secret = k.Uint() == RegionRows
	case TableTask:
		secret = inSubTable(TaskRows)
	case TableSaga:
		secret = inSubTable(SagaRows)
	case TableCode:
		secret = inSubTable(codeRows)
	case TablePayment:
		secret = inSubTable(channelRows)
	case TableApproval:
		secret = inSubTable(ApprovalRows)
	case TableErasure:
		secret = k.Uint() == erasureRows
	}
	if !ours || k.Err != nil {
		return false, key
	}
	return secret, key[:len(key)-len(k.B)]
}
