//go:build long

// Package behavior_test is the compatibility gate for results. It replays the calls of the last release's recipes and
// end-to-end tests, and compares the responses with those that the release gave.
//
// A session is the calls that one server received. It is replayed on an empty node, one call at a time, with the
// ledger's clock stopped at each call's time. A test may also run calls concurrently or reach into the store, so the
// expected responses are not those that the test saw: they come from the same replay on the release's code.
package behavior_test

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/breaks"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	replayEnv       = "COFFER_TEST_BEHAVIOR"
	recordingSuffix = ".jsonl.gz"
)

// session is one line of a recording.
type session struct {
	Name  string `json:"name"`
	Calls []call `json:"calls"`
}

type call struct {
	caller
	result
	Time    time.Time `json:"time"`
	Tenant  string    `json:"tenant"`
	Method  string    `json:"method"`
	Request any       `json:"request"`
	// Issued holds, by their paths in the response, the values that the server chose and that later requests send back,
	// such as generated codes and lease tokens. A replay sends what its own server chose instead.
	Issued map[string]string `json:"issued,omitempty"`
}

// caller is zero if the server asked for no tokens.
type caller struct {
	Person string       `json:"person,omitempty"`
	Roles  access.Roles `json:"roles,omitempty"`
}

// result is a response as decoded JSON, or the reason for a refusal.
type result struct {
	Response any    `json:"response,omitempty"`
	Refusal  string `json:"refusal,omitempty"`
}

func TestReleasedBehavior(t *testing.T) {
	if os.Getenv(replayEnv) == "" {
		t.Skip(".ci/compat runs it, with " + replayEnv + "=1")
	}
	listed, err := breaks.Load("../../..", "call")
	check(t, err)

	sessions := readRecordings(t)
	replayed := 0
	for _, s := range sessions {
		t.Run(s.Name, func(t *testing.T) {
			// A claim picks its code at random, and so rarely from another batch. A change differs in every replay.
			const tries = 3
			changes := changesOf(t, listed, s)
			for try := 1; try < tries && len(changes) > 0 && slices.ContainsFunc(s.Calls, isClaim); try++ {
				changes = changesOf(t, listed, s)
			}

			for _, change := range changes {
				t.Error(change)
			}
			replayed++
		})
	}

	if replayed == len(sessions) {
		check(t, listed.CheckUsed())
	}
}

func isClaim(c call) bool { return strings.Contains(c.Method, "/ClaimCode") }

// changesOf replays a session, and describes each call whose result differs in a way that is not listed.
func changesOf(t *testing.T, listed *breaks.List, s session) (changes []string) {
	t.Helper()
	for i, got := range replay(t, s.Calls) {
		c := s.Calls[i]

		var lines []string
		for _, d := range differences(c.result, got) {
			line := fmt.Sprintf("%s #%d %s %s", s.Name, i, filepath.Base(c.Method), d)
			if !listed.Allow(line) {
				lines = append(lines, "call: "+line)
			}
		}
		if len(lines) > 0 {
			changes = append(changes, fmt.Sprintf("the result of %.300s has changed:\n%s", toJSON(c.Request), strings.Join(lines, "\n")))
		}
	}
	return changes
}

// readRecordings returns the recorded sessions. Their names begin with the version.
func readRecordings(t *testing.T) (all []session) {
	t.Helper()
	names, err := filepath.Glob("testdata/*" + recordingSuffix)
	check(t, err)

	for _, name := range names {
		file, err := os.Open(name)
		check(t, err)
		text, err := gzip.NewReader(file)
		check(t, err)

		version := strings.TrimSuffix(filepath.Base(name), recordingSuffix)
		for _, s := range decodeAll[session](t, json.NewDecoder(text)) {
			s.Name = version + "/" + s.Name
			all = append(all, s)
		}
		check(t, file.Close())
	}
	if len(all) == 0 {
		t.Fatal("no session is recorded")
	}
	return all
}

func decodeAll[T any](t *testing.T, d *json.Decoder) (all []T) {
	t.Helper()
	for d.More() {
		var v T
		check(t, d.Decode(&v))
		all = append(all, v)
	}
	return all
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
