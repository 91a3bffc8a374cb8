package schema

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The files testdata/rows-VERSION.txt and keys-VERSION.txt pin the stored bytes. With snapshotEnv set to a version, the tests
// append what no file covers yet to that version's files. They never change a line.
const (
	snapshotEnv = "COFFER_TEST_SNAPSHOT"
	howToRecord = "record it with " + snapshotEnv + "=VERSION go test ./ledger/store/schema, for the next version"
)

// golden reads the golden lines of all releases, split into words and grouped by first word.
func golden(t *testing.T, kind string) map[string][][]string {
	t.Helper()
	files, _ := filepath.Glob("testdata/" + kind + "-*.txt")
	lines := map[string][][]string{}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			words := strings.Fields(line)
			lines[words[0]] = append(lines[words[0]], words[1:])
		}
	}
	return lines
}

// record appends lines to the file of the release being recorded. If no release is being recorded, it reports each
// line as a failure.
func record(t *testing.T, kind string, lines []string) {
	t.Helper()
	version := os.Getenv(snapshotEnv)
	if version == "" || len(lines) == 0 {
		for _, line := range lines {
			t.Errorf("no golden bytes cover %.120s; %s", line, howToRecord)
		}
		return
	}
	name := fmt.Sprintf("testdata/%s-%s.txt", kind, version)
	before, _ := os.ReadFile(name)
	if err := os.WriteFile(name, append(before, strings.Join(lines, "\n")+"\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
}

// retiredFields matches the fields that only the quotes of orders without lines had. Decoders skip them, so a row loses them,
// and nothing else, when it is written again.
var retiredFields = regexp.MustCompile(`^(EncodeOrderRefund Requotes\[|EncodeRevision Lines\[\d+\]\.(Gross=|Returned\[|Before\[))`)

// Each line is "ENCODER HEX FIELD=VALUE…". The bytes decode to those fields, and the fields encode to those bytes.
func TestGoldenRows(t *testing.T) {
	t.Parallel()
	for name, samples := range golden(t, "rows") {
		typ, ok := rowTypes[name]
		if !ok {
			t.Errorf("%s has golden bytes and is not in rowTypes", name)
			continue
		}
		for _, words := range samples {
			stored, _ := hex.DecodeString(words[0])
			v, err := typ.decode(stored)
			if err != nil {
				t.Errorf("%s: stored bytes %x do not decode: %v", name, stored, err)
				continue
			}
			got := fieldsOf(reflect.ValueOf(v), "")
			want := slices.DeleteFunc(slices.Clone(words[1:]), func(field string) bool { return retiredFields.MatchString(name + " " + field) })
			if lost := without(want, got); len(lost) > 0 {
				t.Errorf("%s: stored bytes %.16x… mean %v, and decode to %v", name, stored, lost, without(got, want))
			}

			again := typ.encode(v)
			if hasRetired := len(want) < len(words[1:]); hasRetired {
				if rewritten, err := typ.decode(again); err != nil || !reflect.DeepEqual(rewritten, v) {
					t.Errorf("%s: a value stored as\n%x\nchanges when it is written again: %v", name, stored, err)
				}
			} else if !bytes.Equal(again, stored) {
				t.Errorf("%s: a value stored as\n%x\nencodes to\n%x", name, stored, again)
			}
		}
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}

// Every encoder is in rowTypes, and golden bytes cover each of its versions and stored fields.
func TestEveryRowTypeHasGoldenBytes(t *testing.T) {
	t.Parallel()
	for _, name := range encoders(t) {
		if _, ok := rowTypes[name]; !ok {
			t.Errorf("%s is not in rowTypes; add it, and %s", name, howToRecord)
		}
	}
	seeds := uint64(60)
	if os.Getenv(snapshotEnv) != "" {
		seeds = 1000
	}
	known := golden(t, "rows")
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(rowTypes)) {
		c := coverage{seen: map[string]bool{}, forms: name != "Plus"}
		for _, words := range known[name] {
			c.add(words)
		}
		for seed, idle := uint64(0), 0; seed < seeds && idle < 100; seed++ { // stop after 100 consecutive valid values add no coverage
			if words := rowTypes[name].sample(fillerFor(seed)); words != nil && c.add(words) {
				lines, idle = append(lines, name+" "+strings.Join(words, " ")), 0
			} else if words != nil {
				idle++
			}
		}
		if len(c.seen) == 0 {
			t.Errorf("%s: no generated value is valid; adjust them in rowTypes", name)
		}
	}
	record(t, "rows", lines)
}

// sample returns the bytes and fields of an arbitrary value, or nil if that value cannot be stored.
func (typ rowType) sample(f filler) (words []string) {
	defer func() { _ = recover() }() // encoders may panic on slices of mismatched length
	stored := typ.generate(f)
	v, err := typ.decode(stored)
	if err != nil || !bytes.Equal(typ.encode(v), stored) {
		return nil
	}
	return append([]string{hex.EncodeToString(stored)}, fieldsOf(reflect.ValueOf(v), "")...)
}

// coverage tracks whether a row type's samples include each version, a nonzero value for each field, and different
// values for each pair of fields, so that swapped fields are detected.
type coverage struct {
	forms bool
	seen  map[string]bool
	// values holds the field values of each sample so far.
	values []map[string]string
}

var mapKey = regexp.MustCompile(`\[[a-z]\d\d\]|\[\]`)

// add keeps a sample if it adds coverage, and reports whether it did.
func (c *coverage) add(words []string) bool {
	before := len(c.seen)
	if c.forms {
		c.seen["form "+words[0][:2]] = true
	}
	values := map[string]string{}
	for _, word := range words[1:] {
		path, value, _ := strings.Cut(word, "=")
		if list, _, second := strings.Cut(mapKey.ReplaceAllString(path, "[key]"), "[1]"); second {
			c.seen["two of "+list] = true
		} else {
			values[list], c.seen[list] = value, true
		}
	}
	if len(c.seen) == before && !c.separates(values) {
		return false
	}
	c.values = append(c.values, values)
	return true
}

// separates reports whether a sample has different values in two fields that were equal in all samples so far.
func (c *coverage) separates(values map[string]string) bool {
	next := map[string]string{} // keyed by a field's earlier values
	for path := range c.seen {
		var earlier strings.Builder
		for _, sample := range c.values {
			earlier.WriteString(sample[path] + " ")
		}
		if other, ok := next[earlier.String()]; ok && other != values[path] {
			return true
		}
		next[earlier.String()] = values[path]
	}
	return false
}

// encoders returns the names of this package's functions that encode a stored value.
func encoders(t *testing.T) (names []string) {
	t.Helper()
	files, _ := filepath.Glob("*.go")
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if ok && f.Name.IsExported() && f.Type.Results.NumFields() == 1 && types.ExprString(f.Type.Results.List[0].Type) == "[]byte" {
				names = append(names, f.Name.Name)
			}
		}
	}
	return without(names, []string{"Absolute", "AppendPlace", "Relative"}) // these build only parts of keys and values
}

