package coupons

import (
	"context"
	"crypto/rand"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// knownSecret is the store's secret, and the engine's era in which it was read.
type knownSecret struct {
	secret coupon.Secret
	era    uint64
}

// cachedSecret returns nil unless the store still has the cached secret. No other node could find a code whose ID is
// derived from a secret that a failover or a restore has removed.
func (s *Store) cachedSecret() *coupon.Secret {
	known := s.secret.Load()
	if known == nil || known.era != kv.EraOf(s.db.KV) {
		return nil
	}
	return &known.secret
}

// ID returns the ID that a tenant's code with this text has or would have. It returns "" if the store has never had a
// code, and a rejection if text is not a valid code. Once the secret is cached, it reads nothing.
func (s *Store) ID(ctx context.Context, tenant, text string) (string, error) {
	canonical, rej := coupon.Canonical("code", text)
	if rej != nil {
		return "", rej
	}
	secret := s.cachedSecret()
	if secret == nil {
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			secret, err = s.SecretIn(r)
			return err
		})
		if err != nil || secret == nil {
			return "", err
		}
	}
	return secret.ID(tenant, canonical), nil
}

// SecretIn returns the key from which code IDs are derived, or nil if the store has never had a code. The key is cached
// after the first read.
func (s *Store) SecretIn(r kv.Reader) (*coupon.Secret, error) {
	if secret := s.cachedSecret(); secret != nil {
		return secret, nil
	}

	era := kv.EraOf(s.db.KV)
	raw, ok, err := r.Get(s.keys.Meta(schema.MetaCodeSecret)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	if len(raw) != len(coupon.Secret{}) {
		return nil, schema.Corrupt("code secret", schema.ErrValue)
	}
	secret := coupon.Secret(raw)
	s.secret.Store(&knownSecret{secret: secret, era: era})
	return &secret, nil
}

// EnsureSecret returns the store's secret, and creates it in tx if there is none. A new secret is not cached,
// because tx may not commit.
func (s *Store) EnsureSecret(tx kv.Tx) (*coupon.Secret, error) {
	if secret, err := s.SecretIn(tx); err != nil || secret != nil {
		return secret, err
	}
	var secret coupon.Secret
	rand.Read(secret[:])
	tx.Set(s.keys.Meta(schema.MetaCodeSecret), secret[:])
	return &secret, nil
}
