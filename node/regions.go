package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	"github.com/coffer-ledger/coffer/node/internal/outbound/regions"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// Regions configures calls to other regions. The list of regions is kept in the store (coffer region add).
type Regions struct {
	// Tokens is a directory with one token file per remote region.
	Tokens string `yaml:"tokens"`
	// CAFile holds the CA certificates for other regions. If set, this node presents its own certificate to them.
	CAFile string `yaml:"ca_file"`
	// Interval is the time between polls of shared budgets and other regions.
	Interval time.Duration `yaml:"interval"`
	// Floor is the percentage of a budget's remaining funds that is divided evenly among regions.
	Floor int `yaml:"floor"`
	// Slack is how far, in percent, a region must fall below its target share before it receives funds.
	Slack int `yaml:"slack"`
	// TotalAlerts makes a shared budget's alerts also fire for all regions together. It is off by default, because a
	// receiver that funds the budget on each alert would then fund it twice.
	TotalAlerts bool `yaml:"total_alerts"`
}

func defaultRegions() Regions {
	c := scan.DefaultSharesConfig()
	return Regions{Interval: c.Interval, Floor: c.Sizing.Floor, Slack: c.Sizing.Slack}
}

func (r Regions) shares() scan.SharesConfig {
	return scan.SharesConfig{Interval: r.Interval, Sizing: region.Sizing{Floor: r.Floor, Slack: r.Slack}}
}

func (c Config) validateRegions(problems *configErrors) {
	problems.addSection("regions", c.Regions.shares().Validate())
	if c.Regions.CAFile != "" && !c.TLS.On() {
		problems.add("regions.ca_file", c.Regions.CAFile, "empty unless tls.cert_file and tls.key_file are set")
	}
}

// newRegionScanners creates the scanners for budgets that are shared with other regions.
func (n *Node) newRegionScanners(p *components, exec server.Executor) (err error) {
	var t *tls.Config
	if n.cfg.Regions.CAFile != "" {
		t, err = n.cfg.TLS.load(n.log)
		if err != nil {
			return err
		}
		t.RootCAs, err = loadCertPool("regions.ca_file", n.cfg.Regions.CAFile)
		if err != nil {
			return err
		}
	}
	remote := regions.New(n.cfg.Regions.Tokens, t, n.cfg.Insecure)
	remote.Dial = n.deps.Dial
	log := n.log.With().Str("part", "regions").Logger()
	p.transferScanner, err = scan.NewTransfers(n.cfg.Work, p.ledger.Due, p.ledger.Regions, remote, log)
	if err != nil {
		return err
	}

	p.locator = locate.New(p.ledger, remote)
	p.locateScanner = scan.NewPeriodic("locate", n.cfg.Regions.Interval, locate.NewFollowUp(p.locator).Pass, log)

	p.shares, err = scan.NewShares(n.cfg.Regions.shares(), p.ledger, p.ledger.Regions, remote, exec, log)
	return err
}

// loadCertPool reads CA certificates from file. Errors name the setting.
func loadCertPool(setting, file string) (*x509.CertPool, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("load %s: %w", setting, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(raw) {
		return nil, fmt.Errorf("load %s %s: %w", setting, file, errors.New("the file contains no certificate"))
	}
	return pool, nil
}
