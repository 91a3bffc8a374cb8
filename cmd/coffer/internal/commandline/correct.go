package commandline

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// correct fixes or removes each word that the parser fails on, and records an error for it, until the remaining
// words parse. It returns nil if it cannot determine the intended command.
func (l *line) correct() *kong.Context {
	for {
		k := trace(l.Parser, l.args)
		l.node = selected(k)
		if k.Error == nil {
			if err := errors.Join(k.Reset(), k.Resolve()); err != nil {
				return nil // a default or environment variable is invalid; Parse has reported it
			}
			_, _ = k.Apply() // populates the command's fields for check
			return k
		}
		// The remainder starts with the word that the parser failed on.
		pos := len(l.args) - len(k.Path[len(k.Path)-1].Remainder())
		terminator := slices.Index(l.args, "--")
		if pos == terminator {
			pos++
		}
		if isFlag(l.args[pos]) && (terminator < 0 || pos < terminator) {
			l.correctFlag(k, pos)
		} else if !l.correctWord(k, pos) {
			return nil
		}
	}
}

// trace parses as much of args as possible. Any error is stored in the returned context.
func trace(parser *kong.Kong, args []string) *kong.Context {
	resetParser(parser)
	k, _ := kong.Trace(parser, args)
	return k
}

// resetParser marks every flag and argument as not given, so that an earlier parse does not affect the next one.
func resetParser(parser *kong.Kong) {
	_ = kong.Visit(parser.Model, func(v kong.Visitable, next kong.Next) error {
		if v, ok := v.(*kong.Value); ok {
			v.Set = false
		}
		return next(nil)
	})
}

// selected returns the selected command or command group, or the root if there is none.
func selected(k *kong.Context) *kong.Node {
	if n := k.Selected(); n != nil {
		return n
	}
	return k.Model.Node
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' }

// correctFlag records an error for the flag l.args[pos], and fixes or removes the flag.
func (l *line) correctFlag(k *kong.Context, pos int) {
	name, value, hasValue := strings.Cut(l.args[pos], "=")
	valueFollows := !hasValue && pos+1 < len(l.args) && !isFlag(l.args[pos+1])
	flags := flagsOf(l.node)
	if f := flagNamed(flags, name); f != nil {
		l.given[f.Name] = true
		if hasValue || valueFollows {
			l.reportParseError(k.Error)
		} else {
			l.errorf("--%s has no value%s", f.Name, allowed(f.Value))
		}
		l.remove(pos, valueFollows && !f.IsBool())
		return
	}
	if suggested := l.suggestFlag(flags, name); suggested != "" {
		l.errorf("unknown flag %s; did you mean %s?", name, suggested)
		if l.corrected++; hasValue {
			suggested += "=" + value
		}
		l.args[pos] = suggested
		return
	}
	if f := flagNamed(flagsBelow(l.node), name); f != nil {
		misplaced := l.remove(pos, valueFollows && !f.IsBool())
		if !l.moved[f.Name] { // move a flag only once; if it fails again, the command does not accept it
			l.moved[f.Name] = true
			l.errorf("unknown flag %s; put flags after the command", name)
			l.corrected++
			l.args = append(l.args, misplaced...)
		}
		return
	}
	l.errorf("unknown flag %s", name)
	l.remove(pos, false)
	if valueFollows {
		l.strayValues++
	}
}

// correctWord records an error for the argument or command name l.args[pos], and fixes or removes it. It reports
// whether parsing can continue.
func (l *line) correctWord(k *kong.Context, pos int) bool {
	word := l.args[pos]
	if n := countPositionals(k); n < len(l.node.Positional) {
		l.given[nameOf(l.node.Positional[n])] = true
		l.reportParseError(k.Error)
		l.remove(pos, false)
		return true
	}
	if l.strayValues > 0 {
		l.strayValues--
		l.remove(pos, false)
		return true
	}
	if f := flagNamed(flagsOf(l.node), l.args[max(pos, 1)-1]); f != nil && f.Tag.Has(implicitValueTag) {
		l.args[pos-1] += "=" + word
		l.errorf("%s requires an equals sign before its value: %s", nameOf(f.Value), Quote(l.args[pos-1]))
		l.corrected++
		l.remove(pos, false)
		return true
	}
	if len(l.node.Children) == 0 {
		l.errorf("unexpected argument %s; %s takes %s", Quote(word), l.fullName(l.node), describeArgs(l.node))
		l.remove(pos, false)
		return true
	}
	suggested := l.suggestCommands(word)
	if len(suggested) == 0 {
		l.errorf("%s is not a command of %s%s", Quote(word), l.fullName(l.node), describeCommands(l.node))
		return false
	}
	for i, command := range suggested {
		suggested[i] = l.Parser.Model.Name + " " + command
	}
	l.errorf("%s is not a command of %s; did you mean %s?", Quote(word), l.fullName(l.node), strings.Join(suggested, " or "))
	subcommand, isSubcommand := strings.CutPrefix(suggested[0], l.fullName(l.node)+" ")
	if len(suggested) > 1 || !isSubcommand {
		return false
	}
	l.corrected++
	l.args = slices.Replace(l.args, pos, pos+1, strings.Fields(subcommand)...)
	return true
}

// reportParseError records a value that could not be parsed.
func (l *line) reportParseError(err error) {
	var invalid parseError
	if errors.As(err, &invalid) {
		err = invalid
	}
	l.errorf("%v", err)
}

// remove deletes and returns the word l.args[pos], and also the next word if hasValue is set.
func (l *line) remove(pos int, hasValue bool) (removed []string) {
	end := pos + 1
	if hasValue {
		end++
	}
	removed = slices.Clone(l.args[pos:end])
	l.args = slices.Delete(l.args, pos, end)
	return removed
}

// countPositionals returns the number of positional arguments parsed so far.
func countPositionals(k *kong.Context) (n int) {
	for _, p := range k.Path {
		if p.Positional != nil {
			n++
		}
	}
	return n
}

// flagsOf returns the flags that a command accepts.
func flagsOf(n *kong.Node) []*kong.Flag {
	if n.DefaultCmd != nil {
		n = n.DefaultCmd
	}
	return slices.Concat(n.AllFlags(true)...)
}

// flagsBelow returns the flags of all commands in a group.
func flagsBelow(n *kong.Node) (flags []*kong.Flag) {
	for _, leaf := range n.Leaves(true) {
		flags = append(flags, flagsOf(leaf)...)
	}
	return flags
}

// flagNamed returns the flag that the user typed, such as "--name" or "-n", or nil.
func flagNamed(flags []*kong.Flag, typed string) *kong.Flag {
	for _, f := range flags {
		if name, long := strings.CutPrefix(typed, "--"); long && (name == f.Name || slices.Contains(f.Aliases, name)) || f.Short != 0 && typed == "-"+string(f.Short) {
			return f
		}
	}
	return nil
}

// describeArgs lists a command's positional arguments for an error message.
func describeArgs(n *kong.Node) string {
	if len(n.Positional) == 0 {
		return "no arguments"
	}
	var names []string
	for _, p := range n.Positional {
		names = append(names, p.Summary())
	}
	return strings.Join(names, " ")
}

// describeCommands lists a group's commands for an error message.
func describeCommands(n *kong.Node) string {
	var names []string
	for _, child := range n.Children {
		if !child.Hidden {
			names = append(names, child.Name)
		}
	}
	return " (allowed: " + strings.Join(names, ", ") + ")"
}
