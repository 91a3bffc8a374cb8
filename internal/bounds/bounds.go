// Package bounds validates configuration values. Each error names the field, its value and the allowed values;
// combine errors with errors.Join. The package imports no other Coffer package.
package bounds

import (
	"cmp"
	"fmt"
)

// Check returns an error unless low ≤ v ≤ high.
func Check[T cmp.Ordered](field string, v, low, high T) error {
	return Must(low <= v && v <= high, field, v, fmt.Sprintf("%v to %v", low, high))
}

// Must returns nil if ok is true, and otherwise an error that names the field, its value v and the allowed values. Use
// it for rules that are not a simple range.
func Must(ok bool, field string, v any, allowed string) error {
	if ok {
		return nil
	}
	return fmt.Errorf("%s is %v (allowed: %s)", field, v, allowed)
}
