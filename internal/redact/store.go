package redact

import "regexp"

var (
	// storePassword extends to the last @, so that it also covers a password whose special characters are not escaped.
	storePassword  = regexp.MustCompile(`(?s)(://[^:/@]*:).*@`)
	passwordOption = regexp.MustCompile(`(?i)(password=)[^&]*`)
)

// Store hides the passwords in a store's location, even if it is malformed. Unlike [URL], it keeps the user and the
// other options, which identify the store.
func Store(location string) string {
	location = passwordOption.ReplaceAllString(location, "${1}"+Placeholder)
	return storePassword.ReplaceAllString(location, "${1}"+Placeholder+"@")
}
