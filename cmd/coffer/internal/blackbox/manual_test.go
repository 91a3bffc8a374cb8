package blackbox

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node"
)

// updateDocsEnv makes TestManualCommands replace outdated output in the pages instead of failing.
const updateDocsEnv = "COFFER_TEST_UPDATE_DOCS"

// thisMonth is how the manual's commands name the current month.
const thisMonth = `"$(date -u +%Y-%m)"`

// readerService is the URL at which the manual expects the reader's own service.
const readerService = "http://127.0.0.1:8080"

var (
	// consoleCommand matches a command in a console block, with its here-document or indented continuation lines.
	consoleCommand = regexp.MustCompile(`(?m)^\$ (.*<<'EOF'\n(?s:.*?)\nEOF|.*(?:\n {4}.*)*)\n`)
	// readOnlyCommand matches commands that can be repeated until background work has caught up.
	readOnlyCommand = regexp.MustCompile(`^coffer \w+ (get|list|find|explain|lease) `)
	// fileArgument matches arguments that name a file or directory in the working directory.
	fileArgument = regexp.MustCompile(`^([\w-]+\.(json|csv|parquet|yaml|token|secret)|evidence)$`)
	leaseToken   = regexp.MustCompile(`\btoken +([A-Z0-9]{26})\b`)
	// immaterial matches white space and timestamps, which may differ between a page and the actual output.
	immaterial = regexp.MustCompile(`[\s─]+|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| UTC)`)
)

// transcriptStep is a documented command and its output.
type transcriptStep struct{ command, output string }

// accepts reports whether a result agrees with the documentation. "…" matches anything. A command without documented
// output must succeed.
func (s transcriptStep) accepts(succeeded bool, output string) bool {
	want := regexp.QuoteMeta(immaterial.ReplaceAllString(s.output, ""))
	if want == "" {
		return succeeded
	}
	return regexp.MustCompile("^" + strings.ReplaceAll(want, "…", ".*") + "$").MatchString(immaterial.ReplaceAllString(output, ""))
}

// transcript splits text into steps. The first group of command matches a command, and its output ends at the next
// command or empty line.
func transcript(command *regexp.Regexp, text string) (steps []transcriptStep) {
	between := command.Split(text, -1)[1:]
	for i, m := range command.FindAllStringSubmatch(text, -1) {
		output, _, _ := strings.Cut("\n"+between[i], "\n\n")
		steps = append(steps, transcriptStep{m[1], strings.TrimSpace(output)})
	}
	return steps
}

// consoleSteps returns the steps of a page's console blocks.
func consoleSteps(page string) []transcriptStep {
	return transcript(consoleCommand, strings.Join(codeBlocks(page, "console"), ""))
}

// shellSession runs documented commands in its own directory, against its own server.
type shellSession struct {
	dir     string
	server  *served
	service string // replaces readerService
	token   string // the most recently printed lease token; replaces TOKEN
	columns string // the width of the screen, or empty for a pipe
}

