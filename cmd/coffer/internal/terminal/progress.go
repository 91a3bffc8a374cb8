package terminal

import (
	"time"

	"github.com/schollz/progressbar/v3"
)

// Progress returns a callback that shows the current phase and a count on s.Err. Calling it with an empty phase clears
// the line. The callback does nothing if s.Quiet is set or s.Err is not a terminal.
func (s *Screen) Progress() func(phase string, done uint64) {
	if s.Quiet || !IsTerminal(s.Err) {
		return func(string, uint64) {}
	}
	return func(phase string, done uint64) {
		if phase == "" {
			s.Notef("\r\x1b[K")
			return
		}
		s.Notef("\r\x1b[K%s %d", phase, done)
	}
}

// ByteBar returns a progress bar for bytes. It is silent if Quiet is set or Err is not a terminal.
func (s *Screen) ByteBar(size int64, what string) *progressbar.ProgressBar {
	if s.Quiet || !IsTerminal(s.Err) {
		return progressbar.DefaultBytesSilent(size)
	}
	return progressbar.NewOptions64(size, progressbar.OptionSetWriter(s.Err), progressbar.OptionSetDescription(what),
		progressbar.OptionShowBytes(true), progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
}

// CountBar is like ByteBar for n items.
func (s *Screen) CountBar(n int, what string) *progressbar.ProgressBar {
	if s.Quiet || !IsTerminal(s.Err) {
		return progressbar.DefaultSilent(int64(n))
	}
	return progressbar.NewOptions(n, progressbar.OptionSetWriter(s.Err), progressbar.OptionSetDescription(what),
		progressbar.OptionShowCount(), progressbar.OptionShowIts(), progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
}
