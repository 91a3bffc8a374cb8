package commandline

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/paste"
)

// Struct tags for flags and arguments.
const (
	// RangeTag declares the allowed range of a number or duration: "1 to 16", "0 or more" or "more than 0". The
	// Reader enforces it and quotes it in errors. If a flag has no such tag, its command must check the range.
	RangeTag = "range"
	// emptyTag holds the hint to show when a string flag is empty.
	emptyTag = "empty"
	// implicitValueTag holds the duration to use when a flag of type "interval" is given with no value, as in --watch.
	implicitValueTag = "alone"
	// mayBeEmptyTag marks string flags for which an empty value means "none".
	mayBeEmptyTag = "may-be-empty"
)

// rangePattern matches the value of a RangeTag. Group 1 is present if the lower bound is exclusive, group 2 is the
// lower bound, and group 4 is the upper bound.
var rangePattern = regexp.MustCompile(`^(more than )?(\S+?)( or more)?(?: to (\S+))?$`)

// nameOf returns the name of a flag or argument as shown in help.
func nameOf(v *kong.Value) string {
	if v.Flag != nil {
		return "--" + v.Name
	}
	return "<" + v.Name + ">"
}

// allowed returns an " (allowed: ...)" suffix for a value with an enum or range tag, or "".
func allowed(v *kong.Value) string {
	// An enum that starts with a comma belongs to a flag that may be omitted.
	values := strings.ReplaceAll(strings.TrimPrefix(v.Enum, ","), ",", ", ")
	if what := cmp.Or(values, v.Tag.Get(RangeTag)); what != "" {
		return " (allowed: " + what + ")"
	}
	return ""
}

// emptyHint returns the hint for a flag whose value is empty.
func emptyHint(v *kong.Value) string {
	return cmp.Or(v.Tag.Get(emptyTag), "specify a value, or omit the flag")
}

// joinNegative rewrites "--flag -5" as "--flag=-5". Otherwise -5 would be reported as an unknown flag instead of an
// out-of-range value.
func joinNegative(args []string) []string {
	out := make([]string, 0, len(args))
	for i, a := range args {
		if a == "--" {
			return append(out, args[i:]...)
		}
		if n := len(out); n > 0 && negative.MatchString(a) && longFlag.MatchString(out[n-1]) {
			out[n-1] += "=" + a
			continue
		}
		out = append(out, a)
	}
	return out
}

var (
	negative = regexp.MustCompile(`^-[0-9.]`)
	longFlag = regexp.MustCompile(`^--[a-z][a-z-]*$`)
)

// flagValues returns the elements of a repeatable flag, or the single value of any other.
func flagValues(v reflect.Value) (out []reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		return flagValues(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			out = append(out, v.Index(i))
		}
		return out
	default:
		return []reflect.Value{v}
	}
}

// Within reports whether v is in the given range, which is written as in a RangeTag. It returns true for a
// non-numeric string, so that the code that later parses the string can report a better error.
func Within(v reflect.Value, allowed string) bool {
	m := rangePattern.FindStringSubmatch(allowed)
	if m == nil {
		panic(fmt.Sprintf("range %q is malformed", allowed)) // programming error in a struct tag
	}
	if v.Kind() == reflect.String {
		n, err := strconv.ParseFloat(v.String(), 64)
		if err != nil {
			return true
		}
		v = reflect.ValueOf(n)
	}
	cmpLow, cmpHigh := compare(v, m[2]), -1
	if m[4] != "" {
		cmpHigh = compare(v, m[4])
	}
	return (cmpLow > 0 || (cmpLow == 0 && m[1] == "")) && cmpHigh <= 0
}

// compare returns -1, 0 or +1 as the number or duration v is less than, equal to or greater than bound.
func compare(v reflect.Value, bound string) int {
	var order int
	var err error
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		var b time.Duration
		b, err = time.ParseDuration(bound)
		order = sign(v.Int() > int64(b), v.Int() < int64(b))
	case v.CanInt():
		var b int64
		b, err = strconv.ParseInt(bound, 10, 64)
		order = sign(v.Int() > b, v.Int() < b)
	case v.CanUint():
		var b uint64
		b, err = strconv.ParseUint(bound, 10, 64)
		order = sign(v.Uint() > b, v.Uint() < b)
	case v.CanFloat():
		var b float64
		b, err = strconv.ParseFloat(bound, 64)
		order = sign(v.Float() > b, v.Float() < b)
	default:
		err = fmt.Errorf("values of type %s are not ordered", v.Type())
	}
	if err != nil {
		panic(err) // programming error in a struct tag
	}
	return order
}

func sign(above, below bool) int {
	switch {
	case above:
		return 1
	case below:
		return -1
	}
	return 0
}

// parseError reports a value that is not a valid number, time or amount.
type parseError struct{ name, value, allowed string }

// Error names the flag, its value and the allowed values.
func (u parseError) Error() string {
	return fmt.Sprintf("%s is %.80s (allowed: %s)", u.name, u.value, u.allowed)
}

