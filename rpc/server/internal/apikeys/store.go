// Package apikeys stores API keys, and keeps a copy of them in memory so that checking a key reads nothing.
//
//   - Every change writes a random version to one row. Nodes poll that row, and reload all keys when it differs. A
//     counter could repeat a value after a restore.
//   - An unknown token makes a node poll at once, so a new key works on every node immediately.
//   - A node that cannot read the store keeps its copy, so that budgets can still skip their benefit in an outage.
//   - Keys expire by the machine's clock, like the tokens of the file, and not by the ledger's test clock.
package apikeys

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// idPrefix starts the ID of every key.
	idPrefix = "key-"
	// maxKeys bounds a tenant's keys. At the bound, a new key displaces a revoked one.
	maxKeys = 1000
	// maxSecrets bounds the tokens of one key that are valid at the same time.
	maxSecrets = 8
	// maxFormerHolders bounds the people whom a key remembers after their tokens have ended.
	maxFormerHolders = 16
)

// Create stores a key for person and returns its token. It sets the ID and the secret of k.
func (r *Ring) Create(ctx context.Context, k *schema.APIKey, person string) (token string, err error) {
	k.ID = idPrefix + strings.ToLower(rand.Text()[:16])
	token, sum, err := access.New(k.ID)
	if err != nil {
		return "", err
	}
	k.Secrets = []schema.APISecret{{Sum: sum, Person: person, Ends: k.Expires}}
	return token, r.change(ctx, func(tx kv.Tx) error {
		all, err := r.list(tx, k.Tenant)
		if err != nil {
			return err
		}
		named := slices.IndexFunc(all, func(old schema.APIKey) bool { return old.Name == k.Name })
		revoked := slices.IndexFunc(all, func(old schema.APIKey) bool { return !old.Revoked.IsZero() })
		switch {
		case named >= 0 && all[named].ID == k.ID: // an earlier attempt of this transaction committed
			return nil
		case named >= 0 && all[named].Revoked.IsZero():
			return rejection(ledger.APIKeyExists, k.Name, "is the name of an existing key")
		case named >= 0, len(all) < maxKeys:
		case revoked < 0:
			return ledger.Invalid("name", k.Name, fmt.Sprint(maxKeys, " keys per tenant"), "is one too many; revoke a key")
		default:
			schema.APIKeys.Put(&r.db.Keys, tx, &all[revoked], nil)
		}
		schema.APIKeys.Put(&r.db.Keys, tx, nil, k)
		return nil
	})
}

// Rotation is a request for a new token.
type Rotation struct {
	Tenant, Name string
	// Person obtains the token. ID is an optional idempotency key.
	Person, ID string
	// Overlap is how long the earlier tokens remain valid.
	Overlap time.Duration
	// TTL is how long the key is valid from now. Zero keeps its expiry.
	TTL time.Duration
}

// Rotate gives a key a new token. A key that has expired needs a TTL.
func (r *Ring) Rotate(ctx context.Context, req Rotation) (rotated *schema.APIKey, token string, err error) {
	issued := map[access.Sum]string{} // by earlier attempts of the transaction, which may have committed
	rotated, err = r.update(ctx, req.Tenant, req.Name, func(k *schema.APIKey) error {
		now := time.Now()
		current := k.Secrets[len(k.Secrets)-1]
		expired := !k.Expires.IsZero() && !now.Before(k.Expires)

		token = issued[current.Sum]
		switch {
		case token != "":
			return nil
		case !k.Revoked.IsZero():
			return rejection(ledger.APIKeyNotFound, k.Name, "is revoked")
		case expired && req.TTL == 0:
			return &ledger.Rejection{
				Code: ledger.APIKeyNotFound, Field: "name", Value: ledger.Excerpt(k.Name), Message: "has expired",
				Instead: "rotate it with a new validity period, in ttl (coffer: --expires)",
			}
		case req.ID != "" && req.ID == k.Rotation:
			return rejection(ledger.APIKeyExists, k.Name, "was already rotated by this request")
		}

		overlap := req.Overlap
		if req.TTL != 0 {
			k.Expires = now.Add(req.TTL).Truncate(time.Millisecond)
			overlap = min(overlap, k.Expires.Sub(now))
		}

		former, valid := endSecrets(k.Secrets, now, overlap)
		if len(valid) >= maxSecrets {
			return ledger.Invalid("overlap", req.Overlap.String(), fmt.Sprint(maxSecrets, " tokens per key"),
				"would leave too many tokens valid")
		}
		if expired {
			// A service that still sends this token is refused as expired, so its alert lasts until it has the new one.
			former[len(former)-1].Sum = current.Sum
		}

		fresh, sum, err := access.New(k.ID)
		token, issued[sum], k.Rotation = fresh, fresh, req.ID
		k.Secrets = slices.Concat(former, valid, []schema.APISecret{{Sum: sum, Person: req.Person, Ends: k.Expires}})
		return err
	})
	return rotated, token, err
}

