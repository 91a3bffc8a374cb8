package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// shownBytes is how much of the end of a test's output an error includes.
const shownBytes = 2000

// failure matches the name of a failed test, or a panic.
var failure = regexp.MustCompile(`(?m)^(?:--- FAIL: (\S+)|(panic): )`)

// runner runs tests with and without faults.
type runner struct {
	// dir holds the overlays and binaries.
	dir string
	// sources has the faults in switched behind their switches, and binaries the tests built from it, by package.
	sources  map[string]string
	switched map[*fault]bool
	binaries map[string]string
	// passing holds the tests that have passed without a fault.
	passing map[tests]bool
	cpu     time.Duration
}

func newRunner(dir string, faults []*fault) (*runner, error) {
	sources, switched, err := withSwitches(faults)
	if err != nil {
		return nil, err
	}
	return &runner{dir: dir, sources: sources, switched: switched, binaries: map[string]string{}, passing: map[tests]bool{}}, nil
}

// plant returns the name of the test that notices a fault.
func (r *runner) plant(f *fault) (by string, err error) {
	binary, err := r.binaryWith(f)
	if err != nil {
		return "", err
	}
	if err := r.requirePassing(f.tests); err != nil {
		return "", err
	}

	output, err := r.test(binary, f.tests, f.name)
	match := failure.FindStringSubmatch(output)
	switch {
	case err == nil:
		return "", errors.New("no test notices it")
	case match == nil, strings.Contains(output, "panic: test timed out"):
		// A slow or killed run says nothing about the fault.
		return "", fmt.Errorf("the tests ended without a result (%w):\n%s", err, tail(output))
	}
	return match[1] + match[2], nil
}

func (r *runner) requirePassing(t tests) error {
	if r.passing[t] {
		return nil
	}

	binary, err := r.sharedBinary(t.pkg)
	if err != nil {
		return err
	}

	output, err := r.test(binary, t, "")
	if err != nil {
		return fmt.Errorf("the tests fail without it (%w):\n%s", err, tail(output))
	}
	if !strings.Contains(output, "--- PASS: ") {
		return fmt.Errorf("%s runs no test in %s", t.pattern, t.pkg)
	}

	r.passing[t] = true
	return nil
}

func (r *runner) binaryWith(f *fault) (string, error) {
	if r.switched[f] {
		return r.sharedBinary(f.tests.pkg)
	}

	source, err := f.mutant()
	if err != nil {
		return "", err
	}
	return r.build(f.tests.pkg, map[string]string{f.file: source})
}

func (r *runner) sharedBinary(pkg string) (_ string, err error) {
	if r.binaries[pkg] == "" {
		r.binaries[pkg], err = r.build(pkg, r.sources)
	}
	return r.binaries[pkg], err
}

// build compiles a package's tests with some sources replaced. It leaves out vet, which would complain about mutants.
func (r *runner) build(pkg string, sources map[string]string) (string, error) {
	dir, err := os.MkdirTemp(r.dir, "")
	if err != nil {
		return "", err
	}
	overlay, err := writeOverlay(dir, sources)
	if err != nil {
		return "", err
	}

	binary := filepath.Join(dir, "planted.test")
	output, err := r.run(exec.Command("go", "test", "-c", "-tags=long", "-vet=off", "-ldflags=-w", "-overlay="+overlay, "-o", binary, pkg))
	if err != nil {
		return "", fmt.Errorf("it does not compile, or another fault of its build does not:\n%s", tail(output))
	}
	return binary, nil
}

func writeOverlay(dir string, sources map[string]string) (string, error) {
	replace := map[string]string{}
	for path, source := range sources {
		replace[path] = filepath.Join(dir, strings.ReplaceAll(path, "/", "-"))
		if err := os.WriteFile(replace[path], []byte(source), 0o600); err != nil {
			return "", err
		}
	}

	content, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}

	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o600)
}

// test runs tests with the switch of the named fault on, if the binary has one.
func (r *runner) test(binary string, t tests, fault string) (output string, err error) {
	cmd := exec.Command(binary, "-test.v", "-test.failfast", "-test.timeout=10m", "-test.run="+t.pattern)
	cmd.Dir = t.pkg
	cmd.Env = append(cmd.Environ(), strings.Fields(t.env)...)
	cmd.Env = append(cmd.Env, switchVariable+"="+fault)
	return r.run(cmd)
}

func (r *runner) run(cmd *exec.Cmd) (output string, err error) {
	raw, err := cmd.CombinedOutput()
	if state := cmd.ProcessState; state != nil {
		r.cpu += state.UserTime() + state.SystemTime()
	}
	return string(raw), err
}

func tail(output string) string { return output[max(0, len(output)-shownBytes):] }
