package blackbox

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/alecthomas/kong"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
)

var (
	fencedBlock = regexp.MustCompile("(?ms)^```([a-z]+)\n(.*?)^```")
	shellLine   = regexp.MustCompile(`(?m)^(coffer [^|&#\n]+)`)
	pageHeading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation = regexp.MustCompile(`[^\w -]`)
	pageLink    = regexp.MustCompile(`\]\(([^)#:]*)(#[^):]*)?\)`)
	codeFlag    = regexp.MustCompile("`(--[a-z][a-z-]*)")
	codeSetting = regexp.MustCompile("`([a-z]+)\\.([a-z_]+)[`:]")
	codeName    = regexp.MustCompile("`([A-Z][A-Za-z_]+)`")
)

// markdownPages returns the text of every Markdown file, by its path from the repository's root.
func markdownPages(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	err := fs.WalkDir(os.DirFS(repoRoot), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "node_modules" || path != "." && d.Name()[0] == '.'):
			return fs.SkipDir
		case filepath.Ext(path) == ".md":
			pages[path] = readPage(t, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	return readFile(t, filepath.Join(repoRoot, path))
}

// codeBlocks returns the contents of a page's fenced blocks in one language.
func codeBlocks(page, language string) (blocks []string) {
	for _, m := range fencedBlock.FindAllStringSubmatch(page, -1) {
		if m[1] == language {
			blocks = append(blocks, m[2])
		}
	}
	return blocks
}

// Every command line and flag that a page mentions exists. The generated reference is exempt.
func TestManualNamesExistingCommands(t *testing.T) {
	flags := map[string]bool{}
	for _, n := range commandLine().Parser.Model.Leaves(false) {
		for _, f := range slices.Concat(n.AllFlags(false)...) {
			flags["--"+f.Name] = true
		}
	}
	commands := 0
	for path, page := range markdownPages(t) {
		if strings.HasPrefix(path, "docs/reference/") {
			continue
		}
		check := func(found [][]string, valid func(string) error) {
			for _, m := range found {
				commands++
				if err := valid(m[1]); err != nil {
					t.Errorf("%s: %q: %v", path, m[1], err)
				}
			}
		}
		script := continued.ReplaceAllString(strings.Join(codeBlocks(page, "sh"), ""), " ")
		check(shellLine.FindAllStringSubmatch(script, -1), parses)
		check(codeCommand.FindAllStringSubmatch(page, -1), named)
		for _, m := range codeFlag.FindAllStringSubmatch(page, -1) {
			if !flags[m[1]] && strings.HasPrefix(path, "docs/") {
				t.Errorf("%s: no command has the flag %s", path, m[1])
			}
		}
	}
	if commands < 100 {
		t.Errorf("only %d commands", commands)
	}
}

// Every relative link leads to an existing file and heading, and the manual's index links to every page.
func TestManualLinks(t *testing.T) {
	t.Parallel()
	pages, links := markdownPages(t), 0
	anchorsOf := map[string][]string{}
	for path, page := range pages {
		anchorsOf[path] = anchors(page)
	}
	for path, page := range pages {
		for _, m := range pageLink.FindAllStringSubmatch(page, -1) {
			links++
			to := path
			if m[1] != "" {
				to = filepath.Join(filepath.Dir(path), m[1])
			}
			if _, err := os.Stat(filepath.Join(repoRoot, to)); err != nil || m[2] != "" && !slices.Contains(anchorsOf[to], m[2]) {
				t.Errorf("%s has a broken link to %s%s", path, m[1], m[2])
			}
		}
		name, inManual := strings.CutPrefix(path, "docs/")
		if inManual && name != "README.md" && !strings.Contains(pages["docs/README.md"], "("+name+")") {
			t.Errorf("docs/README.md does not link to %s", path)
		}
	}
	if links < 100 {
		t.Errorf("only %d links", links)
	}
}

// No line of code in the guide is too wide for the site.
func TestManualCodeFits(t *testing.T) {
	t.Parallel()
	const maxColumns = 120

	for path, page := range markdownPages(t) {
		inGuide := strings.HasPrefix(path, "docs/") && !strings.HasPrefix(path, "docs/reference/")
		if !inGuide {
			continue
		}

		for _, block := range fencedBlock.FindAllString(page, -1) {
			for line := range strings.SplitSeq(block, "\n") {
				columns := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", "    "))
				if columns > maxColumns {
					t.Errorf("%s has a line of %d columns: %s", path, columns, line)
				}
			}
		}
	}
}

// Every setting that the manual mentions exists.
func TestManualNamesExistingSettings(t *testing.T) {
	t.Parallel()
	config := must(t, "serve", "--print-config")
	others := []string{"regions.unconfirmed", "events.subscribe"} // a response field and a client method
	for path, page := range markdownPages(t) {
		for _, m := range codeSetting.FindAllStringSubmatch(page, -1) {
			name := m[1] + "." + m[2]
			if !strings.Contains(config, "\n"+m[1]+":\n") || slices.Contains(others, name) || strings.HasPrefix(path, "docs/reference/") {
				continue
			}
			if !strings.Contains(config, "env COFFER_"+strings.ToUpper(m[1]+"_"+m[2])+"\n") {
				t.Errorf("%s names the unknown setting %s", path, name)
			}
		}
	}
}

// named checks that the commands and flags in line exist. Required arguments may be omitted.
func named(line string) error {
	n := commandLine().Parser.Model.Node
	for _, word := range strings.Fields(line)[1:] {
		child := slices.IndexFunc(n.Children, func(c *kong.Node) bool { return c.Name == word || slices.Contains(c.Aliases, word) })
		flag, _, _ := strings.Cut(word, "=")
		switch {
		case child >= 0:
			n = n.Children[child]
		case strings.HasPrefix(flag, "--"):
			if n.DefaultCmd != nil {
				n = n.DefaultCmd
			}
			if !slices.ContainsFunc(slices.Concat(n.AllFlags(true)...), func(f *kong.Flag) bool { return "--"+f.Name == flag }) {
				return fmt.Errorf("%s has no flag %s", n.FullPath(), flag)
			}
		case len(n.Children) > 0:
			return fmt.Errorf("%s has no command %s", n.FullPath(), word)
		}
	}
	return nil
}

// anchors returns the link anchors of a page's headings.
func anchors(page string) (all []string) {
	for _, m := range pageHeading.FindAllStringSubmatch(page, -1) {
		name := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, "#"+strings.ReplaceAll(name, " ", "-"))
	}
	return all
}

