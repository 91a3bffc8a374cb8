//go:build linux

// Command drill applies network faults to a cluster of three nodes under checkouts. It prints what was lost or
// doubled, and for how long callers, events and expiry stalled. It exits with status 1 if anything was lost or doubled,
// or did not recover while the fault lasted, or if the cluster misses a target under overload.
//
// Run it as root in the repository's root. bench/README.md has the method and the results.
//
//	go run ./bench/drill -binary ./coffer -store postgres
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cpucap"
)

// The drill starts itself again for each fault, with the fault's name, a directory and any control groups in these
// variables.
const (
	faultEnv = "COFFER_DRILL_FAULT"
	dirEnv   = "COFFER_DRILL_DIR"
	capsEnv  = "COFFER_DRILL_CAPS"
)

var (
	binary   = flag.String("binary", "./coffer", "the nodes' program")
	store    = flag.String("store", "postgres", "postgres, or fdb for FoundationDB with three processes")
	selected = flag.String("faults", strings.Join(faultNames(), ","), "the faults to apply, each to a new cluster")
	length   = flag.Duration("length", 45*time.Second, "how long a fault lasts at least")
	patience = flag.Duration("patience", 15*time.Second, "how much longer it lasts if something has not recovered")
	plain    = flag.Bool("plain", false, "use no TLS, and thus HTTP/1.1 in the Go client")
	keep     = flag.Bool("keep", false, "keep each fault's directory, with the nodes' logs")
	why      = flag.Bool("why", false, "only print what the drill lacks on this machine, or nothing")
)

func main() {
	flag.Parse()

	switch {
	case os.Getenv(faultEnv) != "" && os.Getpid() == 1:
		check(runRound(faultNamed(os.Getenv(faultEnv))))
	case *why:
		fmt.Print(missing())
	default:
		check(runAll())
	}
}

// check exits if err is not nil. A round needs no cleanup; see isolated.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "drill:", err)
		os.Exit(1)
	}
}

// must returns v, or exits if err is not nil.
func must[T any](v T, err error) T {
	check(err)
	return v
}

func runAll() error {
	names := strings.Split(*selected, ",")
	if err := validate(names); err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	printRow(columns...)
	var failures []error
	for _, name := range names {
		err := startRound(ctx, name)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(failures...)
}

func validate(names []string) error {
	for _, name := range names {
		if !slices.Contains(faultNames(), name) {
			return fmt.Errorf("-faults has %q (allowed: %s)", name, strings.Join(faultNames(), ", "))
		}
	}

	switch {
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case *store != "postgres" && *store != "fdb":
		return fmt.Errorf("-store is %q (allowed: postgres, fdb)", *store)
	case *length < holdTTL:
		return fmt.Errorf("-length is %s (allowed: at least %s)", *length, holdTTL)
	}

	if lack := missing(); lack != "" {
		return errors.New("it needs " + lack)
	}
	_, err := exec.LookPath(*binary)
	return err
}

// missing names the first prerequisite that this machine lacks, or returns "".
func missing() string {
	hasStore := "command -v pg_ctl || ls /usr/lib/postgresql/*/bin/pg_ctl"
	if *store == "fdb" {
		hasStore = `test -z "$(.ci/fdb why server)"`
	}

	for _, need := range []struct{ what, test string }{
		{"the right to make namespaces", "mount -t tmpfs tmpfs /run && mount -t proc proc /proc"},
		{"iproute2 and veth devices", "ip link add name near type veth peer name far"},
		{"nftables with address translation", "nft '" + balancerChain + ";" + balancerRule(machines[1:2]) + "'"},
		{"the repository's root as its working directory", "test -d bench/drill"},
		{"the programs of the store " + *store, hasStore},
		{"aiohttp for " + python, python + " -c 'import aiohttp'"},
		{"the TypeScript client: run npm ci in rpc/typescript", "node rpc/typescript/dist/src/index.js"},
	} {
		if isolated(context.Background(), "sh", "-c", need.test).Run() != nil {
			return need.what
		}
	}

	names := strings.Split(*selected, ",")
	needsCaps := slices.ContainsFunc(faults, func(f fault) bool { return f.capped && slices.Contains(names, f.name) })
	if needsCaps && !canCap() {
		return "a writable cgroup with the cpu controller, to cap the nodes under overload"
	}
	return ""
}

func canCap() bool {
	caps, err := cpucap.New(1)
	if err != nil {
		return false
	}
	return errors.Join(caps.Limit(nodeCores), caps.Close()) == nil
}

// startRound runs one fault's round, and waits for it.
func startRound(ctx context.Context, name string) error {
	dir, err := os.MkdirTemp("", "coffer-drill-"+name+"-")
	if err != nil {
		return err
	}
	if *keep {
		defer fmt.Fprintln(os.Stderr, "kept", dir)
	} else {
		defer func() { _ = os.RemoveAll(dir) }()
	}

	if err := os.Chmod(dir, 0o711); err != nil { // PostgreSQL runs as another user
		return err
	}

	cmd := isolated(ctx, "/proc/self/exe", os.Args[1:]...)
	cmd.Env = []string{faultEnv + "=" + name, dirEnv + "=" + dir}
	for _, inherited := range []string{"PATH", "HOME", "LD_LIBRARY_PATH"} { // no proxy, and no setting of a real node
		cmd.Env = append(cmd.Env, inherited+"="+os.Getenv(inherited))
	}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr

	if !faultNamed(name).capped {
		return cmd.Run()
	}

	// Control groups outlive the round's namespaces, so this process creates and removes them.
	caps, err := cpucap.New(len(voters))
	if err != nil {
		return err
	}
	cmd.Env = append(cmd.Env, capsEnv+"="+caps.Names())

	err = cmd.Run()
	return errors.Join(err, caps.Close())
}

// isolated returns a command that runs as the first process of new namespaces, with no link to the host's network.
// However it ends, the kernel removes its descendants, devices, rules and mounts.
func isolated(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:   syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC,
		Unshareflags: syscall.CLONE_NEWNS, // here, Go also makes the mounts private
		Pdeathsig:    syscall.SIGKILL,
		Setpgid:      true,
	}
	return cmd
}
