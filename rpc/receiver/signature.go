package receiver

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Headers of a signed request.
const (
	HeaderID        = "webhook-id"
	HeaderTimestamp = "webhook-timestamp"
	HeaderSignature = "webhook-signature"
	HeaderKeyID     = "webhook-key-id"
)

// Limits for keys and signatures.
const (
	// MaxKeys is the maximum number of active keys.
	MaxKeys = 8
	// MaxKeyID is the maximum length of a key ID, in bytes.
	MaxKeyID = 64
	// MinSecret and MaxSecret bound the decoded length of a secret, in bytes.
	MinSecret = 24
	MaxSecret = 64
	// DefaultTolerance is the default maximum difference between a request's timestamp and the receiver's clock.
	DefaultTolerance = 5 * time.Minute
	// maxSignatures is the maximum number of signatures checked per request.
	maxSignatures = 8
)

const (
	secretPrefix  = "whsec_"
	schemePrefix  = "v1,"
	newSecretSize = 32
)

// Errors returned by [Verifier.Verify].
var (
	// ErrSignature indicates that the request was modified or not signed by an active key.
	ErrSignature = errors.New("the signature does not verify")
	// ErrTimestamp indicates that the request's timestamp is too far in the past or future.
	ErrTimestamp = errors.New("the timestamp is out of tolerance")
)

// Key is a signing key. Formatting a Key never prints its secret.
type Key struct {
	ID     string
	secret []byte
}

// String returns the key's ID.
func (k Key) String() string { return k.ID }

// GoString returns the key's ID.
func (k Key) GoString() string { return k.ID }

// ParseKey returns the key with the given ID and secret. The secret is "whsec_" followed by base64.
func ParseKey(id, secret string) (Key, error) {
	if id == "" || len(id) > MaxKeyID || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Key{}, fmt.Errorf("key id is %.80q (allowed: 1 to %d printable ASCII characters without spaces)", id, MaxKeyID)
	}
	b, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, secretPrefix))
	if err != nil || !strings.HasPrefix(secret, secretPrefix) || len(b) < MinSecret || len(b) > MaxSecret {
		return Key{}, fmt.Errorf("secret of key %q is not %s and %d to %d bytes in base64", id, secretPrefix, MinSecret, MaxSecret)
	}
	return Key{ID: id, secret: b}, nil
}

// NewSecret returns a random secret in the format that ParseKey accepts.
func NewSecret() string {
	b := make([]byte, newSecretSize)
	_, _ = rand.Read(b) // never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(b)
}

// Sign sets the signature headers of a request sent at the given time. An id that is not safe in a header is
// percent-encoded.
func (k Key) Sign(h http.Header, id string, at time.Time, body []byte) {
	id, stamp := headerSafe(id), strconv.FormatInt(at.Unix(), 10)
	h.Set(HeaderID, id)
	h.Set(HeaderTimestamp, stamp)
	h.Set(HeaderKeyID, k.ID)
	h.Set(HeaderSignature, schemePrefix+base64.StdEncoding.EncodeToString(k.mac(id, stamp, body)))
}

// Cosign adds the key's signature to headers that another key has signed, so that receivers with
// either key accept the request.
func (k Key) Cosign(h http.Header, body []byte) {
	mac := k.mac(h.Get(HeaderID), h.Get(HeaderTimestamp), body)
	h.Set(HeaderSignature, h.Get(HeaderSignature)+" "+schemePrefix+base64.StdEncoding.EncodeToString(mac))
}

// headerSafe returns id unchanged if it is printable ASCII without a space at either end. HTTP libraries trim such
// spaces and disagree on other bytes, so any other id is percent-encoded. An encoded id contains no slashes, so it
// cannot collide with the unencoded id of another saga step, which always contains slashes.
func headerSafe(id string) string {
	if strings.Trim(id, " ") == id && !strings.ContainsFunc(id, func(r rune) bool { return r < ' ' || r > '~' }) {
		return id
	}
	return url.PathEscape(id)
}

func (k Key) mac(id, stamp string, body []byte) []byte {
	m := hmac.New(sha256.New, k.secret)
	_, _ = m.Write([]byte(id + "." + stamp + "."))
	_, _ = m.Write(body)
	return m.Sum(nil)
}

// Verifier verifies request signatures. It is safe for concurrent use.
type Verifier struct {
	keys      map[string]Key
	tolerance time.Duration
}

// NewVerifier returns a Verifier for 1 to MaxKeys active keys with distinct IDs. A zero tolerance means
// DefaultTolerance.
func NewVerifier(tolerance time.Duration, keys ...Key) (*Verifier, error) {
	if tolerance == 0 {
		tolerance = DefaultTolerance
	}
	if tolerance < 0 {
		return nil, fmt.Errorf("tolerance is %s (allowed: 0 for %s, or more)", tolerance, DefaultTolerance)
	}
	if len(keys) == 0 || len(keys) > MaxKeys {
		return nil, fmt.Errorf("%d keys (allowed: 1 to %d)", len(keys), MaxKeys)
	}
	v := &Verifier{keys: map[string]Key{}, tolerance: tolerance}
	for _, k := range keys {
		if _, duplicate := v.keys[k.ID]; duplicate || len(k.secret) == 0 {
			return nil, fmt.Errorf("key %q is a duplicate or was not created by ParseKey", k.ID)
		}
		v.keys[k.ID] = k
	}
	return v, nil
}

// signatures decodes the v1 signatures among the first maxSignatures of a request.
func signatures(h http.Header) (all [][]byte) {
	fields := strings.Fields(h.Get(HeaderSignature))
	for _, s := range fields[:min(len(fields), maxSignatures)] {
		encoded, isV1 := strings.CutPrefix(s, schemePrefix)
		if mac, err := base64.StdEncoding.DecodeString(encoded); isV1 && err == nil {
			all = append(all, mac)
		}
	}
	return all
}

// Verify checks that an active key signed the request and that its timestamp is within the tolerance of now, and
// returns the request's ID. Errors wrap ErrSignature or ErrTimestamp.
func (v *Verifier) Verify(h http.Header, body []byte, now time.Time) (id string, err error) {
	id, stamp := h.Get(HeaderID), h.Get(HeaderTimestamp)
	keyID, sigs := h.Get(HeaderKeyID), signatures(h)
	cosigned := len(sigs) > 1 // HeaderKeyID names only the first signer, so every active key must be tried
	if _, ok := v.keys[keyID]; !ok && !cosigned {
		return "", fmt.Errorf("%w: %s is %.80q, which is not an active key", ErrSignature, HeaderKeyID, keyID)
	}
	valid := false
	for _, k := range v.keys {
		if k.ID == keyID || cosigned {
			want := k.mac(id, stamp, body)
			valid = valid || slices.ContainsFunc(sigs, func(got []byte) bool { return hmac.Equal(got, want) })
		}
	}
	if !valid || id == "" {
		return "", fmt.Errorf("%w with key %.80q", ErrSignature, keyID)
	}
	sec, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return "", fmt.Errorf("%w: %s is %.40q, not a number of seconds", ErrTimestamp, HeaderTimestamp, stamp)
	}
	if d := now.Sub(time.Unix(sec, 0)); d.Abs() > v.tolerance {
		return "", fmt.Errorf("%w: it is %s from now (allowed: %s)", ErrTimestamp, d.Round(time.Second), v.tolerance)
	}
	return id, nil
}
