package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
)

var (
	// guideCommand matches a command in a guide, including its indented continuation lines.
	guideCommand = regexp.MustCompile(`(?m)^ {4}(?:\$ )?((?:(?:\./)?coffer|curl|cat) .*(?:\n {8}.*)*)\n`)
	guideProgram = regexp.MustCompile("(?s)```([a-z]+)\n(.*?)```")
	guideWord    = regexp.MustCompile("`([A-Z][A-Za-z_]+)`")
	guideLink    = regexp.MustCompile(`\]\(([^)#:]*)(#[^):]*)?\)`)
	guideToken   = regexp.MustCompile(`\btoken +([A-Z0-9]{26})\b`)
	// immaterial matches white space and timestamps, which may differ between a guide and the actual output.
	immaterial = regexp.MustCompile(`[\s─]+|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| UTC)`)
)

// guide returns a documentation page with its server URL replaced by server.
func guide(t *testing.T, name, server string) string {
	t.Helper()
	page := readFile(t, filepath.Join("..", "..", name))
	return strings.ReplaceAll(page, "http://"+node.DefaultListen, server)
}

// notRun maps substrings of commands that the guide tests skip to the reason. Commands of other programs, such as
// docker, are always ignored.
var notRun = map[string]string{
	"coffer dev":     "the server is the test's",
	"coffer serve":   "the server is the test's",
	"--store ":       "it is for a store that no server has open",
	"--server ":      "it is for nodes in containers",
	"cluster drain ": "it needs a second node",
	"store snapshot": "its directories are those of a server",
	"store restore ": "it needs a snapshot",
	"saga settle ":   "it needs a step that was given up",
	"saga verify ":   "it needs a service that takes part",
}

// The commands in the guides, run in order, print the documented output. "…" matches anything, and timestamps are
// ignored. Commands without documented output must succeed.
func TestGuideCommands(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	for _, tour := range []struct {
		commands int
		pages    []string
	}{
		{20, []string{"README.md", "deploy/README.md"}}, // the second page continues with the first page's budget
		{60, []string{"ledger/README.md", "ledger/saga/README.md", "ledger/payment/README.md", "ledger/casefile/README.md"}},
		{20, []string{"rpc/README.md"}},
	} {
		t.Run(tour.pages[0], func(t *testing.T) {
			s := serve(t, t.TempDir())
			text := ""
			for _, name := range tour.pages {
				text += guide(t, name, s.url)
			}
			inClone(t)
			if n := s.follow(t, text); n < tour.commands {
				t.Errorf("only %d commands", n)
			}
			checkAudit(t, s.cli(t, "audit"))
		})
	}
}

// The approvals guide creates its own tokens and starts a server with them.
func TestGuideOfApprovals(t *testing.T) {
	tokens, story, _ := strings.Cut(guide(t, "ledger/approval/README.md", ""), "coffer serve")
	inClone(t)
	n := new(served).follow(t, tokens)
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=tokens.yaml"})
	if n += s.follow(t, story); n < 15 {
		t.Errorf("only %d commands", n)
	}
}

// follow runs the commands in text, checks their output and returns their number.
func (s *served) follow(t *testing.T, text string) int {
	t.Helper()
	token := "TOKEN" // replaced by the most recently printed token
	found := guideCommand.FindAllStringSubmatchIndex(text, -1)
	for i, at := range found {
		end := len(text)
		if i+1 < len(found) {
			end = found[i+1][0]
		}
		command := strings.ReplaceAll(text[at[2]:at[3]], "TOKEN", token)
		left := false
		for part := range notRun {
			left = left || strings.Contains(command, part)
		}
		if left {
			continue
		}
		output, _, _ := strings.Cut(text[at[1]-1:end], "\n\n")
		worked, got := s.shell(t, command)
		if m := guideToken.FindStringSubmatch(got); m != nil {
			token = m[1]
		}
		if want := regexp.QuoteMeta(immaterial.ReplaceAllString(output, "")); want != "" {
			worked = regexp.MustCompile("^" + strings.ReplaceAll(want, "…", ".*") + "$").MatchString(immaterial.ReplaceAllString(got, ""))
		}
		if !worked {
			t.Errorf("%s\nprints\n%s\nand the guide has\n%s", command, got, output)
		}
	}
	return len(found)
}

