package commandline

import (
	"strings"

	"github.com/alecthomas/kong"
)

// Rename rewrites the example commands in app's help to use the program name that the user typed, such as "./coffer"
// instead of "coffer". It returns a replacer that does the same for other strings, or nil if the names are equal.
func Rename(app *kong.Application, name, typed string) *strings.Replacer {
	if name == typed {
		return nil
	}
	// The first pair maps the typed name to itself, so that "./coffer" does not become "././coffer".
	pairs := []string{typed, typed, name + " --", typed + " --"}
	for _, child := range app.Children {
		pairs = append(pairs, name+" "+child.Name, typed+" "+child.Name)
	}
	names := strings.NewReplacer(pairs...)
	_ = kong.Visit(app, func(v kong.Visitable, next kong.Next) error {
		switch v := v.(type) {
		case *kong.Application:
			v.Help = names.Replace(v.Help)
		case *kong.Node:
			v.Help, v.Detail = names.Replace(v.Help), names.Replace(v.Detail)
		case *kong.Value:
			v.Help = names.Replace(v.Help)
		}
		return next(nil)
	})
	return names
}
