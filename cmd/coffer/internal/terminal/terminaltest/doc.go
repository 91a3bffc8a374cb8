// Package terminaltest runs test code on a pseudo-terminal and returns the visible output. It requires Linux, and
// skips the test if no pseudo-terminal is available.
package terminaltest
