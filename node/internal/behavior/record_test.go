//go:build long

package behavior_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// maxCalls and maxCallBytes cut off the load that some tests generate.
	maxCalls     = 150
	maxCallBytes = 32 << 10
	// minCalls leaves out sessions that only set something up.
	minCalls = 4
	// repeats is the number of further replays that must give a value for it to be recorded.
	repeats = 4
)

var (
	// unreplayable matches the methods that concern the machine, other servers or credentials.
	unreplayable = regexp.MustCompile(`^(Operator|Sink|Key)Service/|Shares?$`)
	readOnly     = regexp.MustCompile(`/(Get|List|Find|Explain)`)
	// issuedField matches the fields whose values a server may choose.
	issuedField = regexp.MustCompile(`(?i)(code|codes\.\d+|id|token|digest|hash|version|wallet)$`)
	// opaqueField matches the fields whose values depend on stored bytes, or mean nothing to a caller.
	opaqueField = regexp.MustCompile(`(?i)(token|hash|digest)$`)
	listIndex   = regexp.MustCompile(`\.\d+`)
)

// TestRecord turns the files of testdata/capture.go into a recording. .ci/record-behavior runs it on the release's code.
func TestRecord(t *testing.T) {
	dir := os.Getenv("COFFER_TEST_CAPTURED")
	if dir == "" {
		t.Skip(".ci/record-behavior runs it")
	}
	files, err := os.ReadDir(dir)
	check(t, err)

	var recording bytes.Buffer
	zipped, err := gzip.NewWriterLevel(&recording, gzip.BestCompression)
	check(t, err)
	for _, file := range files {
		t.Run(file.Name(), func(t *testing.T) {
			calls := readCaptured(t, filepath.Join(dir, file.Name()))
			if len(calls) >= minCalls {
				calls = withoutMistakes(t, calls)
			}
			if len(calls) >= minCalls {
				check(t, json.NewEncoder(zipped).Encode(session{file.Name(), withStableResults(t, calls)}))
			}
		})
	}

	check(t, zipped.Close())
	check(t, os.WriteFile(dir+recordingSuffix, recording.Bytes(), 0o600))
}

// readCaptured returns the calls of a file that are worth a replay.
func readCaptured(t *testing.T, path string) (calls []call) {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)

	for _, c := range decodeAll[call](t, json.NewDecoder(bytes.NewReader(text))) {
		if c.Request == nil || unreplayable.MatchString(c.Method) {
			continue
		}
		if len(calls) >= maxCalls || len(toJSON(c)) > maxCallBytes {
			break
		}
		if len(calls) > 0 && polls(calls[len(calls)-1], c) {
			calls = calls[:len(calls)-1]
		}
		calls = append(calls, unbatched(c)...)
	}

	calls = calls[:min(len(calls), maxCalls)]
	markIssued(calls)
	return calls
}

// unbatched returns a call for each command of an Execute, whose commands would otherwise race for funds and uses.
func unbatched(c call) (calls []call) {
	request, _ := c.Request.(map[string]any)
	commands, _ := request["commands"].([]any)
	if len(commands) < 2 {
		return []call{c}
	}

	for _, command := range commands {
		c.Request, c.Response = map[string]any{"commands": []any{command}}, nil
		calls = append(calls, c)
	}
	return calls
}

// polls reports whether next repeats a read, with the same result.
func polls(first, next call) bool {
	next.Time = first.Time
	return readOnly.MatchString(first.Method) && toJSON(first) == toJSON(next)
}

// markIssued finds the values that occur first in a response, and then in a request.
func markIssued(calls []call) {
	firstSent := map[string]int{}
	for i, c := range slices.Backward(calls) {
		for _, value := range stringsOf(c.Request) {
			firstSent[value] = i
		}
	}

	for i, c := range calls {
		calls[i].Issued = map[string]string{}
		for path, value := range stringsOf(c.Response) {
			if firstSent[value] > i && issuedField.MatchString(path) {
				calls[i].Issued[path] = value
				delete(firstSent, value)
			}
		}
	}
}

// withoutMistakes drops the calls that are invalid or find nothing, since a later version may give them a meaning. Other
// refusals stay: they guard money, or leave something behind, such as a request for approval.
func withoutMistakes(t *testing.T, calls []call) (kept []call) {
	t.Helper()
	for i, got := range replay(t, calls) {
		class := ledger.Code(got.Refusal).Info().Class
		if got.Refusal == "" || class == ledger.ClassState || class == ledger.ClassConflict {
			kept = append(kept, calls[i])
		}
	}
	return kept
}

// withStableResults gives calls the results of a replay, with placeholders for what is not promised. The session ends
// before a call that is refused only by chance.
func withStableResults(t *testing.T, calls []call) []call {
	t.Helper()
	first := replay(t, calls)

	// A random value can repeat by chance, so a field that varies once is left out of all of a method's responses.
	varies := map[string]bool{}
	field := func(c call, path string) string { return c.Method + " " + listIndex.ReplaceAllString(path, ".N") }
	for range repeats {
		for i, again := range replay(t, calls) {
			if again.Refusal != first[i].Refusal {
				calls = calls[:i]
				break
			}
			for _, d := range differences(first[i], again) {
				varies[field(calls[i], d.path)] = true
			}
		}
	}

	for i, c := range calls {
		calls[i].Refusal = first[i].Refusal
		calls[i].Response = rewrite("", first[i].Response, func(path string, v any) any {
			text, _ := v.(string)
			isSentence := strings.Count(text, " ") >= 2
			switch {
			case varies[field(c, path)]:
				return anyValue
			case isSentence, text != "" && opaqueField.MatchString(path):
				return anyText
			default:
				return v
			}
		})
	}
	return calls
}
