// Package cpucap limits the CPU time of child processes with Linux control groups, version 1 or 2.
//
// Its groups lie below that of the calling process, so the caller's own limits still apply.
package cpucap

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	// periodMicros is short, so that a throttled process never pauses for long.
	periodMicros = 20_000
	// MinCores is the kernel's smallest quota, one millisecond in each period.
	MinCores = 1000.0 / periodMicros

	subtreeControl = "cgroup.subtree_control"
)

// ErrUnavailable reports that the system does not let this process cap others.
var ErrUnavailable = errors.New("a CPU cap requires Linux, and a cgroup with the cpu controller that this user may write to, " +
	`as under "systemd-run --user --scope -p Delegate=yes"`)

// Groups holds one control group for each of several processes. It is not safe for concurrent use.
type Groups struct {
	parent  cgroup
	dirs    []string
	enabled bool // whether the parent's cpu controller was enabled for these groups
}

// New creates n empty groups without a limit. Its errors wrap ErrUnavailable.
func New(n int) (*Groups, error) {
	parent, err := ownCgroup()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}

	g := &Groups{parent: parent}
	if err := g.create(n); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(err, g.Close()))
	}

	return g, nil
}

func (g *Groups) create(n int) error {
	for range n {
		dir, err := os.MkdirTemp(g.parent.dir, "coffer-bench-")
		if err != nil {
			return err
		}
		g.dirs = append(g.dirs, dir)
	}

	if !g.parent.v2 {
		return g.writeAll("cpu.cfs_period_us", strconv.Itoa(periodMicros))
	}

	// The parent holds this process, and version 2 lets such a group control only threaded children.
	if err := g.writeAll("cgroup.type", "threaded"); err != nil {
		return err
	}
	return g.enableController()
}

func (g *Groups) enableController() error {
	controllers, err := os.ReadFile(filepath.Join(g.parent.dir, subtreeControl))
	if err != nil {
		return err
	}
	if slices.Contains(strings.Fields(string(controllers)), "cpu") {
		return nil
	}

	if err := write(g.parent.dir, subtreeControl, "+cpu"); err != nil {
		return fmt.Errorf("enable the cpu controller: %w", err)
	}
	g.enabled = true

	return nil
}

// Names returns a text with which a child of this process can Borrow the groups.
func (g *Groups) Names() string {
	var names []string
	for _, dir := range g.dirs {
		names = append(names, filepath.Base(dir))
	}
	return strings.Join(names, ",")
}

// Borrow returns the groups that this process's parent has created, given their Names. Only the parent closes them.
func Borrow(names string) (*Groups, error) {
	parent, err := ownCgroup()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}

	g := &Groups{parent: parent}
	for name := range strings.SplitSeq(names, ",") {
		g.dirs = append(g.dirs, filepath.Join(parent.dir, name))
	}
	return g, nil
}

// Add moves a process with all of its threads to group i.
func (g *Groups) Add(i, pid int) error { return write(g.dirs[i], "cgroup.procs", strconv.Itoa(pid)) }

// Limit gives each group the time of that many cores, at least MinCores.
func (g *Groups) Limit(cores float64) error {
	quota := int(cores * periodMicros)
	if g.parent.v2 {
		return g.writeAll("cpu.max", fmt.Sprint(quota, periodMicros))
	}
	return g.writeAll("cpu.cfs_quota_us", strconv.Itoa(quota))
}

// Lift removes the limits.
func (g *Groups) Lift() error {
	if g.parent.v2 {
		return g.writeAll("cpu.max", "max")
	}
	return g.writeAll("cpu.cfs_quota_us", "-1")
}

// Close removes the groups. Their processes must have exited. It does nothing if g is nil.
func (g *Groups) Close() (err error) {
	if g == nil {
		return nil
	}

	for _, dir := range g.dirs {
		err = errors.Join(err, os.Remove(dir))
	}
	if g.enabled {
		err = errors.Join(err, write(g.parent.dir, subtreeControl, "-cpu"))
	}
	return err
}

func (g *Groups) writeAll(file, value string) error {
	for _, dir := range g.dirs {
		if err := write(dir, file, value); err != nil {
			return err
		}
	}
	return nil
}

func write(dir, file, value string) error {
	return os.WriteFile(filepath.Join(dir, file), []byte(value), 0o600)
}
