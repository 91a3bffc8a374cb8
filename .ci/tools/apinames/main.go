// Command apinames prints the public Go names of the module in the current directory, one on each line, with their types.
// A program that was written for a release compiles as long as every line of that release is still printed.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"maps"
	"os"
	"slices"

	"golang.org/x/tools/go/packages"
)

// public lists the packages that docs/integrate.md shows. If a package lists types, only those are public, with their fields,
// methods and constants. The two generated packages follow from the schema, which buf breaking checks.
var public = map[string][]string{
	"ledger":                          {"Code"},
	"ledger/event":                    nil,
	"ledger/payment":                  {"Question", "Answer"},
	"ledger/saga":                     {"Body", "Message"},
	"rpc/client":                      nil,
	"rpc/inbox":                       nil,
	"rpc/inbox/inboxtest":             nil,
	"rpc/participant":                 nil,
	"rpc/participant/participanttest": nil,
	"rpc/receiver":                    nil,
}

func main() {
	lines, err := publicNames(public)
	if err != nil {
		fmt.Fprintln(os.Stderr, "apinames:", err)
		os.Exit(1)
	}

	for _, line := range lines {
		fmt.Println(line)
	}
}

// publicNames returns the sorted lines of the given packages.
func publicNames(public map[string][]string) (lines []string, err error) {
	for _, dir := range slices.Sorted(maps.Keys(public)) {
		loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, "./"+dir)
		if err != nil {
			return nil, err
		}
		if packages.PrintErrors(loaded) > 0 {
			return nil, errors.New(dir + " does not compile")
		}

		scope := loaded[0].Types.Scope()
		for _, name := range scope.Names() {
			if o := scope.Lookup(name); isPublic(o, public[dir]) {
				lines = append(lines, describe(dir, o)...)
			}
		}
	}

	slices.Sort(lines)
	return lines, nil
}

// isPublic reports whether o is exported and, unless only is nil, one of those types or a constant of one.
func isPublic(o types.Object, only []string) bool {
	if !o.Exported() || only == nil {
		return o.Exported()
	}

	_, isVariable := o.(*types.Var)
	named, isNamed := o.Type().(*types.Named)
	return isNamed && !isVariable && slices.Contains(only, named.Obj().Name())
}
