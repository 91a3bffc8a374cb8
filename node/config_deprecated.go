package node

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// deprecatedSettings lists the settings of release 0.1.0 that are still accepted but have no effect.
var deprecatedSettings = []string{
	"adapt.min", "adapt.max", "adapt.grow_queued", "adapt.shrink_queued", "adapt.grow_conflicts", "adapt.shrink_rate", "adapt.low_water", "adapt.cool_down",
}

// IgnoredSettings names the deprecated settings that the loaded files contained, so that the caller can warn about them.
func (c Config) IgnoredSettings() []string { return strings.Fields(c.ignored) }

// dropDeprecated removes the deprecated settings from a document and returns their names.
func dropDeprecated(doc *yaml.Node) (names []string) {
	for i := 0; doc.Kind == yaml.MappingNode && i+1 < len(doc.Content); i += 2 {
		prefix, group := doc.Content[i].Value+".", doc.Content[i+1]
		for j := 0; group.Kind == yaml.MappingNode && j+1 < len(group.Content); {
			if name := prefix + group.Content[j].Value; slices.Contains(deprecatedSettings, name) {
				names, group.Content = append(names, name), slices.Delete(group.Content, j, j+2)
			} else {
				j += 2
			}
		}
	}
	return names
}
