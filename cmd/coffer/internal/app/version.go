package app

import (
	"fmt"
	"runtime"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type versionCmd struct{}

func (versionCmd) Help() string {
	return `Prints the release, the commit if the build recorded it, and the highest store format
that this binary reads.

Example:
  coffer version --json`
}

func (versionCmd) Run(c *cli.Context) error {
	commit, platform := c.Commit, runtime.GOOS+"/"+runtime.GOARCH
	if c.JSON {
		return c.PrintJSON(map[string]string{
			"version": c.Version, "commit": commit, "format": fmt.Sprint(schema.MaxFormat), "go": runtime.Version(), "platform": platform,
		})
	}
	if commit != "" {
		commit = "commit " + commit + ", "
	}
	_, err := fmt.Fprintf(c.Out, "coffer %s (%sstore format %d, %s, %s)\n", c.Version, commit, schema.MaxFormat, runtime.Version(), platform)
	return err
}