// newParseError returns the error for a value that cannot be parsed.
func newParseError(v *kong.Value, value, allowed string) error {
	if value == "" {
		value = "empty"
	} else if strings.Trim(value, "-.0123456789") != "" {
		value = strconv.Quote(value)
	}
	return parseError{nameOf(v), value, allowed}
}

// Values returns an option that installs this package's mappers for numbers, times and amounts. Kong's own mappers
// report the size of the Go type instead of the allowed range. Use the type tag "decimal" on a string for an amount,
// and "day" on a time for a date.
func Values() kong.Option {
	return kong.OptionFunc(func(k *kong.Kong) error {
		for _, kind := range []reflect.Kind{reflect.Int, reflect.Int32, reflect.Int64, reflect.Uint32, reflect.Uint64, reflect.Float64} {
			if err := kong.KindMapper(kind, kong.MapperFunc(decodeNumber)).Apply(k); err != nil {
				return err
			}
		}
		for _, o := range []kong.Option{
			kong.TypeMapper(reflect.TypeFor[time.Duration](), durations),
			kong.TypeMapper(reflect.TypeFor[time.Time](), newMapper(parseTimestamp, "RFC 3339, such as 2026-05-01T00:00:00Z")),
			kong.NamedMapper("day", newMapper(parseDate, "a day, such as 2026-05-01")),
			kong.NamedMapper("interval", interval{}),
			kong.NamedMapper("decimal", newMapper(parseDecimal, "as a decimal number, such as 12.34")),
		} {
			if err := o.Apply(k); err != nil {
				return err
			}
		}
		return nil
	})
}

// newMapper adapts a parse function to a kong.Mapper. formatHint describes the expected format in error messages.
func newMapper[T any](parse func(string) (T, error), formatHint string) kong.Mapper {
	return kong.MapperFunc(func(k *kong.DecodeContext, target reflect.Value) error {
		t, err := k.Scan.PopValue("text")
		if err != nil {
			return err
		}
		v, err := parse(t.String())
		if err != nil {
			allowed := formatHint
			if within := k.Value.Tag.Get(RangeTag); within != "" {
				allowed = within + ", " + formatHint
			}
			return newParseError(k.Value, t.String(), allowed)
		}
		target.Set(reflect.ValueOf(v))
		return nil
	})
}

var durations = newMapper(bounds.ParseDuration, "as a number with a unit, such as 500ms, 15m, 24h or 7d")

// interval is the mapper for an optional duration, as in --watch or --watch=5s.
type interval struct{}

// IsBool stops kong from consuming the next word as the flag's value.
func (interval) IsBool() bool { return true }

// Decode parses the duration, which defaults to the flag's implicitValueTag.
func (interval) Decode(k *kong.DecodeContext, target reflect.Value) error {
	if k.Scan.Peek().Type != kong.FlagValueToken {
		k.Scan.PushTyped(k.Value.Tag.Get(implicitValueTag), kong.FlagValueToken)
	}
	return durations.Decode(k, target)
}

func parseTimestamp(s string) (time.Time, error) { return time.Parse(time.RFC3339Nano, s) }

func parseDate(s string) (time.Time, error) { return time.Parse(time.DateOnly, s) }

// parseDecimal validates the syntax of an amount. Negative amounts are left to the range check. The number of
// decimals is not checked, because it depends on the currency.
func parseDecimal(s string) (string, error) {
	if digits := strings.Replace(strings.TrimPrefix(s, "-"), ".", "", 1); digits == "" || strings.Trim(digits, "0123456789") != "" {
		return "", strconv.ErrSyntax
	}
	return s, nil
}

// decimalNumber matches a base-10 number with optional underscores between digits. A leading zero does not mean
// octal.
var decimalNumber = regexp.MustCompile(`^[-+]?(\d+(_\d+)*\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// largeTag marks a floating-point flag whose values reach the thousands, so that 12.000 is ambiguous.
const largeTag = "large"

// percentTag marks a percentage, which may have its sign, as in 25%.
const percentTag = "percent"

// decodeNumber is the mapper for numeric flags and arguments.
func decodeNumber(k *kong.DecodeContext, target reflect.Value) error {
	t, err := k.Scan.PopValue("number")
	if err != nil {
		return err
	}
	s, formatHint := t.String(), "a whole number"
	number := s
	if k.Value.Tag.Has(percentTag) {
		number = strings.TrimSuffix(s, "%")
	}

	digits := strings.ReplaceAll(decimalNumber.FindString(number), "_", "")
	switch {
	case k.Value.Tag.Has(largeTag) && paste.Grouped(s):
		return newParseError(k.Value, s, paste.Ungrouped)
	case target.CanInt():
		var n int64
		n, err = strconv.ParseInt(digits, 10, target.Type().Bits())
		target.SetInt(n)
	case target.CanUint():
		var n uint64
		n, err = strconv.ParseUint(digits, 10, target.Type().Bits())
		target.SetUint(n)
	default:
		var n float64
		n, err = strconv.ParseFloat(digits, target.Type().Bits())
		target.SetFloat(n)
		formatHint = "a number"
	}
	if err != nil {
		return newParseError(k.Value, s, cmp.Or(k.Value.Tag.Get(RangeTag), formatHint))
	}
	return nil
}
