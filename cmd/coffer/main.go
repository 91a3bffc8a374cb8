package main

import (
	"os"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
)

// version and commit can be set with -ldflags -X. They override app.Release and the revision in Go's build information.
var version, commit string

func main() {
	os.Exit(app.Main(version, commit))
}
