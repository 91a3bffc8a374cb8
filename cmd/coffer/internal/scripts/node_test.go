package scripts

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard"
)

// node is one store on its way through a story.
type node struct {
	*services
	variant
	script *script

	rows memkv.Snapshot
	now  time.Time
	// exec is the node's own, because it caches budgets.
	exec *shard.Executor
	// copied is the version of rows that was last copied and raised.
	copied kv.Version

	// history is all that the story has sent and been told, and orders has the orders that it names.
	history []exchange
	orders  []string
	// inherited is set if the story began with a saved store, whose commands history lacks.
	inherited bool
	// interrupted has the orders that were in the middle of a change when that store was saved.
	interrupted []string
	// values holds what the script has stored under a name.
	values map[string]string
	// before and seen are the observations around the last step.
	before, seen observation
	// closed is the report of the time that had passed by the last step.
	closed closedPeriod

	// result is what the last step has printed, and detail how much it prints.
	result string
	detail detail
	// person sends the current command, unless it is empty.
	person string
	// output, if not nil, gets what the current command writes.
	output io.Writer
	// interlude, if not nil, runs after the next transaction.
	interlude func()
}

func newNode(s *script, format uint64) *node {
	n := &node{variant: variant{old: format < schema.MaxFormat}, script: s, now: start, values: map[string]string{}}
	n.services = &services{ctx: s.t.Context(), current: n}
	s.must(n.open(format))
	n.rows = n.engine.Save()
	return n
}

// fork returns an independent copy of n.
func (n *node) fork() *node {
	c := *n
	c.exec, c.copied = nil, 0
	c.history, c.orders, c.values = slices.Clip(n.history), slices.Clip(n.orders), maps.Clone(n.values)
	return &c
}

// resume makes the services work on the rows and the time of n.
func (n *node) resume() {
	n.current = n
	n.engine.Restore(n.rows)
	n.forgetOffers()
	n.store.DB().Cataloged.Store(false)
	if n.exec != nil {
		return
	}

	exec, err := shard.New(shard.DefaultConfig(), n.store)
	n.script.must(err)
	if n.apart {
		exec.SetPeers(nodePerBucket{exec})
	}
	n.exec = exec
}

// step is the command lines of one block, as words.
type step struct {
	lines  [][]string
	detail detail
}

// detail is how much a step prints without being asked.
type detail uint8

const (
	nothing   detail = iota
	surprises        // rejections and cases
	allChanges
)

// wordPattern matches a word, in which single quotes protect spaces.
var wordPattern = regexp.MustCompile(`(?:'[^']*'|\S)+`)

func newStep(lines []string, detail detail) step {
	st := step{detail: detail}
	for _, line := range lines {
		args := wordPattern.FindAllString(strings.TrimPrefix(line, "coffer "), -1)
		if len(args) > 0 && !strings.HasPrefix(args[0], "#") {
			st.lines = append(st.lines, replaceAll(args, "'", ""))
		}
	}
	return st
}

func replaceAll(args []string, old, replacement string) []string {
	args = slices.Clone(args)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], old, replacement)
	}
	return args
}

// run runs a step and the checks, and sets n.result.
func (n *node) run(st step) (err error) {
	n.resume()
	n.result, n.detail = "", st.detail
	if err := n.runLines(st.lines); err != nil {
		return err
	}

	n.before = n.seen
	n.seen, err = n.observe()
	if err != nil {
		return err
	}
	n.printChanges()

	for _, holds := range n.checks() {
		err = errors.Join(err, holds(n, n.history))
	}
	n.rows = n.engine.Save()
	return err
}

func (n *node) runLines(lines [][]string) (err error) {
	for len(lines) > 0 && err == nil {
		if len(lines) > 1 && lines[1][0] == "meanwhile" {
			err = n.overlap(lines[0], lines[1][1:])
			lines = lines[2:]
		} else {
			err = n.runLine(lines[0])
			lines = lines[1:]
		}
	}
	return err
}

// overlap runs the second command after the first transaction of the first, and prints their responses in that order.
func (n *node) overlap(first, second []string) error {
	var printed string
	secondErr := errors.New("meanwhile follows a line that runs no transaction")
	n.interlude = func() {
		length := len(n.result)
		secondErr = n.command(second)
		n.result, printed = n.result[:length], n.result[length:]
	}

	err := n.command(first)
	n.result += printed
	return cmp.Or(err, secondErr)
}

func (n *node) runLine(args []string) error {
	if run, ok := words[args[0]]; ok {
		return run(n, args[1:])
	}
	return n.command(args)
}

// command runs a command of coffer and the work that it leaves, and prints its response.
func (n *node) command(args []string) error {
	for name, value := range n.values {
		args = replaceAll(args, "{"+name+"}", value)
	}
	var paths []string
	if i := slices.Index(args, "|"); i >= 0 {
		args, paths = args[:i], args[i+1:]
	}

	version := n.engine.Save().Version()
	x, err := n.send(args)
	if err != nil {
		return fmt.Errorf("%s: %w", commandline.Quote(args...), err)
	}
	if x.rejection.GetReason() == string(ledger.UpgradeRequired) && n.isOld() {
		return errLacksCall
	}

	n.history = append(n.history, x)
	if err := n.printResponse(x, paths); err != nil {
		return err
	}
	if n.engine.Save().Version() == version && n.now.Equal(x.at) {
		return nil
	}

	if id := x.order(); id != "" && !slices.Contains(n.orders, id) {
		n.orders = append(n.orders, id)
	}
	return n.reconcile()
}

func (n *node) printf(format string, args ...any) { n.result += fmt.Sprintf(format, args...) + "\n" }
