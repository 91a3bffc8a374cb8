package commandline

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/alecthomas/kong"
)

// maxEditDistance is the largest edit distance at which a word counts as a typo.
const maxEditDistance = 2

// maxGlobalMatches limits the suggestions from other command groups. A word with more matches, such as "get", is too
// ambiguous to be useful.
const maxGlobalMatches = 1

// nearest returns the names with the smallest edit distance to word. If word is a prefix of a name, the distance counts
// as at most 1.
func nearest(word string, names []string) (near []string) {
	closest := min(maxEditDistance, len(word)/2)
	for _, name := range names {
		d := levenshtein.ComputeDistance(word, name)
		if strings.HasPrefix(name, word) {
			d = min(d, 1)
		}
		if d > closest {
			continue
		}
		if d < closest {
			closest, near = d, nil
		}
		near = append(near, name)
	}
	return near
}

// suggestFlag returns the most likely replacement for an unknown flag, including its dashes, or "".
func (l *line) suggestFlag(flags []*kong.Flag, typed string) string {
	word := strings.TrimLeft(typed, "-")
	for _, name := range l.Flags[strings.ReplaceAll(word, "-", "_")] {
		if f := flagNamed(flags, "--"+name); f != nil {
			return "--" + name
		}
	}
	var names []string
	for _, f := range flags {
		names = append(names, f.Name)
	}
	if near := nearest(word, names); len(near) == 1 {
		return "--" + near[0]
	}
	return ""
}

// suggestCommands returns the full paths of the commands that an unknown word probably refers to. It prefers exact or
// synonym matches in the current group, then those in other groups, then similar spellings in the current group.
func (l *line) suggestCommands(word string) []string {
	var inGroup, elsewhere []string
	add := func(command string) {
		list := &elsewhere
		if strings.HasPrefix(command+" ", path(l.node)+" ") || l.node.Parent == nil {
			list = &inGroup
		}
		if !slices.Contains(*list, command) {
			*list = append(*list, command)
		}
	}
	for _, s := range l.Synonyms {
		if slices.Contains(s.Words, word) {
			for _, command := range s.Commands {
				add(command)
			}
		}
	}
	grammar := l.Parser.Model
	if l.Grammar != nil {
		grammar = l.Grammar()
	}
	for _, leaf := range grammar.Leaves(true) {
		if leaf.Name == word || slices.Contains(leaf.Aliases, word) {
			add(path(leaf))
		}
	}
	if len(inGroup) > 0 {
		return inGroup
	}
	if n := len(elsewhere); n > 0 && n <= maxGlobalMatches {
		return elsewhere
	}
	var names []string
	for _, child := range l.node.Children {
		names = append(names, child.Name)
		names = append(names, child.Aliases...)
	}
	for _, name := range nearest(word, names) {
		inGroup = append(inGroup, strings.TrimSpace(path(l.node)+" "+name))
	}
	return inGroup
}
