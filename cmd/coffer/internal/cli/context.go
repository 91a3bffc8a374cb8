package cli

import (
	"context"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Globals holds the flags that every command accepts.
type Globals struct {
	JSON bool `help:"Print JSON instead of tables." name:"json"`
}

// Context holds the I/O streams, environment and global flags that a command runs with.
type Context struct {
	terminal.Screen
	Ctx           context.Context
	Args          []string        // excluding the program name
	Command       string          // the top-level command
	Flags         map[string]bool // flags that the command accepts
	WatchInterval time.Duration   // --watch interval, or 0
	Env           []string
	// Version and Commit identify the binary. Commit is empty if the build did not record it.
	Version, Commit string
	// ClientOptions apply to every connection. Tests use them to reach a server in the same process.
	ClientOptions []client.Option
	Globals
	ServerFlags

	clock serverClock
}

// LookupEnv looks up a variable in Env.
func (c *Context) LookupEnv(name string) (string, bool) {
	for i := len(c.Env) - 1; i >= 0; i-- {
		if v, ok := strings.CutPrefix(c.Env[i], name+"="); ok {
			return v, true
		}
	}
	return "", false
}

// NoColor reports whether NO_COLOR or TERM disables colored output.
func (c *Context) NoColor() bool {
	noColor, _ := c.LookupEnv("NO_COLOR")
	term, _ := c.LookupEnv("TERM")
	return noColor != "" || term == "dumb"
}

// Measure sets the width of tables to COLUMNS, or else to that of the terminal out.
func (c *Context) Measure(out io.Writer) {
	c.Columns, _ = terminal.Size(out)

	columns, _ := c.LookupEnv("COLUMNS")
	if n, err := strconv.Atoi(columns); err == nil && n > 0 {
		c.Columns = n
	}
}

// FlagEnv maps flags to the environment variables that supply their defaults. A variable applies only if the flag's
// help mentions it, so COFFER_CONFIG does not affect the --config flag of event sinks.
var FlagEnv = map[string]string{"server": "COFFER_SERVER", "tenant": "COFFER_TENANT", "ca": "COFFER_CA", "files": "COFFER_ARCHIVE_FILES", "config": "COFFER_CONFIG"}
