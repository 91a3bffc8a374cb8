package main

import (
	"fmt"
	"go/types"
)

// describe returns the lines of a declaration. Each field and method has a line of its own, so that adding one changes no
// line. An interface has only one, because a further method would break its implementations.
func describe(dir string, o types.Object) []string {
	name := dir + " " + o.Name()

	switch o := o.(type) {
	case *types.Const:
		return []string{fmt.Sprintf("%s const %s = %s", name, typeText(o.Type()), o.Val().ExactString())}
	case *types.TypeName:
		return describeType(name, o.Type())
	default:
		return []string{name + " " + typeText(o.Type())}
	}
}

func describeType(name string, t types.Type) (lines []string) {
	if s, isStruct := t.Underlying().(*types.Struct); isStruct {
		lines = append(lines, name+" type struct")
		for field := range s.Fields() {
			if field.Exported() {
				lines = append(lines, name+"."+field.Name()+" "+typeText(field.Type()))
			}
		}
	} else {
		lines = append(lines, name+" type "+typeText(t.Underlying()))
	}

	// The set of the pointer also has the methods of the value, and those of embedded fields.
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if m := method.Obj(); m.Exported() {
			lines = append(lines, name+"."+m.Name()+" "+typeText(m.Type()))
		}
	}
	return lines
}

// typeText formats a type. A function's parameters lose their names, which no caller depends on.
func typeText(t types.Type) string {
	if f, isFunction := t.(*types.Signature); isFunction {
		t = types.NewSignatureType(nil, nil, nil, unnamed(f.Params()), unnamed(f.Results()), f.Variadic())
	}
	return types.TypeString(t, (*types.Package).Name)
}

func unnamed(list *types.Tuple) *types.Tuple {
	var variables []*types.Var
	for v := range list.Variables() {
		variables = append(variables, types.NewParam(v.Pos(), v.Pkg(), "", v.Type()))
	}
	return types.NewTuple(variables...)
}
