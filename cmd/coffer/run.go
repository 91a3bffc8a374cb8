package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // rejected or failed
	exitUsage  = 2
)

// usageError is a command-line error that is detected only when the command runs.
type usageError struct{ error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// unusedFlagError returns the usage error for a flag that would have no effect.
func unusedFlagError(name, allowed string) error {
	return usagef("--%s would do nothing (allowed: %s)", name, allowed)
}

// errFailed sets exit code 1 for a command that has already printed the reason.
var errFailed = errors.New("failed")

// globals holds the flags that every command accepts.
type globals struct {
	JSON bool `help:"Print JSON instead of tables." name:"json"`
}

// serverFlags holds the flags of commands that call a server.
type serverFlags struct {
	Server  string        `help:"Server's base URL (default: ${default}, env COFFER_SERVER)." default:"http://127.0.0.1:7420" placeholder:"URL" empty:"name a URL, or leave the flag out to use COFFER_SERVER or the default"`
	Tenant  string        `help:"Tenant (default: the token's tenant, or default; env COFFER_TENANT)." placeholder:"NAME" empty:"name a tenant, or leave the flag out to use COFFER_TENANT or the default"`
	Timeout time.Duration `help:"Timeout per call, including retries." default:"30s" placeholder:"30s" range:"more than 0s"`

	TokenFile string `help:"File that contains the access token (env COFFER_TOKEN_FILE; or set COFFER_TOKEN to the token itself)." name:"token-file" placeholder:"FILE"`
	Insecure  bool   `help:"Allow sending the token over http:// to another host. Use only if the connection is otherwise encrypted."`
	caFlag    `embed:""`
}

// AfterApply copies the flags into c.
func (r *serverFlags) AfterApply(c *cli) error {
	c.serverFlags = *r
	return nil
}

// app is the root of the command tree.
type app struct {
	globals

	Serve     serveCmd     `cmd:"" help:"Run a node." group:"Server"`
	Dev       devCmd       `cmd:"" help:"Run a local development node." group:"Server"`
	Demo      demoCmd      `cmd:"" help:"Simulate a promotion on three in-process nodes, pause one, kill one, and audit." group:"Server"`
	Health    healthCmd    `cmd:"" help:"Check whether the local node is ready." group:"Server"`
	Budget    budgetCmd    `cmd:"" help:"Create, fund and inspect budgets." group:"Operations"`
	Limit     limitCmd     `cmd:"" help:"Limit usage per customer, per code or globally." group:"Operations"`
	Order     orderCmd     `cmd:"" help:"Reserve, commit, release and refund benefits of orders." group:"Operations"`
	Wallet    walletCmd    `cmd:"" help:"Create wallets, grant credits and read statements." group:"Operations"`
	Job       jobCmd       `cmd:"" help:"Charge, refund and settle jobs: usage billing with wallets." group:"Operations"`
	Queue     queueCmd     `cmd:"" help:"Manage task queues and dead letters." group:"Operations"`
	Saga      sagaCmd      `cmd:"" help:"Run multi-step workflows that roll back when a step fails." group:"Operations"`
	Fact      factCmd      `cmd:"" help:"Submit and inspect external events: payments, refunds, job results." group:"Operations"`
	Payment   paymentCmd   `cmd:"" help:"Track payments with unknown outcomes, refunds and channels." group:"Operations"`
	Statement statementCmd `cmd:"" help:"Reconcile payments against channel statements." group:"Operations"`
	Approval  approvalCmd  `cmd:"" help:"Manage approval requests and rules." group:"Operations"`
	Events    eventsCmd    `cmd:"" help:"Stream ledger events, deliver them to sinks and handle failed deliveries." group:"Operations"`
	Import    importCmd    `cmd:"" help:"Import benefits from a CSV file." group:"Operations"`
	Case      caseCmd      `cmd:"" help:"Review discrepancies in orders, payments and ledgers, and work that failed permanently." group:"Operations"`
	Ledger    ledgerCmd    `cmd:"" help:"Read, replay and verify the ledger." group:"Proof"`
	Reconcile reconcileCmd `cmd:"" help:"Check ledger balances, and compare orders with payments and external records." group:"Proof"`
	Audit     auditCmd     `cmd:"" help:"Check every invariant of a server or a store." group:"Proof"`
	Token     tokenCmd     `cmd:"" help:"Create and list access tokens." group:"Operations"`
	Cluster   clusterCmd   `cmd:"" help:"Show the leader and nodes, or drain a node." group:"Operations"`
	Archive   archiveCmd   `cmd:"" help:"Inspect and verify archived orders." group:"Operations"`
	Region    regionCmd    `cmd:"" help:"Manage regions and the budgets they share." group:"Operations"`
	Expiry    expiryCmd    `cmd:"" help:"Repair the expiry index." group:"Proof"`
	Store     storeCmd     `cmd:"" help:"Check, snapshot, restore and recount a store." group:"Proof"`
	Bench     benchCmd     `cmd:"" help:"Run benchmarks, with an audit after each run." group:"Server"`
	Version   versionCmd   `cmd:"" help:"Print the version." group:"Server"`

	Completion completionCmd `cmd:"" help:"Print a shell completion script." group:"Server"`
}

// cli holds the I/O streams, environment and global flags that a command runs with.
type cli struct {
	terminal.Screen
	ctx           context.Context
	args          []string        // excluding the program name
	flags         map[string]bool // flags that the command accepts
	watchInterval time.Duration   // --watch interval, or 0
	env           []string
	*globals
	serverFlags
}

// getenv looks up a variable in the environment passed to run.
func (c *cli) getenv(name string) (string, bool) {
	for i := len(c.env) - 1; i >= 0; i-- {
		if v, ok := strings.CutPrefix(c.env[i], name+"="); ok {
			return v, true
		}
	}
	return "", false
}

// noColor reports whether NO_COLOR or TERM disables colored output.
func (c *cli) noColor() bool {
	noColor, _ := c.getenv("NO_COLOR")
	term, _ := c.getenv("TERM")
	return noColor != "" || term == "dumb"
}

// flagEnv maps flags to the environment variables that supply their defaults. A variable applies only if the flag's
// help mentions it, which keeps COFFER_CONFIG away from a sink's --config.
var flagEnv = map[string]string{"server": "COFFER_SERVER", "tenant": "COFFER_TENANT", "ca": "COFFER_CA", "files": "COFFER_ARCHIVE_FILES", "config": "COFFER_CONFIG"}

const description = `A ledger for promotion budgets, credits and other money-like benefits: each is
paid exactly once. Start with "coffer demo", or run "coffer dev" in one terminal
and "coffer budget create SPRING --currency BRL" in another.

Exit codes: 0 success, 1 rejected or failed, 2 usage error. With --json, errors
are also written to stdout as "error". "coffer --version" prints the version.`

// exitPanic is the panic value that carries an exit code out of kong, which would otherwise call os.Exit.
type exitPanic int

// run executes a command line and returns the exit code. args[0] is the program name as invoked.
func run(ctx context.Context, args []string, stdout, stderr io.Writer, env []string) (code int) {
	defer func() {
		if p := recover(); p != nil {
			e, ok := p.(exitPanic)
			if !ok {
				panic(p)
			}
			code = int(e)
		}
	}()
	var a app
	c := &cli{ctx: ctx, args: args[1:], env: env, globals: &a.globals}
	c.Screen = terminal.NewScreen(stdout, stderr, c.noColor())
	reader := c.newReader(&a, programName(args[0]))
	k, err := reader.Read(normalizeArgs(c.args))
	c.JSON = c.JSON || err != nil && slices.Contains(args, "--json") // parsing may have stopped before --json
	c.Quiet = c.JSON
	if err != nil {
		return c.finish(err)
	}
	c.flags = flagsOf(k)
	return c.finish(c.watch(func() error { return k.Run(c) }))
}

// programName returns the program name as the user typed it: coffer, ./coffer or bin/coffer. An absolute path, as
// with go run, is reduced to its base name.
func programName(called string) string {
	if filepath.IsAbs(called) {
		return filepath.Base(called)
	}
	return called
}

// normalizeArgs rewrites an empty command line, "--version" and "help" to forms that the parser accepts.
func normalizeArgs(args []string) []string {
	switch {
	case len(args) == 0:
		return []string{"--help"}
	case args[0] == "--version":
		return append([]string{"version"}, args[1:]...)
	case args[0] == "help":
		return append(slices.Clone(args[1:]), "--help")
	}
	return args
}

// newReader returns a reader that parses a command line into a.
func (c *cli) newReader(a *app, program string) *commandline.Reader {
	parser, err := kong.New(a,
		kong.Name(program),
		kong.Description(description),
		kong.Bind(c),
		kong.Writers(c.Out, c.Err),
		commandline.Values(),
		kong.Exit(func(code int) { panic(exitPanic(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true}),
		kong.Help(printHelp),
		kong.Resolvers(kong.ResolverFunc(func(_ *kong.Context, _ *kong.Path, f *kong.Flag) (any, error) {
			if v, ok := c.getenv(flagEnv[f.Name]); ok && v != "" && strings.Contains(f.Help, flagEnv[f.Name]) {
				return v, nil
			}
			return nil, nil
		})),
	)
	if err != nil {
		panic(err) // programming error in the command definitions
	}
	c.Called = commandline.Rename(parser.Model, "coffer", program)
	return &commandline.Reader{Parser: parser, Synonyms: synonyms, Flags: fieldFlags}
}

// printHelp prints help. Top-level help also lists the synonyms.
func printHelp(options kong.HelpOptions, k *kong.Context) error {
	if err := kong.DefaultHelpPrinter(options, k); err != nil || k.Selected() != nil {
		return err
	}
	_, err := fmt.Fprintf(k.Stdout, "\nIf you are looking for\n%s", commandline.Glossary(synonyms))
	return err
}

// printUsageError prints a usage error to stderr and, with --json, to stdout.
func (c *cli) printUsageError(err error) {
	if c.JSON {
		_ = c.PrintJSON(map[string]any{"error": map[string]any{"code": "usage", "message": err.Error(), "outcome_unknown": false}})
	}
	c.Fault(err)
}

// finish prints a command's error and returns the exit code. With --json it also writes a structured error to stdout.
func (c *cli) finish(err error) int {
	var ue usageError
	var mistakes *commandline.Mistakes
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, errFailed):
		return exitFailed
	case errors.As(err, &mistakes):
		c.printUsageError(err)
		c.Notef("try: %s\n", mistakes.Next)
		return exitUsage
	case errors.As(err, &ue):
		c.printUsageError(err)
		return exitUsage
	}
	if c.JSON {
		_ = c.PrintJSON(map[string]any{"error": jsonError(err)})
	}
	c.Fault(err)
	return exitFailed
}

// jsonError returns the JSON form of err, including the server's error detail if there is one.
func jsonError(err error) map[string]any {
	out := map[string]any{"message": err.Error()}
	var e *client.Error
	var item itemError
	var st storage.Error
	var detail *cofferv1.ErrorDetail
	switch {
	case errors.As(err, &e):
		out["code"], out["outcome_unknown"] = e.Code.String(), e.Unknown
		detail = e.Detail
	case errors.As(err, &item):
		out["outcome_unknown"] = false
		detail = item.detail
	case errors.As(err, &st):
		out["problem"] = storage.Problem(err)
	}
	if detail != nil {
		if raw, merr := client.JSON().Marshal(detail); merr == nil {
			out["detail"] = json.RawMessage(raw)
		}
	}
	return out
}