// inClone changes to a temporary directory that contains the files the guides use.
func inClone(t *testing.T) {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	t.Chdir(t.TempDir())
	if err := errors.Join(err, os.Symlink(filepath.Join(root, "cmd"), "cmd"), os.WriteFile("checkout.token", []byte("coffer_example"), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// shell runs a shell command against the server. For speed, coffer itself runs in-process.
func (s *served) shell(t *testing.T, command string) (worked bool, printed string) {
	t.Helper()
	if args, ok := strings.CutPrefix(strings.TrimPrefix(command, "./"), "coffer "); ok {
		args, _, _ = strings.Cut(args, " # ")
		code, out, errs := cofferEnv(t, []string{"COFFER_SERVER=" + s.url}, words(args)...)
		if _, file, ok := strings.Cut(redirection.FindString(args), ">"); ok {
			if err := os.WriteFile(file, []byte(out), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return code == exitOK, out + errs
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
	return err == nil, string(out)
}

// Every command line, file and heading that the docs mention exists.
func TestPages(t *testing.T) {
	root := filepath.Join("..", "..")
	commands, links := 0, 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if d != nil && d.Name() == "node_modules" {
			return filepath.SkipDir
		}
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		page := readFile(t, path)
		for _, m := range docCommand.FindAllStringSubmatch(page, -1) {
			commands++
			if err := parses(m[1]); err != nil {
				t.Errorf("%s: %q: %v", path, m[1], err)
			}
		}
		for _, m := range codeCommand.FindAllStringSubmatch(page, -1) {
			commands++
			if err := named(m[1]); err != nil {
				t.Errorf("%s: %q: %v", path, m[1], err)
			}
		}
		for _, m := range guideLink.FindAllStringSubmatch(page, -1) {
			links++
			to := path
			if m[1] != "" {
				to = filepath.Join(filepath.Dir(path), m[1])
			}
			if _, err := os.Stat(to); err != nil || m[2] != "" && !slices.Contains(anchors(readFile(t, to)), m[2]) {
				t.Errorf("%s links to %s%s, which is not there", path, m[1], m[2])
			}
		}
		return nil
	})
	if err != nil || commands < 100 || links < 50 {
		t.Errorf("%d commands and %d links found, %v", commands, links, err)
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
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		name := regexp.MustCompile(`[^\w -]`).ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, "#"+strings.ReplaceAll(name, " ", "-"))
	}
	return all
}

// The guide's client examples each make a reservation.
func TestGuidePrograms(t *testing.T) {
	s := serve(t, t.TempDir())
	s.cli(t, "budget", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "budget", "fund", "SPRING", "--amount", "100")
	run := map[string]func(*testing.T, string) string{
		"go": func(t *testing.T, program string) string {
			file := filepath.Join(t.TempDir(), "main.go")
			if err := os.WriteFile(file, []byte(guideGo+program+"}\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			return foreign(t, "Go", "go", "run", file)
		},
		"ts": func(t *testing.T, program string) string {
			return foreign(t, "TypeScript", "sh", "-c", `cd typescript && node --input-type=module --eval "$0"`, program)
		},
		"python": func(t *testing.T, program string) string {
			return foreign(t, "Python", "env", "PYTHONPATH=python", "python3", "-c", program)
		},
	}
	for _, m := range guideProgram.FindAllStringSubmatch(guide(t, "rpc/README.md", s.url), -1) {
		if strings.Contains(m[2], s.url) {
			t.Run(m[1], func(t *testing.T) { contains(t, run[m[1]](t, m[2]), "1250") })
			delete(run, m[1])
		}
	}
	if len(run) > 0 {
		t.Errorf("the guide lacks examples of %d clients", len(run))
	}
}

// guideGo is the boilerplate that the guide omits from its Go example.
const guideGo = `package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func main() {
	ctx := context.Background()
`

// The guide mentions only existing calls and error reasons.
func TestGuideWords(t *testing.T) {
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
		for i := range f.Enums().Len() {
			for v := range f.Enums().Get(i).Values().Len() {
				name := string(f.Enums().Get(i).Values().Get(v).Name())
				known[name], known[strings.TrimPrefix(name, "ENTRY_TYPE_")] = true, true
			}
		}
		return true
	})
	for _, m := range guideWord.FindAllStringSubmatch(guide(t, "rpc/README.md", ""), -1) {
		if !known[m[1]] && !strings.Contains("POST CREDIT", m[1]) {
			t.Errorf("the guide names %s, which is no call and no reason", m[1])
		}
	}
}
