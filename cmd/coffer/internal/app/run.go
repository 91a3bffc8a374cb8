package app

import (
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// exitPanic is the panic value that carries an exit code out of kong, which would otherwise call os.Exit.
type exitPanic int

// Process holds the arguments, environment, streams and build information of one invocation.
type Process struct {
	// Args starts with the program name as invoked.
	Args, Env       []string
	Stdout, Stderr  io.Writer
	Version, Commit string
}

// Run executes a command line and returns the exit code.
func Run(ctx context.Context, p Process) (code int) {
	defer func() {
		if r := recover(); r != nil {
			e, ok := r.(exitPanic)
			if !ok {
				panic(r)
			}
			code = int(e)
		}
	}()
	c := &cli.Context{Ctx: ctx, Args: p.Args[1:], Env: p.Env, Version: p.Version, Commit: p.Commit}
	c.Screen = terminal.NewScreen(p.Stdout, p.Stderr, c.NoColor())
	c.Measure(p.Stdout)
	args := normalizeArgs(c.Args)
	k, err := newReader(c, ProgramName(p.Args[0]), neededBy(c.Args), helpPrinter(c)).Read(args)
	c.JSON = c.JSON || err != nil && slices.Contains(args, "--json") // parsing may have stopped before --json
	c.Quiet = c.JSON
	if err != nil {
		return c.Finish(err)
	}
	c.Command, c.Flags = typedCommand(args), cli.FlagsOf(k)
	return c.Finish(c.Repeat(func() error { return k.Run(c) }))
}

// typedCommand returns the first argument that is not a flag. The global flags take no values.
func typedCommand(args []string) string {
	i := slices.IndexFunc(args, func(arg string) bool { return !strings.HasPrefix(arg, "-") })
	return args[max(0, i)]
}

// ProgramName returns the program name as the user typed it: coffer, ./coffer or bin/coffer. An absolute path, as
// with go run, is reduced to its base name.
func ProgramName(argv0 string) string {
	if filepath.IsAbs(argv0) {
		return filepath.Base(argv0)
	}
	return argv0
}

// normalizeArgs rewrites an empty command line, "--version" and "help" to forms that the parser accepts.
func normalizeArgs(args []string) []string {
	switch {
	case len(args) == 0, asksForAll(args):
		return []string{"--help"}
	case args[0] == "--version":
		return append([]string{"version"}, args[1:]...)
	case args[0] == "help":
		return append(slices.Clone(args[1:]), "--help")
	}
	return args
}

// Model returns the grammar of all commands, for tools that document or check them.
func Model() *kong.Application { return Reader().Parser.Model }

// Reader returns a reader of all commands that discards help and never exits. It validates command lines without
// running them, and is not safe for concurrent use.
func Reader() *commandline.Reader {
	r := newReader(&cli.Context{Screen: terminal.Screen{Out: io.Discard, Err: io.Discard}}, "coffer", everyCommand, kong.DefaultHelpPrinter)
	r.Parser.Exit = func(int) {}
	return r
}

func everyCommand(command) bool { return true }

// neededBy selects the commands whose grammar a command line needs, because building all of it dominates startup time.
func neededBy(typed []string) func(command) bool {
	args := normalizeArgs(typed)
	asksForEveryday := slices.Equal(args, []string{"--help"}) && !asksForAll(typed)
	if asksForEveryday {
		return func(command) bool { return false }
	}

	first := args[0]
	isCalled := func(c command) bool { return c.name == first }
	if first != "completion" && slices.ContainsFunc(allCommands(), isCalled) {
		return isCalled
	}
	return everyCommand
}

func allCommands() []command { return append(everydayCommands(), otherCommands()...) }

// grammar returns the options that add the commands to a parser. Those that are not needed are empty stubs.
func grammar(needed func(command) bool) (options []kong.Option) {
	for _, c := range allCommands() {
		if !needed(c) {
			c.grammar = new(struct{})
		}
		options = append(options, kong.DynamicCommand(c.name, c.help, c.group, c.grammar))
	}
	return options
}

// newReader returns a reader for the command lines that need only some commands.
func newReader(c *cli.Context, program string, needed func(command) bool, help kong.HelpPrinter) *commandline.Reader {
	parser, err := kong.New(&c.Globals, append(grammar(needed),
		kong.Name(program),
		kong.Description(description),
		kong.Bind(c),
		kong.Writers(c.Out, c.Err),
		commandline.Values(),
		kong.Exit(func(code int) { panic(exitPanic(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true, FlagsLast: true}),
		kong.Help(help),
		kong.Resolvers(kong.ResolverFunc(func(_ *kong.Context, _ *kong.Path, f *kong.Flag) (any, error) {
			if v, ok := c.LookupEnv(cli.FlagEnv[f.Name]); ok && v != "" && strings.Contains(f.Help, cli.FlagEnv[f.Name]) {
				return v, nil
			}
			return nil, nil
		})),
	)...)
	if err != nil {
		panic(err) // programming error in the command definitions
	}
	c.Called = commandline.Rename(parser.Model, "coffer", program)
	return &commandline.Reader{Parser: parser, Synonyms: synonyms(), Flags: cli.FieldFlags, Grammar: Model}
}

// synonyms leads those who know the API to the commands.
func synonyms() (all []commandline.Synonym) {
	for command, word := range apiNames {
		all = append(all, commandline.Synonym{Words: []string{word}, Commands: []string{command}})
	}
	return all
}
