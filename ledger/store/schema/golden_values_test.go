package schema

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// filler assigns arbitrary values to all exported fields. A value depends only on the seed and the field's path, so
// adding a field does not affect the others.
type filler struct {
	seed uint64
	// unset is the fraction of fields left zero, which selects older encoding versions.
	unset float64
	// items is the length of every list.
	items int
}

// fillerFor returns a filler that sets every field for low seeds and fewer fields for higher ones.
func fillerFor(seed uint64) filler {
	f := filler{seed: seed, items: 1}
	if seed >= 40 {
		f.unset, f.items = []float64{0, 0.3, 0.6, 0.8, 0.9}[seed%5], 1+int(seed%7/6)
	}
	return f
}

func (f filler) fill(v reflect.Value, path string) {
	h := fnv.New64a()
	h.Write([]byte(path))
	r := rand.New(rand.NewPCG(f.seed, h.Sum64()))
	_, isTime := v.Interface().(time.Time)
	optional := isTime || !slices.Contains([]reflect.Kind{reflect.Struct, reflect.Uint8}, v.Kind()) && path != ""
	if optional && r.Float64() < f.unset {
		return
	}
	switch {
	case isTime:
		v.Set(reflect.ValueOf(time.Date(2026, 3, 1, 12, 0, r.IntN(3600), 0, time.UTC)))
	case v.Type() == reflect.TypeFor[time.Duration]():
		v.SetInt(int64(time.Second) * (1 + r.Int64N(999)))
	case v.Kind() == reflect.Bool:
		v.SetBool(r.IntN(2) == 1)
	case v.Kind() == reflect.String:
		v.SetString(fmt.Sprintf("%c%02d", 'a'+r.IntN(26), r.IntN(100)))
	case v.Kind() == reflect.Uint8: // an enum
		v.SetUint(r.Uint64N(3))
	case v.Kind() == reflect.Int64:
		v.SetInt(1 + r.Int64N(999))
	case v.Kind() == reflect.Uint64:
		v.SetUint(1 + r.Uint64N(999))
	case v.CanInt(): // a count with a small bound
		v.SetInt(1 + r.Int64N(8))
	case v.CanUint():
		v.SetUint(1 + r.Uint64N(8))
	default:
		f.fillParts(v, path)
	}
}

func (f filler) fillParts(v reflect.Value, path string) {
	if strings.Contains(path, ".Rejection.Spent") || strings.Contains(path, ".Rejection.Refusals") || strings.HasSuffix(path, ".Command.Grant") {
		return // these types are recursive, and no row stores them
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), path)
	case reflect.Struct:
		for field, part := range v.Fields() {
			if field.IsExported() {
				f.fill(part, path+"."+recordedName(v.Type(), field))
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), f.items, f.items))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			f.fill(v.Index(i), fmt.Sprintf("%s[%d]", path, i))
		}
	case reflect.Map:
		if strings.Count(path, "{}") < 2 { // a region's share contains shares
			key, item := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			f.fill(key, path+"{key}")
			f.fill(item, path+"{}")
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(key, item)
		}
	}
}

// fieldsOf lists the exported fields that are not zero, as PATH=VALUE without spaces.
func fieldsOf(v reflect.Value, path string) (all []string) {
	if !v.IsValid() || v.IsZero() {
		return nil
	}
	if flags, isChoice := recordedFlags[v.Type()]; isChoice {
		return flagsOf(v.Uint(), flags, path)
	}

	var text string
	switch t, isTime := v.Interface().(time.Time); {
	case isTime:
		text = fmt.Sprint(t.UnixMilli())
	case v.Kind() == reflect.Pointer, v.Kind() == reflect.Interface:
		return fieldsOf(v.Elem(), path)
	case v.Kind() == reflect.Struct:
		for field, part := range v.Fields() {
			if field.IsExported() {
				all = append(all, fieldsOf(part, path+"."+recordedName(v.Type(), field))...)
			}
		}
		return all
	case v.Kind() == reflect.Map:
		for key, item := range v.Seq2() {
			all = append(all, fieldsOf(item, fmt.Sprintf("%s[%v]", path, key))...)
		}
		slices.Sort(all)
		return all
	case v.Kind() == reflect.Slice || v.Kind() == reflect.Array:
		if v.Type().Elem() == reflect.TypeFor[byte]() {
			text = fmt.Sprintf("%x", v.Interface())
			break
		}
		for i := range v.Len() {
			all = append(all, fieldsOf(v.Index(i), fmt.Sprintf("%s[%d]", path, i))...)
		}
		return all
	case v.Kind() == reflect.String:
		text = strings.ReplaceAll(v.String(), " ", "_")
	case v.CanInt(): // avoid the String method, whose output may change
		text = fmt.Sprint(v.Int())
	case v.CanUint():
		text = fmt.Sprint(v.Uint())
	default:
		text = fmt.Sprint(v.Interface())
	}
	if text == "" {
		return nil
	}
	return []string{strings.TrimPrefix(path, ".") + "=" + text}
}

// recordedNames has the names under which the golden files know the fields that have been renamed.
var recordedNames = map[string]string{
	"revision.Revision.Costs":      "Lines",
	"revision.Refund.Return":       "Goods",
	"revision.Bindings.Registered": "Returns",
	"revision.Bindings.Owing":      "Debt",
	"revision.Owing.PaidElsewhere": "Settled",
}

func recordedName(owner reflect.Type, field reflect.StructField) string {
	if name, renamed := recordedNames[owner.String()+"."+field.Name]; renamed {
		return name
	}
	return field.Name
}

// recordedFlags has the fields, in the order of their bits, under which the golden files have the choices of a void.
var recordedFlags = map[reflect.Type][]string{
	reflect.TypeFor[ledger.SpentRule](): {"KeepSpent", "IntoDebt", "Forgive"},
	reflect.TypeFor[ledger.VoidSize]():  {"UpTo"},
}

// flagsOf returns the flags that stand in place of the field at path.
func flagsOf(bits uint64, names []string, path string) (all []string) {
	owner := strings.TrimPrefix(path[:strings.LastIndex(path, ".")], ".")
	for i, name := range names {
		if bits&(1<<i) != 0 {
			all = append(all, owner+"."+name+"=true")
		}
	}
	return all
}
