package reference

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
)

func writeCommands(p *page) {
	root := app.Model().Node
	server, err := kong.New(&cli.ServerFlags{}, kong.NoDefaultHelp(), commandline.Values())
	if err != nil {
		p.fail(err)
		return
	}
	p.paragraph("# Commands")
	p.paragraph(escape(root.Help))
	p.table("Command", "Description")
	for _, n := range visibleSubcommands(root) {
		p.row("["+n.Name+"](#coffer-"+n.Name+")", escape(n.Help))
	}
	p.paragraph("Numbers are decimal, so `010` is ten. Durations accept days, as in `1d12h`.")
	p.paragraph("## Global flags")
	writeArguments(p, root, nil, root.Flags)
	p.paragraph("## Server flags")
	p.paragraph("Commands that call a server accept these flags.")
	writeArguments(p, root, nil, server.Model.Flags)
	for _, n := range visibleSubcommands(root) {
		writeCommand(p, n, "coffer "+n.Name, server.Model.Flags)
	}
}

func visibleSubcommands(n *kong.Node) []*kong.Node {
	return slices.DeleteFunc(slices.Clone(n.Children), func(c *kong.Node) bool { return c.Hidden })
}

// writeCommand writes the sections for a command and its subcommands. If a command accepts the server flags, its
// section links to them instead of listing them again.
func writeCommand(p *page, n *kong.Node, path string, serverFlags []*kong.Flag) {
	heading := "### "
	if n.Parent.Parent == nil {
		heading = "## "
	}
	p.paragraph(heading + path)
	text := p.describe(path, n.Help)
	if len(n.Aliases) > 0 {
		text += " Also available as " + code(n.Aliases...) + "."
	}
	if n.Parent.DefaultCmd == n {
		text += " This is the default subcommand."
	}
	p.paragraph(text)
	if n.Detail != "" {
		p.paragraph("```text\n" + strings.ReplaceAll(strings.TrimSpace(n.Detail), "\t", "  ") + "\n```")
	}
	for _, child := range visibleSubcommands(n) {
		writeCommand(p, child, path+" "+child.Name, serverFlags)
	}
	if len(visibleSubcommands(n)) > 0 {
		return
	}
	if n.DefaultCmd != nil {
		n = n.DefaultCmd
	}
	var flags []*kong.Flag
	for owner := n; owner.Parent != nil; owner = owner.Parent {
		flags = append(flags, owner.Flags...)
	}
	commandFlags := slices.DeleteFunc(slices.Clone(flags), func(f *kong.Flag) bool {
		return slices.ContainsFunc(serverFlags, func(s *kong.Flag) bool { return s.Name == f.Name && s.Help == f.Help })
	})
	// A command that accepts only some of the server flags, or none, lists all its flags instead of linking.
	if len(flags)-len(commandFlags) < len(serverFlags) {
		writeArguments(p, n, n.Positional, flags)
		return
	}
	writeArguments(p, n, n.Positional, commandFlags)
	p.paragraph("Accepts the [server flags](#server-flags).")
}

// writeArguments writes a table of positional arguments and flags, if there are any.
func writeArguments(p *page, n *kong.Node, positional []*kong.Positional, flags []*kong.Flag) {
	values := slices.Clone(positional)
	for _, f := range flags {
		if !f.Hidden {
			values = append(values, f.Value)
		}
	}
	if len(values) == 0 {
		return
	}
	p.table("Argument", "Default", "Description")
	for _, v := range values {
		defaultValue := code(v.Default)
		if v.Required {
			defaultValue = "required"
		}
		text := p.describe(n.FullPath()+" "+v.Name, v.Help)
		if v.Enum != "" {
			text += " One of " + code(v.EnumSlice()...) + "."
		}
		if allowed := v.Tag.Get(commandline.RangeTag); allowed != "" && !strings.Contains(text, allowed) {
			text += " Allowed: " + allowed + "."
		}
		p.row(spellings(v), defaultValue, text)
	}
}

// spellings returns the names, short form and aliases of an argument or flag as inline code.
func spellings(v *kong.Value) string {
	f := v.Flag
	if f == nil {
		return code(v.Summary())
	}
	names := []string{"--" + f.Name}
	if f.PlaceHolder != "" && !f.IsBool() {
		names[0] += "=" + f.PlaceHolder
	} else if !f.IsBool() {
		names[0] += "=VALUE"
	}
	if f.Short != 0 {
		names = append(names, "-"+string(f.Short))
	}
	if f.Tag.Negatable != "" {
		names = append(names, "--no-"+f.Name)
	}
	for _, alias := range f.Aliases {
		names = append(names, "--"+alias)
	}
	return code(names...)
}
