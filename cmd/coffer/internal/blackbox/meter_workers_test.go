package blackbox

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// meterWorkerEnv makes the test binary a meterWorker. Its value is Coffer's URL.
const meterWorkerEnv = "COFFER_TEST_METER_WORKER"

const meterWorkers = "testdata/meter-workers"

// meterWorker is a gateway's process. It has one meter, whose running totals come ten times a second. It reads one
// command a line, and answers "ok", or "failed" after an error of Coffer:
//
//	start WALLET AT_MOST  starts a call, and answers with its ID
//	add ID COST           adds to the count
//	keep ID               keeps the hold
//	end ID                leaves the call's block
//	final ID COST         states a final cost
//	flush                 flushes, and fails if anything is unsettled
type meterWorker struct {
	cmd     *exec.Cmd
	log     *announced
	in      io.Writer
	answers *bufio.Scanner
}

// meterProgram returns the command line of a worker. The journal is empty for none.
type meterProgram func(url, journal string) []string

func startMeterWorker(t *testing.T, args []string) *meterWorker {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), programPatience)
	t.Cleanup(cancel)

	w := &meterWorker{cmd: exec.CommandContext(ctx, args[0], args[1:]...), log: newAnnounced()}
	w.cmd.Stderr = w.log

	in, err := w.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := w.cmd.Start(); err != nil {
		t.Fatal(err)
	}

	w.in, w.answers = in, bufio.NewScanner(out)
	t.Cleanup(func() { killProcess(w.cmd) })
	return w
}

func killProcess(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

func (w *meterWorker) ask(t *testing.T, command ...any) string {
	t.Helper()
	if _, err := fmt.Fprintln(w.in, command...); err != nil || !w.answers.Scan() {
		t.Fatalf("the worker does not answer %v:\n%s", command, w.log)
	}
	return w.answers.Text()
}

func (w *meterWorker) must(t *testing.T, command ...any) {
	t.Helper()
	if answer := w.ask(t, command...); answer != "ok" {
		t.Fatalf("the worker answers %v with %q:\n%s", command, answer, w.log)
	}
}

func pythonMeterProgram(kind string) func(*testing.T) meterProgram {
	return func(t *testing.T) meterProgram {
		t.Helper()
		python := pythonWithAiohttp(t)
		path := "PYTHONPATH=" + filepath.Join(repoRoot, "rpc", "python")

		return func(url, journal string) []string {
			return []string{"env", path, python, filepath.Join(meterWorkers, "worker.py"), kind, url, journal}
		}
	}
}

func typeScriptMeterProgram(t *testing.T) meterProgram {
	t.Helper()
	program := compileTypeScript(t, readFile(t, filepath.Join(meterWorkers, "worker.mts")))
	return func(url, journal string) []string { return []string{"node", program, url, journal} }
}

func goMeterProgram(*testing.T) meterProgram {
	return func(url, _ string) []string { return []string{"env", meterWorkerEnv + "=" + url, os.Args[0]} }
}

// goMeterWorker is the meterWorker of the Go client.
type goMeterWorker struct {
	meter   *client.Meter
	charges map[string]*client.MeteredCharge
	ends    map[string]func() error
}

func serveMeterCommands(url string) {
	c := client.New(url, client.WithMaxAttempts(3), client.WithAttemptTimeout(patience))
	w := goMeterWorker{
		meter:   c.NewMeter("CREDIT", client.WithMeterInterval(100*time.Millisecond), client.WithMeterTimeout(patience)),
		charges: map[string]*client.MeteredCharge{}, ends: map[string]func() error{},
	}

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := append(strings.Fields(lines.Text()), "", "")
		amount, _ := strconv.ParseInt(fields[2], 10, 64)

		answer, err := w.run(fields[0], fields[1], amount)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			answer = "failed"
		}
		fmt.Println(answer)
	}
}

func (w goMeterWorker) run(command, subject string, amount int64) (string, error) {
	switch command {
	case "start":
		return w.start(subject, amount)
	case "add":
		return "ok", w.charges[subject].Add(amount)
	case "keep":
		return "ok", w.charges[subject].KeepHold()
	case "end":
		return "ok", w.ends[subject]()
	case "final":
		return "ok", w.meter.SetFinalCost(subject, amount, nil)
	default:
		return "ok", w.meter.Flush(context.Background())
	}
}

func (w goMeterWorker) start(wallet string, atMost int64) (string, error) {
	started, end, result := make(chan *client.MeteredCharge), make(chan struct{}), make(chan error)
	go func() {
		result <- w.meter.Charge(context.Background(), client.MeteredCall{Wallet: wallet, AtMost: atMost}, func(c *client.MeteredCharge) error {
			started <- c
			<-end
			return nil
		})
	}()

	select {
	case err := <-result:
		return "", err
	case c := <-started:
		w.charges[c.ID()] = c
		w.ends[c.ID()] = func() error {
			close(end)
			return <-result
		}
		return c.ID(), nil
	}
}
