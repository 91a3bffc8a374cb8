//go:build !unix

package pgserver

import "os/exec"

// prepareUser returns a no-op, so that commands run as the current user.
func prepareUser(string) (runAs func(*exec.Cmd), err error) { return func(*exec.Cmd) {}, nil }
