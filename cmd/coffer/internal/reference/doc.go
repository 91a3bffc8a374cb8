// Package reference generates the pages of docs/reference from the code: commands, settings, error codes, metrics,
// events, roles and size limits. It fails if an item has no description.
//
// It is not part of the binary. TestReference checks that the committed pages are current, and rewrites
// them when run as
//
//	COFFER_TEST_REFERENCE=write go test ./cmd/coffer/internal/blackbox -run TestReference
package reference
