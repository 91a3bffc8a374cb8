package blackbox

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	meterStories    = 3
	meterStorySteps = 80
)

// The meters of all languages play the same stories, in which two workers and Coffer are killed. No call is billed
// twice. A call is short only of what it has counted since its last running total, and only if its worker dies before
// Coffer has answered its bill. With a journal, no call is short.
func TestMeterStories(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if raceDetector {
		t.Skip("runs without the race detector, which says nothing of other programs")
	}
	seed := seeded.Seed(t)

	for name, language := range map[string]struct {
		program  func(*testing.T) meterProgram
		journals []bool
	}{
		"python":     {pythonMeterProgram("blocking"), []bool{false, true}},
		"asyncio":    {pythonMeterProgram("asyncio"), []bool{false}},
		"typescript": {typeScriptMeterProgram, []bool{false, true}},
		"go":         {goMeterProgram, []bool{false}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program := language.program(t)

			for _, hasJournal := range language.journals {
				p := newMeterPlatform(t, program, hasJournal)
				p.playTheBasics()
				for story := range uint64(meterStories) {
					p.play(fmt.Sprint("story-", story), rand.New(rand.NewPCG(seed, story)))
				}
				checkAudit(t, must(t, "audit", "--server", p.url))
			}
		})
	}
}

// meterPlatform has a Coffer process, two workers, and what the current story knows of its calls.
type meterPlatform struct {
	t       *testing.T
	program meterProgram

	dir, url string
	coffer   *exec.Cmd // nil while it is down
	client   *client.Client

	workers   [2]*meterWorker
	journals  [2]string
	sawOutage [2]bool // the worker need not wait for its bills

	wallet string
	calls  []*storyCall
}

type storyCall struct {
	id      string
	worker  int
	running bool
	isTask  bool

	count  int64
	sent   int64 // the highest count that Coffer is known to have
	unsent bool  // the call has ended, and its living worker may still have the bill

	final    int64 // 0 until a webhook has stated it
	answered bool  // a webhook with the final cost has succeeded
}

func newMeterPlatform(t *testing.T, program meterProgram, hasJournal bool) *meterPlatform {
	t.Helper()
	p := &meterPlatform{t: t, program: program, dir: t.TempDir(), url: "http://127.0.0.1:0"}
	p.startCoffer()
	p.client = client.New(p.url, client.WithAttemptTimeout(patience))
	t.Cleanup(p.client.Close)

	for i := range p.workers {
		if hasJournal {
			p.journals[i] = filepath.Join(t.TempDir(), "journal")
		}
		p.workers[i] = startMeterWorker(t, program(p.url, p.journals[i]))
	}
	return p
}

func (p *meterPlatform) startCoffer() {
	if p.coffer != nil {
		return
	}
	log := newAnnounced()
	cmd := exec.Command(os.Args[0], "dev", "--dir", p.dir, "--listen", strings.TrimPrefix(p.url, "http://"))
	cmd.Env, cmd.Stderr = append(os.Environ(), childEnv+"=1"), log
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { killProcess(cmd) })

	until(p.t, "the welcome", func() bool { return strings.Contains(log.String(), " audit --server") })
	_, rest, _ := strings.Cut(log.String(), "coffer is listening at ")
	p.url, _, _ = strings.Cut(rest, ",")
	p.coffer = cmd
}

func (p *meterPlatform) killCoffer() {
	if p.coffer != nil {
		killProcess(p.coffer)
		p.coffer, p.sawOutage = nil, [2]bool{true, true}
	}
}

// replace kills a worker, and starts another with its journal.
func (p *meterPlatform) replace(worker int) {
	killProcess(p.workers[worker].cmd)
	p.workers[worker] = startMeterWorker(p.t, p.program(p.url, p.journals[worker]))
	p.sawOutage[worker] = p.coffer == nil

	for _, c := range p.calls {
		if c.worker == worker && (c.running || c.unsent) {
			c.running, c.unsent = false, p.journals[worker] != ""
		}
	}
}

