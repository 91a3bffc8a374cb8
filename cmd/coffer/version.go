package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// release is the version of this source tree. deploy/release reads this line.
const release = "0.3.0"

// The linker may set these, to label a build or to give the commit without -buildvcs.
var version, commit string

// buildVersion returns the version of this binary.
func buildVersion() string { return cmp.Or(version, release) }

// buildCommit returns the commit that this binary was built from, or "" if the build did not record it.
func buildCommit() string {
	info, ok := debug.ReadBuildInfo()
	if commit != "" || !ok {
		return commit
	}
	return commitOf(info.Settings)
}

func commitOf(settings []debug.BuildSetting) string {
	var revision, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + dirty
}

type versionCmd struct{}

// Help returns the extended help text.
func (versionCmd) Help() string {
	return `Prints the release, the commit if the build recorded it, and the highest store format
that this binary reads.

Example:
  coffer version --json`
}

// Run executes "coffer version".
func (versionCmd) Run(c *cli) error {
	built, platform := buildCommit(), runtime.GOOS+"/"+runtime.GOARCH
	if c.JSON {
		return c.PrintJSON(map[string]string{
			"version": buildVersion(), "commit": built, "format": fmt.Sprint(schema.MaxFormat), "go": runtime.Version(), "platform": platform,
		})
	}
	if built != "" {
		built = "commit " + built + ", "
	}
	_, err := fmt.Fprintf(c.Out, "coffer %s (%sstore format %d, %s, %s)\n", buildVersion(), built, schema.MaxFormat, runtime.Version(), platform)
	return err
}
