package access

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// Prefix begins every token.
	Prefix = "coffer_"
	// EveryTenant is the tenant of a token that covers all tenants.
	EveryTenant = ledger.EveryTenant
	// MaxIDBytes bounds the id of a token.
	MaxIDBytes = 64
	// secretBytes is the number of random bytes in a secret; secretLen is its encoded length.
	secretBytes = 32
	secretLen   = (secretBytes*8 + 5) / 6
)

// Sum is the SHA-256 of a token's encoded secret.
type Sum [sha256.Size]byte

// Entry is one token's record in the token file.
type Entry struct {
	// ID identifies the token in logs and errors.
	ID string
	// Tenant is the token's tenant, or EveryTenant.
	Tenant string
	Roles  Roles
	Sum    Sum
	// Person is the token's owner. If empty, the ID is used.
	Person string
	// NotAfter is the expiry time, or zero for none.
	NotAfter time.Time
	// Comment is a free-form note.
	Comment string
}

// Everywhere reports whether the token covers all tenants.
func (e *Entry) Everywhere() bool { return e.Tenant == EveryTenant }

// Holder returns the token's owner, or its ID if it has none. All of a person's tokens have the same holder, so that
// nobody can approve their own request with a second token.
func (e *Entry) Holder() string { return cmp.Or(e.Person, e.ID) }

// Expired reports whether the token has expired at now.
func (e *Entry) Expired(now time.Time) bool { return !e.NotAfter.IsZero() && !now.Before(e.NotAfter) }

// New generates a token and returns it with the hash to store in the file. The token cannot be recovered from the
// hash.
func New(id string) (token string, sum Sum, err error) {
	if !validID(id) {
		return "", Sum{}, fmt.Errorf("id is %s (allowed: %s)", redacted(id), idRule)
	}
	var raw [secretBytes]byte
	_, _ = rand.Read(raw[:]) // never fails
	secret := base64.RawURLEncoding.EncodeToString(raw[:])
	return Prefix + id + "_" + secret, sha256.Sum256([]byte(secret)), nil
}

// split splits a token into ID and secret. ok reports whether it is well formed.
func split(token string) (id, secret string, ok bool) {
	rest, ok := strings.CutPrefix(token, Prefix)
	if !ok {
		return "", "", false
	}
	id, secret, ok = strings.Cut(rest, "_")
	return id, secret, ok && len(secret) == secretLen && validID(id)
}

// IDOf returns the unverified ID in a token, or "" if the token is malformed. Use it only for logging.
func IDOf(token string) string {
	id, _, ok := split(token)
	if !ok {
		return ""
	}
	return id
}

// Set holds the tokens of one file. It is immutable and safe for concurrent use.
type Set struct {
	entries []Entry
	byID    map[string]*Entry
}

// Entries returns the tokens in file order. The caller must not modify them.
func (s *Set) Entries() []Entry { return s.entries }

// Find returns the entry for a token, or nil. It does not check expiry. It costs one map lookup and one SHA-256, and
// does not allocate.
func (s *Set) Find(token string) *Entry { return s.Holder(Hash(token)) }

// ByID returns the entry with an ID, or nil. It authenticates nobody.
func (s *Set) ByID(id string) *Entry { return s.byID[id] }

// Hash returns a token's ID and the hash of its secret. The ID is empty if the token is malformed.
func Hash(token string) (string, Sum) {
	id, secret, ok := split(token)
	if !ok {
		return "", Sum{}
	}
	var text [secretLen]byte // []byte(secret) would allocate
	copy(text[:], secret)
	return id, sha256.Sum256(text[:])
}

// IsJWT reports whether a token has the form of a JWT.
func IsJWT(token string) bool { return strings.HasPrefix(token, "e") && strings.Count(token, ".") == 2 }

// Holder looks up a token by its ID and the hash of its secret, and returns its entry or nil. It is like Find for a
// caller that no longer has the secret, such as a console session.
func (s *Set) Holder(id string, sum Sum) *Entry {
	if e := s.byID[id]; e != nil && subtle.ConstantTimeCompare(sum[:], e.Sum[:]) == 1 {
		return e
	}
	return nil
}

const (
	idRule     = "1 to 64 lowercase letters, digits and hyphens"
	personRule = "1 to 128 bytes, such as ana@shop.example, with %2F for a slash and no space at either end"
)

// validPerson accepts every name that an identity provider can give. A slash is reserved for API keys, and a token must
// not end up in the ledger.
func validPerson(person string) bool {
	isTrimmed := person == strings.TrimSpace(person)
	isToken := IDOf(person) != ""
	return ledger.CheckID("person", person) == nil && isTrimmed && !isToken && !strings.Contains(person, "/")
}

func validID(name string) bool {
	if name == "" || len(name) > MaxIDBytes {
		return false
	}
	for i := range len(name) {
		if c := name[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return false
		}
	}
	return true
}

// redacted formats a value for an error message, hiding it if it may contain a secret.
func redacted(v string) string {
	if len(v) >= secretLen || strings.Contains(v, Prefix) {
		return fmt.Sprintf("a string of %d bytes", len(v))
	}
	return fmt.Sprintf("%q", v)
}
