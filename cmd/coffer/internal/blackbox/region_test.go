package blackbox

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// regionProcess is a region: a real process with its own store and access tokens.
type regionProcess struct {
	*testing.T
	name, dir, secrets string
	cmd                *exec.Cmd
	url                string
	client             *client.Client
}

func (a *regionProcess) start() {
	a.Helper()
	a.cmd, a.url = child(a.T, a.dir, "COFFER_TOKENS="+filepath.Join(a.secrets, "tokens.yaml"), "COFFER_REGIONS_TOKENS="+filepath.Join(a.secrets, "regions"),
		"COFFER_REGIONS_INTERVAL=100ms", "COFFER_WORK_INTERVAL=100ms", "COFFER_API_DEFAULT_TENANT=default")
	token, err := os.ReadFile(filepath.Join(a.secrets, "ops.token"))
	if err != nil {
		a.Fatal(err)
	}
	a.client = client.New(a.url, client.WithToken(string(token)), client.WithAttemptTimeout(patience), client.WithMaxAttempts(1))
}

func (a *regionProcess) kill() {
	_ = a.cmd.Process.Kill()
	_ = a.cmd.Wait()
	a.client.Close()
}

func (a *regionProcess) cli(args ...string) string {
	a.Helper()
	return must(a.T, append(args, "--server", a.url, "--token-file", filepath.Join(a.secrets, "ops.token"))...)
}

// Three region processes spend one budget. One is killed while funds are in transit to and from it, and returns at a
// new address. No money may be lost or spent twice.
func TestRegions(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const funds = 3000
	secrets := t.TempDir()
	if err := os.Mkdir(filepath.Join(secrets, "regions"), 0o700); err != nil {
		t.Fatal(err)
	}
	names := []string{"eu", "us", "ap"}
	for id, role := range map[string]string{"ops": "operator", "other-regions": "region"} {
		token := must(t, "token", "new", "--id", id, "--person", id, "--tenant", "*", "--role", role, "--file", filepath.Join(secrets, "tokens.yaml"))
		files := []string{"ops.token"}
		if role == "region" {
			files = []string{"regions/eu", "regions/us", "regions/ap"}
		}
		for _, f := range files {
			if err := os.WriteFile(filepath.Join(secrets, f), []byte(token), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	all := map[string]*regionProcess{}
	for _, name := range names {
		a := &regionProcess{T: t, name: name, dir: t.TempDir(), secrets: secrets}
		a.start()
		t.Cleanup(a.kill)
		a.cli("campaign", "create", "SPRING", "--currency", "BRL", "--region", name)
		all[name] = a
	}
	known := func(a *regionProcess) { // registers the address with the other regions
		for _, o := range all {
			if o != a {
				o.cli("region", "add", a.name, "--address", a.url)
			}
		}
	}
	for _, a := range all {
		known(a)
	}
	all["eu"].cli("campaign", "fund", "SPRING", "--minor", fmt.Sprint(funds))
	for _, a := range all {
		until(t, "region "+a.name+" to get a share", func() bool { return a.available() > 0 })
	}
	var spent atomic.Int64
	var orders sync.WaitGroup
	for _, a := range all {
		c := a.client
		orders.Go(func() { // until the region is exhausted or killed
			for i := 0; ; i++ {
				_, err := c.Reserve(t.Context(), &cofferv1.ReserveRequest{
					OrderId: fmt.Sprint(a.name, i), BenefitKey: "b", Budget: "SPRING", AmountMinor: 5, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"home": a.name},
				})
				if err != nil {
					return
				}
				spent.Add(5)
			}
		})
	}
	us := all["us"]
	until(t, "orders", func() bool { return spent.Load() > 300 })
	us.kill()
	orders.Wait()
	us.start()
	known(us)
	for _, a := range all {
		until(t, "region "+a.name+" to find all of the money", func() bool {
			res, err := a.client.GetShares(t.Context(), &cofferv1.GetSharesRequest{Budget: "SPRING"})
			return err == nil && len(res.GetShares()) == 3 && len(res.GetInTransit()) == 0 && res.GetFundedMinor() == funds
		})
		a.cli("audit")
	}
	var held int64
	for _, a := range all {
		res, err := a.client.GetBudget(t.Context(), "SPRING")
		if err != nil {
			t.Fatal(err)
		}
		held += res.GetBudget().GetBalances().GetReservedMinor()
	}
	if held > funds || held < spent.Load() || held > spent.Load()+5 { // the killed region's last order may have had no response
		t.Errorf("%d are held of %d, and %d were acknowledged", held, funds, spent.Load())
	}
	contains(t, all["eu"].cli("region", "status"), "funded with 30.00 BRL in all regions", "local")
	until(t, "region us to answer", func() bool {
		return strings.Contains(strings.Join(strings.Fields(all["eu"].cli("region", "list")), " "), "us reachable")
	})
	fails(t, exitFailed, "no such region is registered", "order", "reserve", "o", "b", "--budget", "SPRING", "--minor", "1", "--attribute", "home=mars", "--server", us.url, "--token-file", filepath.Join(secrets, "ops.token"))
}

func (a *regionProcess) available() int64 {
	res, err := a.client.GetBudget(a.Context(), "SPRING")
	if err != nil {
		a.Fatal(err)
	}
	return res.GetBudget().GetBalances().GetAvailableMinor()
}
