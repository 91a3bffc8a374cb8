package bench

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cputime"
)

// Conditions describes the environment of a measurement.
type Conditions struct {
	CPU   string `json:"cpu"`
	Cores int    `json:"cores"`
	// GoProcs is GOMAXPROCS, which may differ from Cores.
	GoProcs int    `json:"gomaxprocs"`
	OS      string `json:"os"`
	Go      string `json:"go"`
	Coffer  string `json:"coffer,omitempty"`
	// Engine describes the storage engine and its durability.
	Engine string `json:"engine"`
	// FsyncMicros is the median time to sync 4 KiB, in microseconds, or 0 for a remote target.
	FsyncMicros int64 `json:"fsync_p50_micros,omitempty"`
	// SameMachine reports whether the load generator and the target share CPUs.
	SameMachine bool      `json:"same_machine"`
	Time        time.Time `json:"time"`
}

func conditions(cfg Config, deps Deps, t Target) Conditions {
	c := Conditions{
		CPU: cpuName(), Cores: runtime.NumCPU(), GoProcs: runtime.GOMAXPROCS(0), OS: runtime.GOOS + "/" + runtime.GOARCH, Go: runtime.Version(), Coffer: deps.Version,
		Engine: t.Engine(), SameMachine: cfg.Target != "server" && cfg.DSN == "", Time: time.Now().UTC().Truncate(time.Second),
	}
	if cfg.Distance > 0 {
		c.Engine += fmt.Sprintf(", %s added to each round trip to the store", cfg.Distance)
	}
	if cfg.Cores > 0 {
		c.Engine += fmt.Sprintf(", cores per node: %g", cfg.Cores)
	}
	if cfg.Binary != "" {
		c.Coffer = cfg.Binary
	}
	if c.SameMachine && cfg.Target != "noop" {
		c.FsyncMicros = fsyncMicros(cfg)
	}
	return c
}

// fsyncProbes is the number of syncs measured.
const fsyncProbes = 31

// fsyncMicros returns the median sync time of the store's disk, or 0 on error.
func fsyncMicros(cfg Config) int64 {
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return 0
	}
	defer remove() //nolint:errcheck // a temporary directory
	f, err := os.Create(filepath.Join(dir, "probe"))
	if err != nil {
		return 0
	}
	defer f.Close() //nolint:errcheck // the file is removed with its directory
	page := make([]byte, 4096)
	took := make([]time.Duration, fsyncProbes)
	for i := range took {
		start := time.Now()
		if _, err := f.Write(page); err != nil {
			return 0
		}
		if err := f.Sync(); err != nil {
			return 0
		}
		took[i] = time.Since(start)
	}
	slices.Sort(took)
	return took[len(took)/2].Microseconds()
}

// cpuName returns the CPU model, or the architecture if the model is unknown.
func cpuName() string {
	f, err := os.Open("/proc/cpuinfo")
	if err != nil {
		return runtime.GOARCH
	}
	defer f.Close() //nolint:errcheck // read only
	for s := bufio.NewScanner(f); s.Scan(); {
		if name, v, ok := strings.Cut(s.Text(), ":"); ok && strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(v)
		}
	}
	return runtime.GOARCH
}

// residentBytes returns this process's resident memory, or 0 if unknown.
func residentBytes() uint64 {
	b, err := os.ReadFile("/proc/self/statm") // in pages: size, resident, …
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(b))
	if len(fields) < 2 {
		return 0
	}
	pages, err := strconv.ParseUint(fields[1], 10, 64)
	if err != nil {
		return 0
	}
	return pages * uint64(os.Getpagesize())
}

// cpuTimeUsed returns this process's CPU time, or 0 if unknown.
func cpuTimeUsed() time.Duration { return cputime.Of(os.Getpid()) }
