package copies

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const tenant = "shop"

// A path names a field by its selectors, without indexes, such as "Order.Benefits.Quote.ID".

// within reports whether path is the field parent or one of its parts.
func within(path, parent string) bool { return path == parent || strings.HasPrefix(path, parent+".") }

func join(path, name string) string { return strings.TrimPrefix(path+"."+name, ".") }

// filler sets the fields of a value by reflection. Every list gets two elements.
type filler struct {
	// skip selects the fields that stay zero.
	skip func(path string) bool
	// varied is the path of the one field that gets its second value.
	varied string
	// paths collects the fields that were set and have no parts.
	paths []string
}

func fill[T any](f *filler) *T {
	v := new(T)
	f.set(reflect.ValueOf(v).Elem(), "", 0)
	return v
}

// set fills v, which is or lies in element i of a list.
func (f *filler) set(v reflect.Value, path string, i int) {
	switch {
	case f.skip(path):
	case strings.HasSuffix(path, ".Tenant"): // a command and all its parts have one tenant
		v.SetString(tenant)
	case isLeaf(v.Type()):
		f.setLeaf(v, path, i)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.set(v.Elem(), path, i)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		f.set(v.Index(0), path, 2*i)
		f.set(v.Index(1), path, 2*i+1)
	default:
		for field, part := range v.Fields() {
			f.set(part, join(path, field.Name), i)
		}
	}
}

// isLeaf reports whether a type is filled as a whole. The parts of a rejection and of an attempt have their own tests.
func isLeaf(t reflect.Type) bool {
	switch t {
	case reflect.TypeFor[time.Time](), reflect.TypeFor[*ledger.Rejection](), reflect.TypeFor[*ledger.Attempt](), reflect.TypeFor[ledger.Omission]():
		return true
	}
	return !slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Struct}, t.Kind())
}

func (f *filler) setLeaf(v reflect.Value, path string, i int) {
	if !slices.Contains(f.paths, path) {
		f.paths = append(f.paths, path)
	}
	second := 0
	if path == f.varied {
		second = 1
	}
	n := 2 + 2*i + second
	var value any
	switch v.Interface().(type) {
	case bool:
		value = second == 0
	case string:
		value = fmt.Sprint(path, n)
	case map[string]int64:
		value = map[string]int64{path: int64(n)}
	case time.Time:
		value = time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC)
	case time.Duration:
		value = time.Duration(n) * time.Minute
	case ledger.Op, ledger.EntryType:
		value = 1 + second
	case ledger.Changes:
		value = ^ledger.Changes(second)
	case ledger.MoreAlerts:
		value = ledger.MoreAlerts{int64(n), 1}
	case ledger.Omission:
		value = ledger.Omission{Kind: ledger.OmitsPriceOfLine, Item: int32(n)}
	case *ledger.Rejection:
		value = &ledger.Rejection{Code: ledger.InsufficientBudget, Message: fmt.Sprint(n)}
	case *ledger.Attempt:
		value = &ledger.Attempt{Number: uint32(n)}
	default:
		value = n // Convert panics on a type that is not a number; add a case for it
		if v.Kind() == reflect.Uint8 {
			value = 1 - second // every other enum has these two values
		}
	}
	v.Set(reflect.ValueOf(value).Convert(v.Type()))
}

// valueAt formats the field of v with the given path, in all elements of its lists.
func valueAt(v reflect.Value, path string) string {
	switch {
	case isLeaf(v.Type()):
		return fmt.Sprintf("%v", v.Interface())
	case v.Kind() == reflect.Pointer && v.IsNil():
		return "nil"
	case v.Kind() == reflect.Pointer:
		return valueAt(v.Elem(), path)
	case v.Kind() == reflect.Slice:
		var items []string
		for _, item := range v.Seq2() {
			items = append(items, valueAt(item, path))
		}
		return fmt.Sprint(items)
	}
	name, rest, _ := strings.Cut(path, ".")
	return valueAt(v.FieldByName(name), rest)
}

// A check returns those of the given paths that a copy loses. a and b differ only in the field varied.
type check[T any] func(a, b *T, varied string, paths []string) (lost []string, err error)

// roundTrip checks a copy that can be read back: every field must return, whatever the value of the others.
func roundTrip[T any](send func(*T) (*T, error)) check[T] {
	return func(_, b *T, _ string, paths []string) ([]string, error) {
		got, err := send(b)
		if err != nil {
			return nil, err
		}
		return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
			return valueAt(reflect.ValueOf(got), path) == valueAt(reflect.ValueOf(b), path)
		}), nil
	}
}

// oneWay checks a copy that cannot be read back: it must depend on the varied field.
func oneWay[T any](text func(*T) (string, error)) check[T] {
	return func(a, b *T, varied string, _ []string) ([]string, error) {
		first, err := text(a)
		if err != nil {
			return nil, err
		}
		second, err := text(b)
		if err != nil || first != second {
			return nil, err
		}
		return []string{varied}, nil
	}
}

// lost returns the fields that a copy does not keep, of a T with all fields but the skipped ones. finish completes
// each filled value.
func (keeps check[T]) lost(skip func(path string) bool, finish func(*T)) (paths []string, err error) {
	all := &filler{skip: skip}
	full := fill[T](all)
	finish(full)
	for _, path := range all.paths {
		varied := fill[T](&filler{skip: skip, varied: path})
		finish(varied)
		lost, err := keeps(full, varied, path, all.paths)
		if err != nil {
			return nil, err
		}
		paths = append(paths, lost...)
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}
