// Command planted shows that the tests notice faults. It puts each fault of a list into the module in the current
// directory, through an overlay that leaves the files alone, and runs the tests that the list names for it.
//
//	planted LIST [NAME...]          fail unless every fault, or every named one, is noticed
//	planted -check LIST [NAME...]   only check that the faults still apply; this compiles nothing
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
)

func main() {
	check := flag.Bool("check", false, "only check that the faults still apply")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: planted [-check] LIST [NAME...]")
		os.Exit(2)
	}
	if err := run(os.Stdout, flag.Arg(0), flag.Args()[1:], *check); err != nil {
		fmt.Fprintln(os.Stderr, "planted:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, path string, names []string, onlyCheck bool) error {
	list, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	faults, err := parse(string(list))
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	faults, err = choose(faults, names)
	if err != nil {
		return err
	}
	if onlyCheck {
		return checkAll(out, faults)
	}
	return plantAll(out, faults)
}

func checkAll(out io.Writer, faults []*fault) error {
	var errs []error
	for _, f := range faults {
		if _, err := f.mutant(); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f.name, err))
		}
	}
	fmt.Fprintf(out, "%d of %d faults apply\n", len(faults)-len(errs), len(faults))
	return errors.Join(errs...)
}

func plantAll(out io.Writer, faults []*fault) error {
	dir, err := os.MkdirTemp("", "planted")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	r, err := newRunner(dir, faults)
	if err != nil {
		return err
	}

	var failed []string
	for _, f := range faults {
		before := r.cpu
		by, err := r.plant(f)
		if err != nil {
			failed = append(failed, f.name)
			fmt.Fprintf(out, "FAIL  %s: %v\n", f.name, err)
			continue
		}
		fmt.Fprintf(out, "ok    %s: noticed by %s (%.0f s of CPU)\n", f.name, by, (r.cpu - before).Seconds())
	}
	fmt.Fprintf(out, "%d of %d faults noticed, in %.0f s of CPU\n", len(faults)-len(failed), len(faults), r.cpu.Seconds())
	if failed != nil {
		return fmt.Errorf("failed: %s", strings.Join(failed, " "))
	}
	return nil
}
