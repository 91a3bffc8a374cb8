//go:build unix

package node

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A pipe is rejected: it cannot be reread, and opening it could block shutdown.
func TestTokensOfAPipe(t *testing.T) {
	file, _ := tokensFile(t, access.Service)
	var log bytes.Buffer
	tk, err := loadTokens(file, zerolog.New(&log))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Remove(file), syscall.Mkfifo(file, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := loadTokens(file, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("at the start: %v", err)
	}
	tk.poll()
	if !strings.Contains(log.String(), "not a regular file") {
		t.Errorf("log:\n%s", &log)
	}
}
