package reference

import (
	"errors"
	"fmt"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// constReader reads unexported constants from the source files.
type constReader struct {
	page *page
	root string
}

// timeUnits replaces the units of package time with nanoseconds, so that an expression needs no imports.
var timeUnits = strings.NewReplacer("time.Second", "1e9", "time.Minute", "60e9", "time.Hour", "3600e9")

// constant returns the value of the named constant in the package directory pkg. The constant's expression may use only
// literals, time.Second, time.Minute and time.Hour.
func (s constReader) constant(pkg, name string) int64 {
	declaration := regexp.MustCompile(`(?m)^(?:const |\t)` + name + ` += ([^/\n]+)`)
	files, err := filepath.Glob(filepath.Join(s.root, pkg, "*.go"))
	for _, file := range files {
		text, readErr := os.ReadFile(file)
		err = errors.Join(err, readErr)
		if m := declaration.FindSubmatch(text); m != nil && !strings.HasSuffix(file, "_test.go") {
			v, evalErr := types.Eval(token.NewFileSet(), nil, token.NoPos, timeUnits.Replace(string(m[1])))
			if err = evalErr; err == nil {
				n, _ := constant.Int64Val(constant.ToInt(v.Value))
				return n
			}
		}
	}
	s.page.fail(errors.Join(fmt.Errorf("cannot read the constant %s of %s", name, pkg), err))
	return 0
}

func (s constReader) duration(pkg, name string) time.Duration {
	return time.Duration(s.constant(pkg, name))
}

// count formats n with thousands separators.
func count(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10)
	}
	return fmt.Sprintf("%s,%03d", count(n/1000), n%1000)
}

// size formats a number of bytes in the largest unit that divides it.
func size(n int64) string {
	units := []string{"bytes", "KiB", "MiB", "GiB"}
	for n >= 1024 && n%1024 == 0 && len(units) > 1 {
		n, units = n/1024, units[1:]
	}
	return count(n) + " " + units[0]
}

// duration formats d as a whole number of days, hours or minutes, using the largest unit that gives a count above one.
// If there is no such unit, it returns d.String().
func duration(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{24 * time.Hour, "days"}, {time.Hour, "hours"}, {time.Minute, "minutes"}} {
		if d > unit.length && d%unit.length == 0 {
			return count(int64(d/unit.length)) + " " + unit.name
		}
	}
	return d.String()
}

// writeFieldLimits lists the maximum sizes that the schema's validation rules set for the fields of requests.
func writeFieldLimits(p *page) {
	fieldsByMaxItems, fieldsByMaxBytes := map[uint64][]string{}, map[uint64][]string{}
	seen := map[protoreflect.FullName]bool{}
	var visit func(m protoreflect.MessageDescriptor)
	visit = func(m protoreflect.MessageDescriptor) {
		if m == nil || seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			rules, _ := proto.GetExtension(f.Options(), validate.E_Field).(*validate.FieldRules)
			if n := max(rules.GetRepeated().GetMaxItems(), rules.GetMap().GetMaxPairs()); n > 0 {
				fieldsByMaxItems[n] = append(fieldsByMaxItems[n], string(m.Name()+"."+f.Name()))
			}
			if n := max(rules.GetString().GetMaxBytes(), rules.GetBytes().GetMaxLen()); n > 0 && f.Name() != "page_token" {
				fieldsByMaxBytes[n] = append(fieldsByMaxBytes[n], string(m.Name()+"."+f.Name()))
			}
			visit(f.Message())
		}
	}
	for _, m := range methods() {
		visit(m.Input())
	}
	p.paragraph("## Items in request fields")
	p.paragraph("The schema sets the limits in this table and the next. If a table above gives a lower limit, the lower one applies.")
	writeFieldTable(p, fieldsByMaxItems, count)
	p.paragraph("## Length of request fields")
	p.paragraph("A field is listed without its message if it has the same limit in every message.")
	writeFieldTable(p, dropMessageNames(fieldsByMaxBytes), size)
}

// dropMessageNames replaces "Message.field" with "field" if that field occurs in several messages and has the same
// limit in all of them. It modifies the map, which is keyed by limit, in place.
func dropMessageNames(fields map[uint64][]string) map[uint64][]string {
	limits := map[string][]uint64{}
	for n, names := range fields {
		for _, name := range names {
			_, field, _ := strings.Cut(name, ".")
			limits[field] = append(limits[field], n)
		}
	}
	for _, names := range fields {
		for i, name := range names {
			if _, field, _ := strings.Cut(name, "."); len(limits[field]) > 1 && slices.Min(limits[field]) == slices.Max(limits[field]) {
				names[i] = field
			}
		}
	}
	return fields
}

func writeFieldTable(p *page, fields map[uint64][]string, format func(int64) string) {
	p.table("Maximum", "Fields")
	for _, n := range slices.Sorted(maps.Keys(fields)) {
		p.row(format(int64(n)), code(slices.Compact(slices.Sorted(slices.Values(fields[n])))...))
	}
}
