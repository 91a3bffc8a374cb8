package commandline

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// check validates a parsed command line: required arguments and flags, allowed values, and flag combinations.
func (l *line) check(k *kong.Context) {
	l.node = selected(k)
	for _, p := range k.Path {
		switch {
		case p.Flag == k.Model.HelpFlag && p.Flag != nil:
			return // --help skips validation
		case p.Flag != nil && !p.Resolved:
			l.given[p.Flag.Name] = true
		case p.Positional != nil:
			l.given[nameOf(p.Positional)] = true
		}
	}
	if len(l.node.Children) > 0 {
		l.errorf("%s requires a subcommand%s", l.fullName(l.node), describeCommands(l.node))
		return
	}
	l.checkRequired(k)
	for _, p := range k.Path {
		if v := p.Positional; v != nil {
			l.checkValue(v)
		} else if p.Flag != nil && !p.Resolved {
			l.checkValue(p.Flag.Value)
		}
	}
	l.checkExclusive(k)
	if c, ok := l.node.Target.Addr().Interface().(Checked); ok {
		if err := c.Check(l.given); err != nil {
			for m := range strings.SplitSeq(err.Error(), "\n") {
				l.errorf("%s", m)
			}
		}
	}
}

// checkRequired records the required arguments and flags that are missing.
func (l *line) checkRequired(k *kong.Context) {
	var args, flags []string
	for _, p := range l.node.Positional {
		if p.Required && !l.given[nameOf(p)] {
			args = append(args, p.Summary())
		}
	}
	for _, f := range k.Flags() {
		if f.Required && !l.given[f.Name] {
			flags = append(flags, f.Summary())
		}
	}
	if len(args) > 0 {
		l.errorf("missing arguments: %s", strings.Join(args, " "))
	}
	if len(flags) > 0 {
		l.errorf("missing flags: %s", strings.Join(flags, ", "))
	}
}

// checkValue records an error if a flag or argument has an invalid value.
func (l *line) checkValue(v *kong.Value) {
	name := nameOf(v)
	if v.Flag != nil && v.Target.Kind() == reflect.String && v.Target.String() == "" {
		// An empty value often comes from an unset shell variable. Falling back to the default could silently select
		// the wrong server, tenant or key.
		if !v.Tag.Has(mayBeEmptyTag) {
			l.errorf("%s is empty; %s", name, emptyHint(v))
		}
		return
	}
	for _, elem := range flagValues(v.Target) {
		switch {
		case v.Enum != "" && !slices.Contains(v.EnumSlice(), elem.String()):
			l.errorf("%s is %.40q%s", name, elem.String(), allowed(v))
		case v.Tag.Has(RangeTag) && !Within(elem, v.Tag.Get(RangeTag)):
			l.errorf("%s is %.40s%s", name, fmt.Sprint(elem), allowed(v))
		}
	}
}

// checkExclusive records mutually exclusive flags that are used together.
func (l *line) checkExclusive(k *kong.Context) {
	givenInGroup := map[string]string{}
	for _, f := range k.Flags() {
		for _, group := range f.Xor {
			if !l.given[f.Name] {
				continue
			}
			if other := givenInGroup[group]; other != "" {
				l.errorf("--%s and --%s can't be used together", other, f.Name)
			}
			givenInGroup[group] = f.Name
		}
	}
}
