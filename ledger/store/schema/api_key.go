package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// tableAPIKey holds the table [APIKeys] (format 4).
	tableAPIKey = "y"
	// MetaAPIKeys names a row that gets a new random value whenever an API key is created, rotated or revoked.
	MetaAPIKeys = "api_keys"
	// maxAPIKeyItems bounds each list in a stored key.
	maxAPIKeyItems = 256
)

// APIKey is the credential of a service.
type APIKey struct {
	Tenant, Name string
	// ID is the public part of the key's tokens. It is unique across tenants.
	ID    string
	Roles []string
	// Budgets and Funders restrict the key, unless both are empty.
	Budgets, Funders []string
	// Rate is the maximum calls per second on each node, or 0 for no limit.
	Rate uint64
	// Secrets holds the current secret last, after those that a rotation has left valid for a while. Those without
	// a Sum have ended, and only record who has held the key.
	Secrets []APISecret
	// Rotation is the idempotency key of the latest rotation.
	Rotation string
	// All times but Created may be zero.
	Created, Expires, Revoked, LastUsed time.Time
}

// APISecret describes one token of an API key.
type APISecret struct {
	// Sum is the hash of the secret, and Person is who obtained it.
	Sum    [32]byte
	Person string
	// Ends is when the token expires, or zero for never.
	Ends time.Time
}

// APIKeys holds the API keys by tenant and name.
var APIKeys = &Table[APIKey]{
	Name: "API key",
	Layout: layout[APIKey](tableAPIKey,
		func(k *APIKey) *string { return &k.Tenant },
		func(k *APIKey) *string { return &k.Name }),
	Identify: func(k *APIKey) (string, string) { return k.Tenant, k.Name },
	Encode:   EncodeAPIKey,
	decode: func(_ *Keys, k *APIKey, row kv.KeyValue) (*APIKey, error) {
		return decodeAPIKey(*k, row.Value)
	},
}

// EncodeAPIKey encodes the fields of an API key that are not in its row's key.
func EncodeAPIKey(k *APIKey) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(k.ID)
	e.strs(k.Roles)
	e.strs(k.Budgets)
	e.strs(k.Funders)
	e.uvarint(k.Rate)
	e.uvarint(uint64(len(k.Secrets)))
	for _, s := range k.Secrets {
		e = append(e, s.Sum[:]...)
		e.str(s.Person)
		e.time(s.Ends)
	}
	e.str(k.Rotation)
	e.time(k.Created)
	e.time(k.Expires)
	e.time(k.Revoked)
	e.time(k.LastUsed)
	return e
}

func decodeAPIKey(k APIKey, v []byte) (*APIKey, error) {
	d := newDec(v)
	k.ID = d.str()
	k.Roles, k.Budgets, k.Funders = d.strs(maxAPIKeyItems), d.strs(maxAPIKeyItems), d.strs(maxAPIKeyItems)
	k.Rate = d.uvarint()
	for range d.bounded(maxAPIKeyItems) {
		k.Secrets = append(k.Secrets, APISecret{Sum: d.hash(), Person: d.str(), Ends: d.time()})
	}
	k.Rotation = d.str()
	k.Created, k.Expires, k.Revoked, k.LastUsed = d.time(), d.time(), d.time(), d.time()
	return &k, d.end()
}
