package cpucap

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestLocate(t *testing.T) {
	const (
		cpuset    = "30 25 0:26 / /cg/cpuset rw - cgroup cgroup rw,cpuset\n"
		cpu       = "31 25 0:27 / /cg/cpu rw shared:9 - cgroup cgroup rw,cpu,cpuacct\n"
		container = "31 25 0:27 /pod/a /cg/cpu rw - cgroup cgroup rw,cpu\n"
		unified   = "32 25 0:28 / /cg/unified rw - cgroup2 cgroup2 rw\n"
	)
	for name, tc := range map[string]struct {
		memberships, mounts string
		want                cgroup
	}{
		"version 2":    {"0::/user/a\n", cpuset + unified, cgroup{"/cg/unified/user/a", true}},
		"both":         {"0::/c\n3:cpuset:/b\n2:cpu,cpuacct:/a\n", unified + cpuset + cpu, cgroup{"/cg/cpu/a", false}},
		"container":    {"1:cpu:/pod/a\n", container, cgroup{"/cg/cpu", false}},
		"another part": {"1:cpu:/pod/b\n", container, cgroup{}},
		"not mounted":  {"1:cpu:/\n0::/\n", unified, cgroup{}},
		"no group":     {"", unified, cgroup{}},
	} {
		got, err := locate(tc.memberships, tc.mounts)
		if got != tc.want || (err != nil) != (tc.want == cgroup{}) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, tc.want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantFile(t *testing.T, dir, file, want string) {
	t.Helper()
	got, err := os.ReadFile(filepath.Join(dir, file))
	must(t, err)
	if strings.TrimSpace(string(got)) != want {
		t.Errorf("%s is %q, want %q", file, got, want)
	}
}

func TestVersion1(t *testing.T) {
	g := &Groups{parent: cgroup{dir: t.TempDir()}}
	must(t, g.create(2))

	must(t, g.Limit(0.25))
	wantFile(t, g.dirs[1], "cpu.cfs_period_us", "20000")
	wantFile(t, g.dirs[1], "cpu.cfs_quota_us", "5000")

	must(t, g.Lift())
	wantFile(t, g.dirs[1], "cpu.cfs_quota_us", "-1")
}

func TestVersion2(t *testing.T) {
	for _, tc := range []struct{ before, during, after string }{
		{"cpuset", "+cpu", "-cpu"},
		{"cpu pids", "cpu pids", "cpu pids"},
	} {
		parent := t.TempDir()
		must(t, write(parent, subtreeControl, tc.before))
		g := &Groups{parent: cgroup{dir: parent, v2: true}}
		must(t, g.create(1))
		wantFile(t, parent, subtreeControl, tc.during)
		wantFile(t, g.dirs[0], "cgroup.type", "threaded")

		must(t, g.Limit(1.5))
		wantFile(t, g.dirs[0], "cpu.max", "30000 20000")

		must(t, g.Lift())
		wantFile(t, g.dirs[0], "cpu.max", "max")

		// Unlike a group, a directory cannot be removed with its files.
		must(t, os.RemoveAll(g.dirs[0]))
		must(t, os.Mkdir(g.dirs[0], 0o700))
		must(t, g.Close())
		wantFile(t, parent, subtreeControl, tc.after)
	}
}

func TestCapsAChildAndLeavesNothing(t *testing.T) {
	g, err := New(1)
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(func() {
		must(t, g.Close())
		if _, err := os.Stat(g.dirs[0]); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the group is still there: %v", err)
		}
	})

	var memberships strings.Builder
	child := exec.CommandContext(t.Context(), "cat", "-", "/proc/self/cgroup")
	child.Stdout = &memberships
	input, err := child.StdinPipe()
	must(t, err)
	must(t, child.Start())

	must(t, errors.Join(g.Add(0, child.Process.Pid), g.Limit(MinCores), g.Lift(), input.Close(), child.Wait()))

	if path, _ := cpuMembership(memberships.String()); filepath.Base(path) != filepath.Base(g.dirs[0]) {
		t.Errorf("the child ran in %s, want %s", path, g.dirs[0])
	}
}
