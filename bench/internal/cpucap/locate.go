package cpucap

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// cgroup is a control group's directory.
type cgroup struct {
	dir string
	v2  bool
}

func ownCgroup() (cgroup, error) {
	memberships, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return cgroup{}, err
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return cgroup{}, err
	}

	return locate(string(memberships), string(mounts))
}

// locate finds the group that controls a process's CPU time, given its files cgroup and mountinfo.
func locate(memberships, mounts string) (cgroup, error) {
	path, v2 := cpuMembership(memberships)

	for line := range strings.Lines(mounts) {
		before, after, _ := strings.Cut(line, " - ")
		mount, system := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 {
			continue
		}
		root, point, kind, options := mount[3], mount[4], system[0], system[2]

		controlsCPU := kind == "cgroup" && listsCPU(options)
		if v2 {
			controlsCPU = kind == "cgroup2"
		}

		// A container may have only its own part of the hierarchy mounted.
		below, err := filepath.Rel(root, path)
		if controlsCPU && err == nil && filepath.IsLocal(below) {
			return cgroup{dir: filepath.Join(point, below), v2: v2}, nil
		}
	}

	return cgroup{}, errors.New("this process's cgroup is not mounted")
}

// cpuMembership returns the group's path in its hierarchy. Version 2 has only the controllers that version 1 has not.
func cpuMembership(memberships string) (path string, v2 bool) {
	for line := range strings.Lines(memberships) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")

		if listsCPU(controllers) {
			return group, false
		}
		if controllers == "" {
			path = group
		}
	}
	return path, true
}

func listsCPU(list string) bool { return slices.Contains(strings.Split(list, ","), "cpu") }