func newShellSession(t *testing.T) *shellSession {
	t.Helper()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"ref": "ch_17"}`) // like the stand-in of the saga recipe
	}))
	t.Cleanup(service.Close)
	return &shellSession{dir: t.TempDir(), service: service.URL, columns: "120"}
}

// serverURL starts the server on first use, so that a page can create a token file before that.
func (s *shellSession) serverURL(t *testing.T) string {
	t.Helper()
	if s.server == nil {
		env := []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_WORK_INTERVAL=100ms", "COFFER_LISTS_INTERVAL=100ms"}
		if _, err := os.Stat(filepath.Join(s.dir, "tokens.yaml")); err == nil {
			env = append(env, "COFFER_TOKENS="+filepath.Join(s.dir, "tokens.yaml"))
		}
		if os.Getenv(distanceEnv) != "" {
			s.server, _, _ = serveDistant(t, env)
		} else {
			s.server = serveEnv(t, t.TempDir(), env)
		}
	}
	return s.server.url
}

// follow runs a step, and returns the output and whether it agrees with the documentation.
func (s *shellSession) follow(t *testing.T, step transcriptStep) (output string, ok bool) {
	t.Helper()
	timeout := patience
	if os.Getenv(updateDocsEnv) != "" {
		timeout = 5 * time.Second // outdated output never matches
	}
	deadline := time.Now().Add(timeout)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		succeeded, output := s.run(t, step.command)
		if m := leaseToken.FindStringSubmatch(output); m != nil {
			s.token = m[1]
		}
		if ok := step.accepts(succeeded, output); ok || !readOnlyCommand.MatchString(step.command) || time.Now().After(deadline) {
			return output, ok
		}
		<-tick.C
	}
}

// run runs a shell command. For speed, coffer itself runs in-process.
func (s *shellSession) run(t *testing.T, command string) (succeeded bool, output string) {
	t.Helper()
	command = strings.NewReplacer("TOKEN", s.token, readerService, s.service, thisMonth, time.Now().UTC().Format("2006-01")).Replace(command)
	line, isCoffer := strings.CutPrefix(strings.TrimPrefix(command, "./"), "coffer ")
	if !isCoffer {
		if documented := "http://" + node.DefaultListen; strings.Contains(command, documented) {
			command = sampleFor(s.serverURL(t), command)
		}
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
		cmd.Dir = s.dir
		out, err := cmd.CombinedOutput()
		return err == nil, string(out)
	}
	line, _, _ = strings.Cut(line, " # ")
	args := words(continued.ReplaceAllString(line, " "))
	for i, arg := range args {
		args[i] = strings.Replace(arg, ",quote=", ",quote="+s.dir+string(filepath.Separator), 1)
		if fileArgument.MatchString(arg) {
			args[i] = filepath.Join(s.dir, arg)
		}
	}
	env := []string{"COLUMNS=" + s.columns}
	if args[0] != "token" && args[0] != "bench" {
		env = append(env, "COFFER_SERVER="+s.serverURL(t))
	}
	code, out, errs := cofferEnv(t, env, args...)
	if _, file, ok := strings.Cut(redirection.FindString(line), ">"); ok {
		if err := os.WriteFile(filepath.Join(s.dir, file), []byte(out), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return code == exitOK, strings.ReplaceAll(out+errs, s.dir+string(filepath.Separator), "")
}

// The console blocks of each page, run in order against an empty store, print the documented output and leave a
// consistent ledger.
func TestManualCommands(t *testing.T) {
	long.Test(t)
	t.Parallel()
	commands := 0
	for path, page := range markdownPages(t) {
		steps := consoleSteps(page)
		if len(steps) == 0 {
			if strings.HasPrefix(path, "docs/recipes/") {
				t.Errorf("%s has no console block", path)
			}
			continue
		}
		commands += len(steps)
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			followPage(t, path, page, steps)
		})
	}
	if commands < 120 {
		t.Errorf("only %d commands", commands)
	}
}

func followPage(t *testing.T, path, page string, steps []transcriptStep) {
	t.Helper()
	session, updated, rest := newShellSession(t), "", page
	if strings.Contains(page, "$ coffer clock ") { // only a development node has a test clock
		session.server = dev(t, io.Discard, "--temp")
	}
	for _, step := range steps {
		before, after, _ := strings.Cut(rest, "$ "+step.command+"\n")
		updated, rest = updated+before+"$ "+step.command+"\n", after
		output, ok := session.follow(t, step)
		switch {
		case ok:
		case step.output == "" || os.Getenv(updateDocsEnv) == "":
			t.Fatalf("%s\nprints\n%s\nbut the page has\n%s", step.command, output, step.output)
		default:
			_, rest, _ = strings.Cut(rest, step.output+"\n")
			updated += regexp.MustCompile(`\s*\n`).ReplaceAllString(strings.TrimLeft(output, "\n")+"\n", "\n")
		}
	}
	if updated += rest; updated != page {
		if err := os.WriteFile(filepath.Join(repoRoot, path), []byte(updated), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if session.server != nil && !strings.Contains(page, "tokens.yaml") {
		checkAudit(t, session.server.cli(t, "audit"))
	}
}
