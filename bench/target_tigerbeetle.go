package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

// tigerbeetleModule contains the TigerBeetle driver. It is a separate module because TigerBeetle's client requires
// cgo and a native library.
const tigerbeetleModule = "bench/tigerbeetle"

// driver is a target that generates and measures the load itself, so Bench.Drive delegates whole rounds to it.
type driver interface {
	drive(ctx context.Context, cfg Config) (*Result, error)
}

// tigerbeetle runs the TigerBeetle driver as a subprocess. The driver uses Serve, so it is measured like every other
// target.
type tigerbeetle struct {
	Target  // always nil; Bench calls only the methods that this file defines
	program *exec.Cmd
	configs io.WriteCloser // the subprocess's standard input, which takes one Config per round
	rounds  *json.Decoder  // decodes one roundResult per round from its standard output
	log     bytes.Buffer   // its standard error
	remove  func() error   // deletes the data directory
	audit   *Audit         // from the latest round
}

func openTigerbeetle(ctx context.Context, cfg Config, _ Deps) (Target, error) {
	if _, err := exec.LookPath("tigerbeetle"); err != nil {
		return nil, fmt.Errorf("install the tigerbeetle binary from github.com/tigerbeetle/tigerbeetle, in the version that %s/go.mod requires: %w", tigerbeetleModule, err)
	}
	if _, err := os.Stat(filepath.Join(tigerbeetleModule, "go.mod")); err != nil {
		return nil, fmt.Errorf("run this in Coffer's source directory, which contains the TigerBeetle driver: %w", err)
	}
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	t := &tigerbeetle{remove: remove}
	t.program = exec.CommandContext(ctx, "go", "run", "-C", tigerbeetleModule, ".", dir)
	// The driver measures fsync time in TMPDIR. Forcing cgo makes Go report a missing C compiler.
	t.program.Env = append(os.Environ(), "TMPDIR="+dir, "CGO_ENABLED=1")
	t.program.Stderr = &t.log
	var out io.Reader
	if t.configs, err = t.program.StdinPipe(); err == nil {
		if out, err = t.program.StdoutPipe(); err == nil {
			err = t.program.Start()
		}
	}
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	t.rounds = json.NewDecoder(out)
	return t, nil
}

func (t *tigerbeetle) drive(ctx context.Context, cfg Config) (*Result, error) {
	var r roundResult
	err := json.NewEncoder(t.configs).Encode(cfg)
	if err == nil {
		err = t.rounds.Decode(&r)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("the TigerBeetle driver exited: %w", errors.Join(ctx.Err(), err, t.stop()))
	case r.Void != nil:
		return nil, r.Void
	case r.Error != "":
		return nil, errors.New(r.Error)
	}
	t.audit = r.Result.Audit
	return r.Result, nil
}

// Audit implements Target. It returns the last round's audit, which covers all rounds.
func (t *tigerbeetle) Audit(context.Context, func(string, uint64)) (*Audit, error) {
	return t.audit, nil
}

// Engine implements Target. The version appears in each Result.
func (t *tigerbeetle) Engine() string { return "TigerBeetle" }

// Close implements Target.
func (t *tigerbeetle) Close() error { return errors.Join(t.stop(), t.remove()) }

// stop ends the driver and TigerBeetle. An error includes the driver's output.
func (t *tigerbeetle) stop() error {
	if t.program == nil {
		return nil
	}
	_ = t.configs.Close() // the driver exits at EOF
	err := t.program.Wait()
	t.program = nil
	if err != nil {
		return fmt.Errorf("%w\n%s", err, bytes.TrimSpace(t.log.Bytes()))
	}
	return nil
}
