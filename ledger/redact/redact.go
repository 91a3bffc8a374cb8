// Package redact hides the credentials in URLs: passwords and query values. It is not public API.
package redact

import (
	"regexp"
	"strings"
)

// Placeholder replaces a hidden value.
const Placeholder = "***"

// Advice describes the allowed value in the rejection of a URL for which [Redacted] is true.
const Advice = "the full URL, with its password and query values in place of " + Placeholder

// URL replaces the password and every query value of a URL with Placeholder, and leaves the rest unchanged. A user
// name without a password and a query parameter without a value may be tokens, so they are replaced too.
func URL(s string) string {
	return rewrite(s, func(string) string { return Placeholder })
}

// Redacted reports whether a URL contains Placeholder, plain or percent-encoded, in place of a secret. Storing such a
// URL would lose the secret.
func Redacted(s string) (found bool) {
	rewrite(s, func(secret string) string {
		found = found || strings.ReplaceAll(strings.ToUpper(secret), "%2A", "*") == Placeholder
		return secret
	})
	return found
}

// Restore returns stored if given is its redacted form, and otherwise given. A secret is never restored
// into a changed URL, which could send it to another receiver.
func Restore(given, stored string) string {
	if given == URL(stored) {
		return stored
	}
	return given
}

var urlInText = regexp.MustCompile(`https?://[^\s"]+`)

// Text redacts every URL in a message.
func Text(s string) string { return urlInText.ReplaceAllStringFunc(s, URL) }

// Error wraps err and redacts the URLs in its message. It returns nil if err is nil.
func Error(err error) error {
	if err == nil {
		return nil
	}
	return redactedError{err}
}

type redactedError struct{ error }

func (e redactedError) Error() string { return Text(e.error.Error()) }
func (e redactedError) Unwrap() error { return e.error }

// userinfo splits a URL as net/url does. Group 2 is the password, or the user if there is no password; group 1 is
// everything before it.
var userinfo = regexp.MustCompile(`^([^/?#]*//(?:[^/?#:]*:)?)([^/?#]*)@`)

// rewrite passes each non-empty secret of a URL through replace.
func rewrite(s string, replace func(secret string) string) string {
	if m := userinfo.FindStringSubmatch(s); m != nil {
		head, secret := m[1], m[2]
		if secret == "" { // "token:@host"
			scheme, user, _ := strings.Cut(head, "//")
			head, secret = scheme+"//", strings.TrimSuffix(user, ":")
		}
		if secret != "" {
			s = head + replace(secret) + s[len(m[0])-1:]
		}
	}
	base, query, ok := strings.Cut(s, "?")
	if !ok {
		return s
	}
	params := strings.Split(query, "&")
	for i, p := range params {
		if name, value, _ := strings.Cut(p, "="); strings.Trim(value, "=") != "" {
			params[i] = name + "=" + replace(value)
		} else if p != "" { // perhaps a token with base64 padding
			params[i] = replace(p)
		}
	}
	return base + "?" + strings.Join(params, "&")
}
