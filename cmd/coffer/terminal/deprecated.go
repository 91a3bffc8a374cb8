package terminal

import (
	"io"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Clock formats a time.
//
// Deprecated: Use [Timestamp].
func Clock(t *timestamppb.Timestamp) string { return Timestamp(t) }

// Span formats a duration.
//
// Deprecated: Use [Duration].
func Span(d time.Duration) string { return Duration(d) }

// Is reports whether w is a terminal.
//
// Deprecated: Use [IsTerminal].
func Is(w io.Writer) bool { return IsTerminal(w) }

// Refusal formats a rejection.
//
// Deprecated: Use [Rejection].
func Refusal(d *cofferv1.ErrorDetail, field string) string { return Rejection(d, field) }

// Sayf prints text that suggests a command.
//
// Deprecated: Use [Screen.Hintf].
func (s *Screen) Sayf(format string, args ...any) { s.Hintf(format, args...) }

// Toned returns state in its colour.
//
// Deprecated: Use [Screen.Colourize].
func (s *Screen) Toned(state string) string { return s.Colourize(state) }

// Fault prints an error.
//
// Deprecated: Use [Screen.PrintError].
func (s *Screen) Fault(err error) { s.PrintError(err) }

// Named rewrites the program name in text.
//
// Deprecated: Use [Screen.WithProgramName].
func (s *Screen) Named(text string) string { return s.WithProgramName(text) }