// endSecrets makes all secrets end within overlap, and returns those that are still valid. Of the others it keeps the
// latest of each person, without its hash; see [Key.Aliases].
func endSecrets(secrets []schema.APISecret, now time.Time, overlap time.Duration) (former, valid []schema.APISecret) {
	end := now.Add(overlap)
	for _, s := range secrets {
		if s.Ends.IsZero() || s.Ends.After(end) {
			s.Ends = end
		}
		if s.Ends.After(now) {
			valid = append(valid, s)
			continue
		}

		former = slices.DeleteFunc(former, func(old schema.APISecret) bool { return old.Person == s.Person })
		former = append(former, schema.APISecret{Person: s.Person, Ends: s.Ends})
	}
	return former[max(0, len(former)-maxFormerHolders):], valid
}

// Revoke ends a key. Revoking it again has no effect.
func (r *Ring) Revoke(ctx context.Context, tenant, name string) (*schema.APIKey, error) {
	return r.update(ctx, tenant, name, func(k *schema.APIKey) error {
		if k.Revoked.IsZero() {
			k.Revoked = time.Now().Truncate(time.Millisecond)
		}
		return nil
	})
}

// List returns a tenant's keys, ordered by name.
func (r *Ring) List(ctx context.Context, tenant string) (all []schema.APIKey, err error) {
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		all, err = r.list(tx, tenant)
		return err
	})
	return all, err
}

func (r *Ring) list(tx kv.Reader, tenant string) ([]schema.APIKey, error) {
	keys := &r.db.Keys
	return schema.APIKeys.DecodeAll(keys, tx.Range(schema.APIKeys.Prefix(keys, tenant).All(), kv.RangeOptions{}))
}

// get returns a key, or nil.
func (r *Ring) get(tx kv.Reader, tenant, name string) (*schema.APIKey, error) {
	keys := &r.db.Keys
	return schema.APIKeys.Lookup(keys, tx, schema.APIKeys.Key(keys, &schema.APIKey{Tenant: tenant, Name: name}))
}

// update applies edit to an existing key.
func (r *Ring) update(
	ctx context.Context, tenant, name string, edit func(*schema.APIKey) error,
) (k *schema.APIKey, err error) {
	err = r.change(ctx, func(tx kv.Tx) error {
		if k, err = r.get(tx, tenant, name); err != nil {
			return err
		}
		if k == nil {
			return rejection(ledger.APIKeyNotFound, name, "is not the name of a key")
		}
		if err := edit(k); err != nil {
			return err
		}
		schema.APIKeys.Put(&r.db.Keys, tx, nil, k)
		return nil
	})
	return k, err
}

// change runs a transaction that makes all nodes reload the keys, and this node at once.
func (r *Ring) change(ctx context.Context, write func(kv.Tx) error) error {
	err := r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(r.db.Keys.Meta(schema.MetaAPIKeys), []byte(rand.Text()))
		return write(tx)
	})
	if err == nil {
		_ = r.Refresh(ctx) // the change is stored, and the next poll tries again
	}
	return err
}

func rejection(code ledger.Code, name, message string) error {
	return &ledger.Rejection{Code: code, Field: "name", Value: ledger.Excerpt(name), Message: message}
}
