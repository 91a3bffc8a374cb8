package reference

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/coffer-ledger/coffer/node"
)

// printedSetting matches either a section heading or a setting in the output of --print-config. Its groups are: 1 the
// section; 2 to 4 a setting's description, default and environment variable; 5 its indentation; 6 its key.
var printedSetting = regexp.MustCompile(`(?m)^(\w+):$|^ *# (.*)\n *# (?:default (.*); )?env (\w+)\n( *)(?:# )?(\w+):`)

func writeSettings(p *page) {
	p.paragraph("# Settings")
	p.paragraph("These are the settings of `coffer serve`. Flags override environment variables, which override the YAML file given by `--config`.\n" +
		"In the file, `expiry.rate` is the key `rate` in the section `expiry`. Durations have units: `500ms`, `10s`, `1h30m`.")
	printed := string(node.DefaultConfig().YAML())
	section, heading, found := "", "", 0
	for _, m := range printedSetting.FindAllStringSubmatch(printed, -1) {
		if m[1] != "" {
			section = m[1]
			continue
		}
		description, defaultValue, variable, name, group := m[2], m[3], m[4], m[6], "General"
		if m[5] != "" {
			name, group = section+"."+name, section
		}
		if group != heading {
			heading = group
			p.paragraph("## " + heading)
			p.table("Setting and variable", "Default", "Description")
		}
		p.row(code(name)+"<br>"+code(variable), code(defaultValue), p.describe(name, description))
		found++
	}
	if want := strings.Count(printed, " env COFFER_"); found != want {
		p.fail(fmt.Errorf("parsed %d of %d settings", found, want))
	}
}
