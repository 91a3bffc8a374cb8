package main

import (
	"fmt"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// messagesPkg is the package of generated protobuf messages. The snapshot omits their methods, which are derived from
// their fields.
const messagesPkg = "/proto/gen/coffer/v1"

var (
	identifier = regexp.MustCompile(`\w+`)
	// unnamedResult matches the placeholder names that the compiler gives to unnamed results.
	unnamedResult = regexp.MustCompile(`#rv\d+ `)
)

// printer writes the declarations of one package.
type printer struct {
	pkg     *types.Package
	imports map[string]string // maps each import name to its package path
}

// declarations returns a package's exported declarations, and the unexported types that they mention, as Go source.
func declarations(pkg *types.Package) []byte {
	p := printer{pkg, map[string]string{}}
	texts := map[string]string{}
	todo := slices.DeleteFunc(pkg.Scope().Names(), func(name string) bool { return !pkg.Scope().Lookup(name).Exported() })
	for ; len(todo) > 0; todo = todo[1:] {
		if texts[todo[0]] != "" {
			continue
		}
		texts[todo[0]] = p.object(pkg.Scope().Lookup(todo[0]))
		for _, word := range identifier.FindAllString(texts[todo[0]], -1) {
			if _, isType := pkg.Scope().Lookup(word).(*types.TypeName); isType {
				todo = append(todo, word)
			}
		}
	}
	out := fmt.Appendf(nil, "package %s\n", pkg.Name())
	for _, name := range slices.Sorted(maps.Keys(p.imports)) {
		out = fmt.Appendf(out, "import %s %q\n", name, p.imports[name])
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		out = append(out, texts[name]+"\n"...)
	}
	return unnamedResult.ReplaceAll(out, []byte("_ "))
}

// qualifier returns the import name for a package, choosing one that does not collide with any
// other name in the file.
func (p printer) qualifier(other *types.Package) string {
	if other == p.pkg {
		return ""
	}
	name := other.Name()
	for p.imports[name] != "" && p.imports[name] != other.Path() || p.pkg.Scope().Lookup(name) != nil {
		name += "_"
	}
	p.imports[name] = other.Path()
	return name
}

func (p printer) typ(t types.Type) string { return types.TypeString(t, p.qualifier) }

func (p printer) object(o types.Object) string {
	if c, ok := o.(*types.Const); ok {
		switch c.Type() {
		case types.Typ[types.UntypedFloat]:
			return fmt.Sprintf("const %s = 1.0 * %s", c.Name(), c.Val().ExactString())
		case types.Typ[types.UntypedRune]:
			return fmt.Sprintf(`const %s = '\x00' + %s`, c.Name(), c.Val().ExactString())
		case types.Typ[types.UntypedBool], types.Typ[types.UntypedInt], types.Typ[types.UntypedString]:
			return fmt.Sprintf("const %s = %s", c.Name(), c.Val().ExactString())
		}
		return fmt.Sprintf("const %s %s = %s", c.Name(), p.typ(c.Type()), c.Val().ExactString())
	}
	named, ok := o.Type().(*types.Named)
	if !ok || named.Obj() != o {
		return types.ObjectString(o, p.qualifier)
	}
	text := fmt.Sprintf("type %s %s", p.typ(named), p.underlying(named))
	for m := range named.Methods() {
		if m.Exported() && !strings.HasSuffix(p.pkg.Path(), messagesPkg) {
			sig := m.Signature()
			text += fmt.Sprintf("\nfunc (%s) %s%s", p.typ(sig.Recv().Type()), m.Name(), strings.TrimPrefix(p.typ(sig), "func"))
		}
	}
	return text
}

// underlying formats a type's underlying type. It omits a struct's unexported fields. If such a struct is
// incomparable, it gets a blank func field so that it stays incomparable.
func (p printer) underlying(named *types.Named) string {
	s, ok := named.Underlying().(*types.Struct)
	if !ok {
		return p.typ(named.Underlying())
	}
	var fields []string
	for f := range s.Fields() {
		switch {
		case f.Embedded():
			fields = append(fields, p.typ(f.Type()))
		case f.Exported():
			fields = append(fields, f.Name()+" "+p.typ(f.Type()))
		}
	}
	if len(fields) < s.NumFields() && !types.Comparable(named) {
		fields = append(fields, "_ func()")
	}
	return "struct{" + strings.Join(fields, "; ") + "}"
}