// Each line is "METHOD HEX…": the keys that a method of Keys builds from fixed arguments.
func TestGoldenKeys(t *testing.T) {
	t.Parallel()
	known := golden(t, "keys")
	var lines []string
	for m, method := range reflect.ValueOf(goldenKeys).Methods() {
		if m.Type.NumOut() == 0 || !slices.Contains([]reflect.Type{reflect.TypeFor[Key](), reflect.TypeFor[[]Key]()}, m.Type.Out(0)) {
			continue
		}
		args := make([]reflect.Value, method.Type().NumIn())
		for i := range args {
			args[i] = reflect.New(method.Type().In(i)).Elem()
			fillerFor(1).fill(args[i], fmt.Sprint(i))
			if row := reflect.Indirect(args[i]); row.Kind() == reflect.Struct && row.FieldByName("Spread").IsValid() {
				row.FieldByName("Spread").SetBool(false) // TestSpreadKeys pins the other layout
			}
		}
		got := strings.Fields(strings.Trim(fmt.Sprintf("%x", method.Call(args)[0].Interface()), "[]"))
		switch want := known[m.Name]; {
		case len(got) == 0: // the method parses keys
		case want == nil:
			lines = append(lines, m.Name+" "+strings.Join(got, " "))
		case len(without(want[0], got)) > 0:
			t.Errorf("%s makes the keys %v; stores have %v", m.Name, got, want[0])
		}
	}
	record(t, "keys", lines)
}
