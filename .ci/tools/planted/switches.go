package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
)

// switchVariable names the fault that is active in a build with switches.
const switchVariable = "PLANTED_FAULT"

// function is the text of a function's results and of its body, which begins at offset with its brace.
type function struct {
	results, body string
	offset        int
}

// outline is a source file, divided into its functions.
type outline struct {
	source string
	// clauseEnd is the offset after the package clause.
	clauseEnd int
	functions []function
	// rest is the source without the functions' bodies.
	rest string
}

func outlineOf(source string) (*outline, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	offset := func(p token.Pos) int { return int(p - file.FileStart) }
	o := &outline{source: source, clauseEnd: offset(file.Name.End())}

	done := 0
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || f.Body == nil {
			continue
		}

		begin, end := offset(f.Body.Pos()), offset(f.Body.End())
		results := strings.TrimSpace(source[offset(f.Type.Params.End()):begin])
		o.functions = append(o.functions, function{results: results, body: source[begin:end], offset: begin})

		o.rest += source[done:begin]
		done = end
	}

	o.rest += source[done:]
	return o, nil
}

// switchedFile is a file in which each faulty function first asks whether it is to run a fault's body instead of its own.
type switchedFile struct {
	*outline
	// branches holds those questions by the function's index, and variables the declarations that they need.
	branches  map[int]string
	variables string
}

// add reports false if the fault does not apply, or changes more than the bodies of functions.
func (s *switchedFile) add(f *fault, variable string) bool {
	source, err := f.mutant()
	if err != nil {
		return false
	}
	mutant, err := outlineOf(source)
	if err != nil || mutant.rest != s.rest {
		return false
	}

	s.variables += fmt.Sprintf("\nvar %s = plantedos.Getenv(%q) == %q\n", variable, switchVariable, f.name)
	for i, faulty := range mutant.functions {
		switch {
		case faulty.body == s.functions[i].body:
		case faulty.results == "":
			s.branches[i] += fmt.Sprintf("\nif %s { func() %s(); return }\n", variable, faulty.body)
		default:
			s.branches[i] += fmt.Sprintf("\nif %s { return func() %s %s() }\n", variable, faulty.results, faulty.body)
		}
	}
	return true
}

func (s *switchedFile) text() string {
	var text strings.Builder
	text.WriteString(s.source[:s.clauseEnd] + `; import plantedos "os"`)

	done := s.clauseEnd
	for i, f := range s.functions {
		text.WriteString(s.source[done:f.offset+1] + s.branches[i])
		done = f.offset + 1
	}
	return text.String() + s.source[done:] + s.variables
}

// withSwitches returns sources, by path, that have as many faults as possible behind switches, and those faults. One build
// then serves them all.
func withSwitches(faults []*fault) (sources map[string]string, included map[*fault]bool, _ error) {
	sources, included = map[string]string{}, map[*fault]bool{}
	files := map[string]*switchedFile{}

	for i, f := range faults {
		if files[f.file] == nil {
			raw, err := os.ReadFile(f.file)
			if err != nil {
				return nil, nil, err
			}
			o, err := outlineOf(string(raw))
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w", f.file, err)
			}
			files[f.file] = &switchedFile{outline: o, branches: map[int]string{}}
		}

		if files[f.file].add(f, fmt.Sprint("plantedFault", i)) {
			included[f] = true
			sources[f.file] = files[f.file].text()
		}
	}
	return sources, included, nil
}
