// Package regions calls the ledgers of other regions to transfer funds of shared budgets and to fetch their shares.
// Regions authenticate to each other with tokens of the role "region". It imports ledger, ledger/region, rpc/client
// and rpc/server/convert.
//
// Funds, each code's uses and each global limit are divided separately. A refused order or check of a code counts as
// demand for five minutes. An order counts once, however often it tries, and only if the regions together could pay for
// it. Another region's floor yields only as far as is needed to pay for one order. If the last funds cannot serve every
// region that is refusing orders, they gather in the one that has the most.
package regions

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Regions calls other regions. It is safe for concurrent use.
type Regions struct {
	// Dial, if not nil, replaces the network in simulations. Set it before the first call.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	tokenDir string
	tls      *tls.Config
	insecure bool

	mu      sync.Mutex
	clients map[clientKey]*client.Client
}

// clientKey is the key of the client cache.
type clientKey struct{ address, token string }

// maxClients limits the client cache.
const maxClients = 4 * region.MaxRegions

// New returns a Regions. tokenDir is a directory with one token file per region, named after the region, or empty to
// send no tokens. t configures TLS and may be nil. insecure allows sending tokens to other hosts without TLS.
func New(tokenDir string, t *tls.Config, insecure bool) *Regions {
	return &Regions{tokenDir: tokenDir, tls: t, insecure: insecure, clients: map[clientKey]*client.Client{}}
}

// clientFor returns the client for a region. It rereads the token on each call, so a rotated token takes effect
// immediately. The file belongs to the operator, and is read without a size limit.
func (r *Regions) clientFor(to region.Region) (*client.Client, error) {
	key := clientKey{address: to.Address}
	if r.tokenDir != "" {
		raw, err := os.ReadFile(filepath.Join(r.tokenDir, to.Name))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the token for region %s: %w; create one in that region (coffer token new --role region) and write it to this file", to.Name, err)
		}
		if err != nil {
			return nil, fmt.Errorf("read the token for region %s: %w", to.Name, err)
		}
		key.token = string(raw)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.clients[key]; c != nil {
		return c, nil
	}
	if len(r.clients) >= maxClients {
		for _, c := range r.clients {
			c.Close()
		}
		clear(r.clients)
	}
	opts := []client.Option{client.WithMaxAttempts(1), client.WithTLS(r.tls), client.WithToken(key.token)}
	if r.insecure {
		opts = append(opts, client.WithPlainToken())
	}
	if r.Dial != nil {
		opts = append(opts, client.WithHTTPClient(&http.Client{Transport: &http.Transport{DialContext: r.Dial, TLSClientConfig: r.tls}}))
	}
	c := client.New(key.address, opts...)
	r.clients[key] = c
	return c, nil
}

// Take sends a transfer to another region, which takes the funds into its share. It implements scan.RegionCaller.
func (r *Regions) Take(ctx context.Context, to region.Region, transfer *region.Pending) error {
	c, err := r.clientFor(to)
	if err != nil {
		return err
	}
	_, err = c.ForTenant(transfer.Budget.Tenant).ReceiveShare(ctx, &cofferv1.ReceiveShareRequest{
		Budget: transfer.Budget.String(), FromRegion: transfer.From, ToRegion: transfer.To, AmountMinor: transfer.Amount, Currency: transfer.Currency, IdempotencyKey: transfer.ID,
	})
	return redact.Error(err)
}

// History fetches a region's share of a budget at each of the given times. It implements scan.RegionCaller.
func (r *Regions) History(ctx context.Context, target region.Region, id ledger.BudgetID, times []time.Time) (region.History, error) {
	c, err := r.clientFor(target)
	if err != nil {
		return nil, err
	}

	req := &cofferv1.GetSharesRequest{Budget: id.String()}
	for _, at := range times {
		req.CutoffTimes = append(req.CutoffTimes, timestamppb.New(at))
	}
	res, err := c.ForTenant(id.Tenant).GetShares(ctx, req)
	if err != nil {
		return nil, redact.Error(err)
	}

	if res.GetRegion() != target.Name || len(res.GetHistory()) != len(times) {
		return nil, fmt.Errorf("the server at %s reports no history of region %s", redact.URL(target.Address), target.Name)
	}
	return convert.HistoryOf(res), nil
}

// Share fetches a region's share of a budget. It fails if a different region responds. It implements
// scan.RegionCaller.
func (r *Regions) Share(ctx context.Context, target region.Region, id ledger.BudgetID) (region.Share, error) {
	return r.Sync(ctx, target, id, "")
}

// Sync is like Share, but the target first applies the changes made in the region that sourceRegion names. It
// implements scan.RegionCaller.
func (r *Regions) Sync(ctx context.Context, target region.Region, id ledger.BudgetID, sourceRegion string) (region.Share, error) {
	c, err := r.clientFor(target)
	if err != nil {
		return region.Share{}, err
	}
	res, err := c.ForTenant(id.Tenant).GetShares(ctx, &cofferv1.GetSharesRequest{Budget: id.String(), SyncRegion: sourceRegion})
	if err != nil {
		return region.Share{}, redact.Error(err)
	}
	share, ok := convert.OwnShare(res)
	if !ok || share.Region != target.Name {
		return share, fmt.Errorf("the server at %s belongs to region %.40q (allowed: %s); correct its address (coffer region add)", redact.URL(target.Address), res.GetRegion(), target.Name)
	}
	return share, nil
}
