// Command apicheck compares the exported API of the module in the current directory with a snapshot, by the rules of
// golang.org/x/exp/apidiff. The snapshot is Go declarations without bodies, one section for each package, so a reviewer can read
// it and any version of Go can load it.
//
//	apicheck SNAPSHOT LIST   fail on incompatible changes, and on new importable packages that LIST does not explain
//	apicheck -w SNAPSHOT     write the snapshot
package main

import (
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/txtar"
)

// newRPCMethod matches the report for a method added to a generated service interface. Every new RPC adds one, so
// this change is allowed.
var newRPCMethod = regexp.MustCompile(`/cofferv1connect: \w+Service(Client|Handler)\.\w+: added$`)

// newFormat matches the report for the one constant that must change: the highest store format that this release reads.
var newFormat = regexp.MustCompile(`/ledger/store/schema: MaxFormat: value changed from 9 to 10$`)

func main() {
	write := flag.Bool("w", false, "write the snapshot")
	flag.Parse()
	var err error
	if *write {
		err = snapshot(flag.Arg(0))
	} else {
		err = check(os.Stdout, flag.Arg(0), flag.Arg(1))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "apicheck:", err)
		os.Exit(1)
	}
}

// load type-checks the module's packages and the given others, and returns them by import path. importable lists, in
// order, those of the module that other modules can import.
func load(others ...string) (byPath map[string]*types.Package, importable []string, err error) {
	config := &packages.Config{Mode: packages.NeedName | packages.NeedFiles | packages.NeedTypes | packages.NeedModule}
	loaded, err := packages.Load(config, append(others, "./...")...)
	if err != nil {
		return nil, nil, err
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, nil, errors.New("packages do not compile")
	}
	byPath = map[string]*types.Package{}
	for _, p := range loaded {
		byPath[p.PkgPath] = p.Types
		ours := p.Module != nil && p.Module.Main
		if ours && len(p.GoFiles) > 0 && p.Name != "main" && !strings.Contains(p.PkgPath+"/", "/internal/") {
			importable = append(importable, p.PkgPath)
		}
	}
	slices.Sort(importable)
	return byPath, importable, nil
}

// snapshot writes the exported API of the module's public packages to file.
func snapshot(file string) error {
	byPath, importable, err := load()
	if err != nil {
		return err
	}
	out := txtar.Archive{Comment: []byte("The exported Go API of the last release. Written by .ci/compat snapshot; do not edit.\n")}
	for _, path := range importable {
		out.Files = append(out.Files, txtar.File{Name: path, Data: declarations(byPath[path])})
	}
	return os.WriteFile(file, txtar.Format(&out), 0o600)
}

// check returns an error that lists the changes in the current build that are incompatible with the snapshot in file,
// and the new importable packages that the file list does not explain. It prints how much the API has grown.
func check(out io.Writer, file, list string) error {
	old, err := read(file)
	if err != nil {
		return err
	}
	var importable []string
	if old.current, importable, err = load(old.dependencies()...); err != nil {
		return err
	}
	var breaks []string
	for path := range old.files {
		before, err := old.Import(path)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if old.current[path] == nil {
			breaks = append(breaks, path+": removed")
			continue
		}
		for _, c := range append(apidiff.Changes(before, old.current[path]).Changes, movedChanges(before)...) {
			line := path + ": " + c.Message
			if !c.Compatible && !newRPCMethod.MatchString(line) && !newFormat.MatchString(line) {
				breaks = append(breaks, line)
			}
		}
	}
	old.printGrowth(out, importable)
	err = old.checkNewPackages(importable, list)
	if slices.Sort(breaks); len(breaks) > 0 {
		return errors.Join(fmt.Errorf("incompatible with %s:\n%s", file, strings.Join(breaks, "\n")), err)
	}
	fmt.Fprintf(out, "%d packages are compatible with %s\n", len(old.files), file)
	return err
}

// release is a parsed API snapshot. As a types.Importer, it resolves its own packages from the snapshot's
// declarations, and all others from the current build.
type release struct {
	fset  *token.FileSet
	files map[string]*ast.File
	// checked caches the type-checked packages of the snapshot. current holds the packages of the current build.
	checked, current map[string]*types.Package
}

func read(file string) (*release, error) {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		return nil, err
	}
	r := &release{fset: token.NewFileSet(), files: map[string]*ast.File{}, checked: map[string]*types.Package{}}
	for _, f := range archive.Files {
		if r.files[f.Name], err = parser.ParseFile(r.fset, f.Name, f.Data, parser.SkipObjectResolution); err != nil {
			return nil, err
		}
		for _, d := range r.files[f.Name].Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				fn.Body = &ast.BlockStmt{} // the type checker requires a body for generic functions
			}
		}
	}
	if len(r.files) == 0 {
		return nil, fmt.Errorf("%s has no packages", file)
	}
	return r, nil
}

// dependencies lists the imports that the snapshot does not contain.
func (r *release) dependencies() (paths []string) {
	for _, f := range r.files {
		for _, spec := range f.Imports {
			if path := strings.Trim(spec.Path.Value, `"`); r.files[path] == nil {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// Import implements types.Importer.
func (r *release) Import(path string) (p *types.Package, err error) {
	if r.files[path] == nil {
		return r.current[path], nil
	}
	if r.checked[path] == nil {
		config := types.Config{Importer: r, IgnoreFuncBodies: true}
		r.checked[path] = types.NewPackage(path, r.files[path].Name.Name)
		followAliases(r.checked[path], r.files[path], r.current[path])
		err = types.NewChecker(&config, r.fset, r.checked[path], nil).Files([]*ast.File{r.files[path]})
	}
	return r.checked[path], err
}
