// Package redact hides the credentials in URLs: passwords, query values, and the path of an endpoint.
package redact

import (
	"net/url"
	"regexp"
	"strings"
)

// Placeholder replaces a hidden value.
const Placeholder = "***"

// Advice tells a caller what to send instead of a URL that was rejected because it is [Redacted].
const Advice = "the full URL, with the hidden parts in place of " + Placeholder

// URL replaces the password and every query value of a URL with Placeholder, and leaves the rest unchanged. A user
// name without a password and a query parameter without a value may be tokens, so they are replaced too.
func URL(s string) string {
	return rewrite(s, func(string) string { return Placeholder })
}

// pathOfURL matches the start of a URL that has a path. Group 1 is everything before that path.
var pathOfURL = regexp.MustCompile(`^([^/?#]*//[^/?#]*/)[^?#]+`)

// Endpoint is like URL, but also replaces the path, in which chat and automation services put their token. It is for the
// URLs that a node posts to: those of webhooks, payment channels and saga steps.
func Endpoint(s string) string { return pathOfURL.ReplaceAllString(URL(s), "${1}"+Placeholder) }

// Echo hides an endpoint's path and query in its response, where error pages such as "Cannot POST /path" repeat them.
func Echo(response, endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return response
	}

	if u.RawQuery != "" {
		response = strings.ReplaceAll(response, u.RawQuery, Placeholder)
	}
	if len(u.Path) > len("/") {
		response = strings.NewReplacer(u.EscapedPath(), "/"+Placeholder, u.Path, "/"+Placeholder).Replace(response)
	}
	return response
}

// Redacted reports whether a URL contains Placeholder, plain or percent-encoded, in place of a secret. Storing such a
// URL would lose the secret.
func Redacted(s string) bool {
	s = strings.ReplaceAll(strings.ToUpper(s), "%2A", "*")

	found := strings.HasSuffix(pathOfURL.FindString(s), "/"+Placeholder)
	rewrite(s, func(secret string) string {
		found = found || secret == Placeholder
		return secret
	})
	return found
}

// Restore undoes redaction when a caller sends back a URL that it has read. If givenURL is a redacted form of
// storedURL, Restore returns storedURL. Otherwise it returns givenURL: a secret is never restored into a changed URL,
// because that could send the secret to another receiver.
func Restore(givenURL, storedURL string) string {
	if givenURL == URL(storedURL) || givenURL == Endpoint(storedURL) {
		return storedURL
	}
	return givenURL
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

// userinfo matches the start of a URL that has user information, splitting it as net/url does. Group 2 is the password,
// or the user name if there is no password. Group 1 is everything before group 2.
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
