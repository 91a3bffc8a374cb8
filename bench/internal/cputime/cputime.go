// Package cputime reads the CPU time of a process on Linux.
package cputime

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"
)

// Of returns the user and system time of all threads of a process, or 0 if unknown.
func Of(pid int) time.Duration {
	return statOf(strconv.Itoa(pid)).own
}

// WithChildren is like Of, but adds the time of the process's children, whether they still run or have ended.
func WithChildren(pid int) time.Duration {
	parent := statOf(strconv.Itoa(pid))
	total := parent.own + parent.endedChildren

	entries, _ := os.ReadDir("/proc") // none outside Linux
	for _, entry := range entries {
		if _, err := strconv.Atoi(entry.Name()); err != nil {
			continue
		}
		if child := statOf(entry.Name()); child.parent == pid {
			total += child.own
		}
	}
	return total
}

// stat is what Linux says of a process. It is zero if the process is unknown.
type stat struct {
	parent             int
	own, endedChildren time.Duration
}

func statOf(pid string) stat {
	text, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return stat{}
	}

	afterName := text[bytes.LastIndexByte(text, ')')+1:]
	fields := strings.Fields(string(afterName))
	if len(fields) < 15 {
		return stat{}
	}

	ticks := func(field int) time.Duration {
		n, _ := strconv.ParseInt(fields[field], 10, 64)
		return time.Duration(n) * (time.Second / 100) // Linux always reports in units of 10 ms
	}
	parent, _ := strconv.Atoi(fields[1])
	return stat{parent: parent, own: ticks(11) + ticks(12), endedChildren: ticks(13) + ticks(14)}
}
