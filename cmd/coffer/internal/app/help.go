package app

import (
	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

const introduction = `Coffer is a ledger for promotions, gift cards and credits. Start with
"coffer demo", or run "coffer dev" and the commands that it suggests.`

const description = introduction + `

Exit codes: 0 success, 1 rejected or failed, 2 usage error. With --json, errors
are also written to stdout as "error". "coffer --version" prints the version.

Tables fit the terminal, or the width in COLUMNS. In a pipe, the rows of a list
do not wrap. Use --json in scripts.`

// asksForAll reports whether the command line is "coffer help all".
func asksForAll(args []string) bool {
	return len(args) > 1 && args[0] == "help" && args[1] == "all"
}

// helpPrinter returns the printer of all help. It shows each command under one name; the reference has the aliases.
func helpPrinter(c *cli.Context) kong.HelpPrinter {
	return func(options kong.HelpOptions, k *kong.Context) error {
		if k.Selected() == nil && !asksForAll(c.Args) {
			printEveryday(c, k.Model)
			return nil
		}

		dropAliases(k.Model.Node)
		return kong.DefaultHelpPrinter(options, k)
	}
}

// dropAliases keeps aliases out of the help, for which kong has no option. The parser must not be used again.
func dropAliases(n *kong.Node) {
	n.Aliases = nil
	for _, arg := range n.Positional {
		if group := n.Parent.Name; arg.Name == apiNames[group] {
			arg.Name = group // as in "campaign freeze <campaign>"
		}
	}

	for _, child := range n.Children {
		dropAliases(child)
	}
}

// printEveryday prints the everyday commands on one screen.
func printEveryday(c *cli.Context, app *kong.Application) {
	c.Hintf("Usage: %s <command> [flags]\n\n%s\n", app.Name, introduction)

	group := ""
	for _, command := range everydayCommands() {
		if command.group != group {
			group = command.group
			c.Printf("\n%s\n", group)
		}
		c.Printf("  %-11s%s\n", command.name, command.help)
	}

	c.Printf("\n\"%s help <command>\" shows a command's flags and examples.\n", app.Name)
	c.Printf("\"%s help all\" adds events, imports, access, clusters and more.\n", app.Name)
}
