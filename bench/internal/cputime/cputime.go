// Package cputime reads the CPU time of a process on Linux.
package cputime

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// Of returns the user and system time of all threads of a process, or 0 if unknown.
func Of(pid int) time.Duration {
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return 0
	}

	_, rest, _ := strings.Cut(string(stat), ") ") // skip the command name
	fields := strings.Fields(rest)
	if len(fields) < 13 {
		return 0
	}

	user, _ := strconv.ParseInt(fields[11], 10, 64)
	system, _ := strconv.ParseInt(fields[12], 10, 64)
	return time.Duration(user+system) * (time.Second / 100) // Linux always reports in units of 10 ms
}
