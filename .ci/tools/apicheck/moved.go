package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"

	"golang.org/x/exp/apidiff"
)

// movedPrefix is prepended to the name of a snapshot type that has moved to another package and left an alias
// behind. apidiff compares one package at a time and would report every use of such a type. To avoid that, the
// alias is added to the snapshot too. The snapshot's own declaration is renamed, and movedChanges compares it.
const movedPrefix = "moved_"

// followAliases finds the types in a snapshot file that the current package declares as aliases of another package's
// types. It adds each such alias to pkg, and prepends movedPrefix to the type's declaration in the file.
func followAliases(pkg *types.Package, file *ast.File, current *types.Package) {
	if current == nil {
		return
	}
	rename := func(id *ast.Ident) {
		o, ok := current.Scope().Lookup(id.Name).(*types.TypeName)
		if !ok {
			return
		}
		if target, ok := types.Unalias(o.Type()).(*types.Named); ok && target.Obj().Pkg() != current {
			pkg.Scope().Insert(types.NewTypeName(token.NoPos, pkg, id.Name, target))
			id.Name = movedPrefix + id.Name
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSpec:
			if !n.Assign.IsValid() {
				rename(n.Name)
			}
		case *ast.FuncDecl:
			if n.Recv != nil {
				receiver := n.Recv.List[0].Type
				if pointer, ok := receiver.(*ast.StarExpr); ok {
					receiver = pointer.X
				}
				if id, ok := receiver.(*ast.Ident); ok {
					rename(id)
				}
			}
		}
		return true
	})
}

// movedChanges compares the released declarations of a snapshot's moved types with their current ones.
func movedChanges(snapshot *types.Package) []apidiff.Change {
	before, after := types.NewPackage("moved", "moved"), types.NewPackage("moved", "moved")
	declare := func(pkg *types.Package, name, source string) {
		t, _ := snapshot.Scope().Lookup(source).Type().(*types.Named)
		named := types.NewNamed(types.NewTypeName(token.NoPos, pkg, name, nil), t.Underlying(), nil)
		for m := range t.Methods() {
			named.AddMethod(types.NewFunc(token.NoPos, pkg, m.Name(), m.Signature()))
		}
		pkg.Scope().Insert(named.Obj())
	}
	for _, renamed := range snapshot.Scope().Names() {
		if name, ok := strings.CutPrefix(renamed, movedPrefix); ok {
			declare(before, name, renamed)
			declare(after, name, name)
		}
	}
	return apidiff.Changes(before, after).Changes
}
