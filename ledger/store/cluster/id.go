package cluster

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// StoreID returns twelve hexadecimal digits that tell this incarnation of this ledger from all others.
func (s *Cluster) StoreID(ctx context.Context) (id string, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		seed, err := s.ledgerID(tx)
		if err != nil {
			return err
		}
		incarnation, err := s.db.Incarnation(tx)
		sum := sha256.Sum256(binary.BigEndian.AppendUint64(slices.Clone(seed), incarnation))
		id = hex.EncodeToString(sum[:6])
		return err
	})
	return id, err
}

// ledgerID returns the random text that all incarnations of the ledger share.
func (s *Cluster) ledgerID(tx kv.Tx) ([]byte, error) {
	return s.readOrInitMeta(tx, schema.MetaID, []byte(rand.Text()))
}