// The documented example of each client prints what its comments say.
func TestManualClientExamples(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, c := range []struct {
		language, page, fence string
		command               []string // the example is the last argument
	}{
		{"Go", "docs/integrate.md", "go", []string{"go", "run"}},
		{"TypeScript", "rpc/typescript/README.md", "ts", []string{"sh", "-c", `cd typescript && node --input-type=module --eval "$0"`}},
		{"Python", "rpc/python/README.md", "python", []string{"env", "PYTHONPATH=python", "python3", "-c"}},
	} {
		t.Run(c.language, func(t *testing.T) {
			t.Parallel()
			examples := codeBlocks(readPage(t, c.page), c.fence)
			if len(examples) != 1 {
				t.Fatalf("%s has %d examples, want 1", c.page, len(examples))
			}
			s := serve(t, t.TempDir())
			example := sampleFor(s.url, examples[0])
			if c.language == "Go" {
				file := filepath.Join(t.TempDir(), "main.go")
				if err := os.WriteFile(file, []byte(goPrelude+example+"}\n"), 0o600); err != nil {
					t.Fatal(err)
				}
				example = file
			}
			printed := foreign(t, c.language, append(c.command, example)...)
			if documented := documentedOutput(examples[0]); printed == "" || printed != documented {
				t.Errorf("the code prints\n%sbut the page has\n%s", printed, documented)
			}
		})
	}
}

// goPrelude is the boilerplate that the manual omits from its Go example.
const goPrelude = `package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func main() {
	ctx := context.Background()
`

// The API guide mentions only existing services, calls, messages and error reasons.
func TestManualNamesExistingCalls(t *testing.T) {
	t.Parallel()
	known := map[string]bool{}
	for _, c := range ledger.Codes() {
		known[string(c.Code)] = true
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			known[string(s.Name())] = true
			for m := range s.Methods().Len() {
				known[string(s.Methods().Get(m).Name())] = true
			}
		}
		for i := range f.Messages().Len() {
			known[string(f.Messages().Get(i).Name())] = true
		}
		for i := range f.Enums().Len() {
			for v := range f.Enums().Get(i).Values().Len() {
				known[string(f.Enums().Get(i).Values().Get(v).Name())] = true
			}
		}
		return true
	})
	for _, m := range codeName.FindAllStringSubmatch(readPage(t, "docs/integrate.md"), -1) {
		if !known[m[1]] {
			t.Errorf("docs/integrate.md names the unknown call or reason %s", m[1])
		}
	}
}
