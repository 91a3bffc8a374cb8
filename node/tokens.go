package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// tokensPollInterval is how often the tokens file is read. A change takes effect on the second poll that sees it.
const tokensPollInterval = time.Second

// tokenWatcher reloads the tokens file when it changes. It polls instead of using file notifications or signals,
// because polling works with every file system, supervisor, symlink and atomic replacement.
type tokenWatcher struct {
	path string
	log  zerolog.Logger
	set  atomic.Pointer[access.Set]
	// loaded is the file content that the current tokens were parsed from; lastRead is the content seen by the last
	// poll. New content is loaded only when two polls agree, since the file may be partly written.
	loaded, lastRead []byte
	// parseErr caches the error from parsing lastRead, so that invalid content is parsed only once.
	parseErr error
	// lastLogged is the error that was logged last.
	lastLogged string
}

// loadTokens reads the file for the first time.
func loadTokens(path string, log zerolog.Logger) (*tokenWatcher, error) {
	t := &tokenWatcher{path: path, log: log}
	raw, err := t.read()
	if err != nil {
		return nil, err
	}
	return t, t.load(raw)
}

// read returns the file's content. It rejects pipes and other special files, because a read that blocks would also
// block shutdown.
func (t *tokenWatcher) read() ([]byte, error) {
	if info, err := os.Stat(t.path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return nil, fmt.Errorf("read tokens %s: not a regular file (allowed: a regular file or a link to one)", t.path)
	}
	f, err := os.Open(t.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read tokens: %w; create the file with coffer token new --file", err)
	}
	if err != nil {
		return nil, fmt.Errorf("read tokens: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	raw, err := io.ReadAll(io.LimitReader(f, access.MaxFileBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read tokens %s: %w", t.path, err)
	}
	return raw, nil
}

// load parses raw and, if it is valid, replaces the current tokens.
func (t *tokenWatcher) load(raw []byte) error {
	set, err := access.Parse(raw)
	if err != nil {
		return fmt.Errorf("tokens %s:\n%w", t.path, err)
	}
	t.set.Store(set)
	t.loaded, t.lastRead = raw, raw
	t.log.Info().Str("file", t.path).Int("tokens", len(set.Entries())).Msg("tokens loaded")
	return nil
}

// run polls the file until ctx is done.
func (t *tokenWatcher) run(ctx context.Context) {
	tick := time.NewTicker(tokensPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			t.poll()
		case <-ctx.Done():
			return
		}
	}
}

// poll reloads the file if it has changed. On error it keeps the current tokens and logs the error once.
func (t *tokenWatcher) poll() {
	raw, err := t.read()
	switch {
	case err != nil:
	case bytes.Equal(raw, t.loaded):
		t.lastRead, t.parseErr = raw, nil
	case !bytes.Equal(raw, t.lastRead):
		t.lastRead, t.parseErr = raw, nil
		return
	default:
		if t.parseErr == nil {
			t.parseErr = t.load(raw)
		}
		err = t.parseErr
	}
	msg := ""
	if err != nil {
		msg = err.Error()
	}
	if msg != "" && msg != t.lastLogged {
		t.log.Error().Err(err).Msg("could not reload the tokens; keeping the previous ones")
	}
	t.lastLogged = msg
}

// tokenSource returns the server's token source, or nil if authentication is off.
func (p *components) tokenSource() auth.Tokens {
	if p.tokens == nil {
		return nil
	}
	return p.tokens.set.Load
}

// validateTokens requires tokens on an address that other machines can reach. A cluster with tokens also needs mutual TLS,
// because forwarded commands carry no token.
func (c Config) validateTokens(problems *configErrors) {
	if setting := c.openAddress(); setting != "" && !c.Insecure {
		problems.add("tokens", "", "a token file from coffer token new, because other machines can reach "+setting+
			"; or insecure: true if everyone who can reach it may do anything")
	}

	// Peers send the advertised host as their Host header.
	advertised, err := url.Parse(c.Cluster.Advertise)
	if err == nil && advertised.Host != "" && !server.IsLoopback(advertised.Host) && c.servesOnlyLocally() {
		problems.add("cluster.advertise", c.Cluster.Advertise, "a loopback address; for any other set tokens, or insecure: true")
	}

	if c.Tokens != "" && c.Cluster.CAFile == "" && (c.Cluster.Advertise != "" || c.Cluster.On()) {
		problems.errs = append(problems.errs, errors.New(`cluster.ca_file is "" (allowed: the nodes' CA, with tls.cert_file and tls.key_file, if tokens and cluster.advertise or cluster.peers are set: `+
			`forwarded commands carry no token, so nodes must authenticate by certificate)`))
	}
}

// servesOnlyLocally reports whether the node refuses requests that come from other machines through a proxy.
func (c Config) servesOnlyLocally() bool { return c.Tokens == "" && !c.Insecure }

// openAddress returns the name of a setting with a non-loopback address that requires no token, or "".
func (c Config) openAddress() string {
	switch {
	case c.Tokens != "":
		return ""
	case isExternal(c.Listen):
		return "listen"
	case isExternal(c.OperatorListen):
		return "operator_listen"
	default:
		return ""
	}
}

// warnIfUnauthenticated logs a warning if the setting insecure has left an address open.
func (n *Node) warnIfUnauthenticated() {
	if n.cfg.openAddress() != "" {
		n.log.Warn().Str("listen", n.cfg.Listen).
			Msg("no tokens are set: anyone who can reach this address has full access to every tenant; create tokens with coffer token new, and set tokens")
	}
}
