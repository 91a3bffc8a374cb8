// Command filter reads the differences that a gate has found, one on each line, and fails on those that .ci/breaks.txt does
// not list. Run it in the root of the repository, with the name of the gate as its argument.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/coffer-ledger/coffer/internal/breaks"
)

func main() {
	flag.Parse()
	if err := filter(flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func filter(gate string) error {
	list, err := breaks.Load(".", gate)
	if err != nil {
		return err
	}

	differences, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}

	var problems []error
	for line := range strings.Lines(string(differences)) {
		if line = strings.TrimSpace(line); !list.Allow(line) {
			problems = append(problems, fmt.Errorf("%s: %s", gate, line))
		}
	}
	return errors.Join(errors.Join(problems...), list.CheckUsed())
}
