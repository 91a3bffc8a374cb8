package commandline

import (
	_ "embed" // the scripts
	"strings"

	"github.com/alecthomas/kong"
)

// Candidate is a shell completion with its help text.
type Candidate struct{ Word, Help string }

// Next returns the completions for the last word of a command line: commands, unused flags and enum values. The last
// word may be partial or empty. Next returns nil where free text, such as a file name, is expected.
func Next(parser *kong.Kong, words []string) (next []Candidate) {
	if len(words) == 0 {
		words = []string{""}
	}
	words, partial := joinNegative(words[:len(words)-1]), words[len(words)-1]
	k := trace(parser, words)
	for _, c := range candidates(k, words, partial) {
		if strings.HasPrefix(c.Word, partial) {
			next = append(next, c)
		}
	}
	return next
}

// candidates returns all completions for the current position, before filtering by prefix.
func candidates(k *kong.Context, words []string, partial string) (all []Candidate) {
	node := selected(k)
	flags := flagsOf(node)
	if k.Error != nil {
		// After a parse error, only the missing value of a trailing flag can be completed.
		if f := flagNamed(flags, words[len(words)-1]); f != nil && len(k.Path[len(k.Path)-1].Remainder()) == 1 {
			return enumValues(f.Value, "")
		}
		return nil
	}
	if name, _, hasValue := strings.Cut(partial, "="); hasValue {
		if f := flagNamed(flags, name); f != nil {
			return enumValues(f.Value, name+"=")
		}
		return nil
	}
	if isFlag(partial) || partial == "-" {
		given := map[*kong.Flag]bool{}
		for _, p := range k.Path {
			given[p.Flag] = true
		}
		for _, f := range flags {
			if !given[f] || f.IsCumulative() {
				all = append(all, Candidate{"--" + f.Name, f.Help})
			}
		}
		return all
	}
	if n := countPositionals(k); n < len(node.Positional) {
		return enumValues(node.Positional[n], "")
	}
	for _, child := range node.Children {
		if !child.Hidden {
			all = append(all, Candidate{child.Name, child.Help})
		}
	}
	return all
}

// enumValues returns the allowed values of an enum flag or argument, each with prefix prepended.
func enumValues(v *kong.Value, prefix string) (all []Candidate) {
	if v.Enum == "" {
		return nil
	}
	for _, word := range v.EnumSlice() {
		all = append(all, Candidate{Word: prefix + word})
	}
	return all
}

// The completion scripts call "coffer completion SHELL -- WORDS" to get candidates.
var (
	//go:embed completion.bash
	bash string
	//go:embed completion.zsh
	zsh string
	//go:embed completion.fish
	fish string
)

// Shell describes completion support for one shell.
type Shell struct {
	// Script installs the completion in the shell.
	Script string
	// Line formats a candidate for the script.
	Line func(Candidate) string
}

// Shells lists the supported shells by name.
var Shells = map[string]Shell{
	"bash": {bash, func(c Candidate) string { return c.Word }},
	"zsh":  {zsh, func(c Candidate) string { return strings.ReplaceAll(c.Word, ":", `\:`) + ":" + c.Help }},
	"fish": {fish, func(c Candidate) string { return c.Word + "\t" + c.Help }},
}