func (p *meterPlatform) openWallet(wallet string, credits int64) {
	p.wallet, p.calls = wallet, nil
	if _, err := p.client.CreateWallet(p.t.Context(), &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "CREDIT"}); err != nil {
		p.t.Fatal(err)
	}
	grant := &cofferv1.GrantRequest{Wallet: wallet, Currency: "CREDIT", AmountMinor: credits, IdempotencyKey: wallet}
	if _, err := p.client.Grant(p.t.Context(), grant); err != nil {
		p.t.Fatal(err)
	}
}

// playTheBasics plays the stories that every meter must get right without a flush.
func (p *meterPlatform) playTheBasics() {
	// Two workers take turns, and hold 620 of 1,100 for calls of 20. Neither is refused.
	p.openWallet("turns", 1100)
	for i := range 4 {
		p.end(p.add(p.start(i%2, 620), 20))
	}
	p.finish()

	// A serverless function counts 120, responds and is discarded. A container is killed after delivering 300.
	p.openWallet("kills", 1000)
	p.add(p.start(0, 500), 300)
	p.awaitRunningTotals()
	p.end(p.add(p.start(0, 200), 120))
	p.replace(0)
	p.finish()
}

func (p *meterPlatform) play(wallet string, rnd *rand.Rand) {
	p.openWallet(wallet, 1_000_000)

	for range meterStorySteps {
		worker, step := rnd.IntN(2), rnd.IntN(100)
		running := p.pick(rnd, func(c *storyCall) bool { return c.running })
		earlier := p.pick(rnd, func(c *storyCall) bool { return c.isTask || rnd.IntN(3) == 0 })

		switch {
		case p.coffer == nil && step%5 == 0:
			p.startCoffer()
		case step < 20 || running == nil:
			p.start(worker, 500)
		case step < 52:
			p.add(running, 1+rnd.Int64N(300))
		case step < 62:
			p.end(running)
		case step < 68:
			p.keep(running)
		case step < 80 && earlier != nil:
			p.webhook(worker, earlier, rnd)
		case step < 88:
			p.awaitRunningTotals()
		case step < 92:
			p.flush(worker)
		case step < 97:
			p.replace(worker)
		default:
			p.killCoffer()
		}
	}

	// Every story ends with a worker that dies in an outage, and with one that outlives it.
	p.killCoffer()
	p.replace(0)
	p.finish()
}

func (p *meterPlatform) pick(rnd *rand.Rand, matches func(*storyCall) bool) *storyCall {
	calls := slices.DeleteFunc(slices.Clone(p.calls), func(c *storyCall) bool { return !matches(c) })
	if len(calls) == 0 {
		return nil
	}
	return calls[rnd.IntN(len(calls))]
}

// start returns nil while Coffer is down.
func (p *meterPlatform) start(worker int, atMost int64) *storyCall {
	id := p.workers[worker].ask(p.t, "start", p.wallet, atMost)
	isRefused := id == "failed"
	if isRefused != (p.coffer == nil) {
		p.t.Fatalf("a call of %s is answered with %q:\n%s", p.wallet, id, p.workers[worker].log)
	}
	if isRefused {
		return nil
	}

	c := &storyCall{id: id, worker: worker, running: true}
	p.calls = append(p.calls, c)
	return c
}

func (p *meterPlatform) add(c *storyCall, cost int64) *storyCall {
	p.workers[c.worker].must(p.t, "add", c.id, cost)
	c.count += cost
	return c
}

func (p *meterPlatform) keep(c *storyCall) {
	if c.count == 0 {
		p.workers[c.worker].must(p.t, "keep", c.id)
		c.isTask = true
	}
	p.end(c)
}

func (p *meterPlatform) end(c *storyCall) {
	p.workers[c.worker].must(p.t, "end", c.id)
	c.running, c.unsent = false, p.sawOutage[c.worker]
	if c.unsent || c.final > 0 {
		return
	}

	c.sent = c.count
	if job := p.job(c); job.GetChargedMinor() != c.count {
		p.t.Errorf("a call of %d has returned, and Coffer has %v", c.count, job)
	}
}

