package nodecmd

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

// healthTimeout is longer than a node needs to detect an unresponsive store, so the node can report that failure.
const healthTimeout = 5 * time.Second

// Health is the command "coffer health".
type Health struct {
	Config string `help:"The node's configuration file (env COFFER_CONFIG)." placeholder:"FILE"`
}

// Help returns the extended help text.
func (Health) Help() string {
	return `Queries /readyz on the local node that uses this configuration. The exit code is 0 if the
node accepts commands. Use it as a health check in containers that have no HTTP client.

Examples:
  coffer health
  coffer health --config /etc/coffer/coffer.yaml`
}

// Run queries /readyz. It does not verify the TLS certificate, which is issued for the node's external address rather
// than the local one. Skipping verification is safe because the request contains no secrets.
func (h *Health) Run(c *cli.Context) error {
	cfg, _, err := (&Serve{Config: h.Config}).LoadConfig(c)
	if err != nil {
		return cli.Usage(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	httpClient := http.Client{Transport: transport, Timeout: healthTimeout}
	res, err := httpClient.Get(cfg.URL(cmp.Or(cfg.OperatorListen, cfg.Listen)) + "/readyz")
	if err != nil {
		return fmt.Errorf("cannot reach the node: %w", err)
	}
	defer res.Body.Close() //nolint:errcheck // read only
	body, err := io.ReadAll(io.LimitReader(res.Body, 1<<16))
	if err != nil {
		return fmt.Errorf("read the node's response: %w", err)
	}
	status := strings.TrimSpace(string(body))
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("the node is not ready: %s", status)
	}
	return c.Show(map[string]string{"ready": status}, func() { c.Printf("%s\n", status) })
}
