//go:build long

package behavior_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// pauseForScanners is the shortest pause between two calls in which the scanners catch up.
const pauseForScanners = 100 * time.Millisecond

// replay makes calls on a new node, and returns their results.
func replay(t *testing.T, calls []call) (results []result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := startServer(t, calls)
		issued := map[string]string{} // from the recorded value to this server's

		for _, c := range calls {
			paused := c.Time.Sub(s.now()) >= pauseForScanners
			s.moveClock(c.Time)
			if paused || readsIndex(c.Method) {
				s.catchUp()
			}

			c.Request = substitute(c.Request, issued)
			got := s.sendPatiently(c)
			results = append(results, got)

			for path, recorded := range c.Issued {
				issued[recorded] = stringsOf(got.Response)[path]
			}
		}
	})
	return results
}

// sendPatiently moves the clock if the call waits, as a report does until its cutoff is final.
func (s *server) sendPatiently(c call) result {
	const waiting, untilFinal = 50 * time.Millisecond, 2 * time.Second
	timer := time.AfterFunc(waiting, func() { s.moveClock(s.now().Add(untilFinal)) })
	defer timer.Stop()
	return s.send(c)
}

// readsIndex reports whether a method reads what a scanner writes in the background.
func readsIndex(method string) bool {
	return strings.HasSuffix(method, "Reservations") || strings.HasSuffix(method, "Redemptions") || strings.HasSuffix(method, "/GetCodeBatch")
}

func substitute(request any, issued map[string]string) any {
	return rewrite("", request, func(_ string, v any) any {
		if text, _ := v.(string); issued[text] != "" {
			return issued[text]
		}
		return v
	})
}