// webhook states a call's one final cost, or the 0 of a task's time-out.
func (p *meterPlatform) webhook(worker int, c *storyCall, rnd *rand.Rand) {
	if c.isTask && rnd.IntN(3) == 0 {
		p.workers[worker].must(p.t, "final", c.id, 0)
		return
	}

	if c.final == 0 {
		c.final = 1 + rnd.Int64N(700)
	}
	p.workers[worker].must(p.t, "final", c.id, c.final)
	c.answered = p.flush(worker) || c.answered
}

func (p *meterPlatform) flush(worker int) bool {
	if p.coffer == nil {
		return p.workers[worker].ask(p.t, "flush") == "ok"
	}

	// A request that began in the outage may still fail the first flush.
	if p.workers[worker].ask(p.t, "flush") != "ok" {
		p.workers[worker].must(p.t, "flush")
	}
	for _, c := range p.calls {
		if c.worker == worker && c.unsent {
			c.sent, c.unsent = c.count, false
		}
	}
	return true
}

// awaitRunningTotals stands for ten seconds in which no call counts.
func (p *meterPlatform) awaitRunningTotals() {
	for _, c := range p.calls {
		if p.coffer != nil && c.running && c.final == 0 {
			until(p.t, "a running total", func() bool { return p.job(c).GetRunningMinor() == c.count })
			c.sent = c.count
		}
	}
}

func (p *meterPlatform) job(c *storyCall) *cofferv1.Job {
	res, err := p.client.GetJob(p.t.Context(), c.id)
	if err != nil {
		p.t.Fatal(err)
	}
	return res.GetAttempts()[0]
}

// finish ends the calls, and lets the holds expire. The provider then repeats its failed webhooks.
func (p *meterPlatform) finish() {
	p.startCoffer()
	for _, c := range p.calls {
		if c.running {
			p.end(c)
		}
	}
	p.flush(0)
	p.flush(1)

	if _, err := p.client.AdvanceClock(p.t.Context(), time.Hour, p.wallet); err != nil {
		p.t.Fatal(err)
	}
	for _, c := range p.calls {
		if c.final > 0 && !c.answered {
			p.workers[0].must(p.t, "final", c.id, c.final)
		}
	}
	p.flush(0)
	p.checkBills()
}

func (p *meterPlatform) checkBills() {
	statement, err := p.client.Statement(p.t.Context(), &cofferv1.StatementRequest{Wallet: p.wallet, ByJob: true, PageSize: 1000})
	if err != nil {
		p.t.Fatal(err)
	}
	billed := map[string]int64{}
	for _, row := range statement.GetRows() {
		billed[row.GetJobId()] -= row.GetAmountMinor()
	}

	short := 0
	for _, c := range p.calls {
		least, most := c.sent, c.count
		if c.final > 0 {
			least, most = c.final, c.final
		} else if p.journals[c.worker] != "" {
			least = c.count
		}

		if billed[c.id] < least || billed[c.id] > most {
			p.t.Errorf("%s: call %+v is billed %d, want %d to %d", p.wallet, *c, billed[c.id], least, most)
		} else if billed[c.id] < most {
			short++
		}
		delete(billed, c.id)
	}
	p.t.Logf("%s: %d calls, of which %d are short", p.wallet, len(p.calls), short)

	// Only the grant is left. No other charge has been billed, and none still holds credits.
	maps.DeleteFunc(billed, func(id string, amount int64) bool { return id == "" || amount == 0 })
	wallet, err := p.client.GetWallet(p.t.Context(), &cofferv1.GetWalletRequest{Wallet: p.wallet})
	if held := wallet.GetWallet().GetHeldMinor(); err != nil || held != 0 || len(billed) > 0 {
		p.t.Errorf("%s holds %d, and has the further charges %v: %v", p.wallet, held, billed, err)
	}
}
