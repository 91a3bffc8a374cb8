package nodecmd

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Key is the command "coffer key".
type Key struct {
	cli.ServerFlags `embed:""`

	Create keyCreate `cmd:"" help:"Create an API key. Its token is printed only once."`
	List   keyList   `cmd:"" help:"List the API keys with their last use."`
	Rotate keyRotate `cmd:"" help:"Give an API key a new token."`
	Revoke keyRevoke `cmd:"" help:"End an API key on all nodes."`
}

type keyCreate struct {
	Name    string        `arg:"" help:"Name of the key: lowercase letters, digits and hyphens."`
	Role    []string      `help:"Comma-separated roles, such as checkout, gateway, marketing, support, finance or service." required:"" placeholder:"ROLE"`
	Budget  []string      `help:"Restrict the key to this budget or wallet; repeatable." placeholder:"NAME" sep:"none"`
	Funder  []string      `help:"Restrict the key to the budgets named FUNDER/…; repeatable." placeholder:"FUNDER" sep:"none"`
	Rate    uint32        `help:"Maximum calls per second on each node (default: unlimited)." placeholder:"N" range:"1 to 1000000"`
	Expires time.Duration `help:"Validity period, such as 90d (default: no expiry)." placeholder:"TIME" range:"1s to 87600h"`
}

func (keyCreate) Help() string {
	return `The store keeps only a hash of the token. The key acts as YOU/NAME, and you cannot approve its
requests. A key belongs to one tenant, and can neither approve nor change keys.

A restricted key makes only calls that name its budgets: none on orders, charges, payments,
limits or events. The rate allows bursts of two seconds, and counts each item of a batch.

Idempotency keys belong to the tenant, also for restricted API keys. If two brands each fund a
campaign under the key june, the second gets IDEMPOTENCY_CONFLICT. Give each brand a prefix.

Examples:
  coffer key create web --role checkout --rate 500 --expires 90d >web.token
  coffer key create acme --role marketing,finance --funder acme >acme.token`
}

func (k *keyCreate) Run(c *cli.Context) error {
	req := &cofferv1.CreateKeyRequest{Name: k.Name, Roles: k.Role, Budgets: k.Budget, Funders: k.Funder, Rate: k.Rate}
	if k.Expires != 0 {
		req.Ttl = durationpb.New(k.Expires)
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CreateKeyResponse, error) {
		return s.CreateKey(ctx, req)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printToken(c, res.GetKey(), res.GetToken()) })
}

func printToken(c *cli.Context, k *cofferv1.ApiKey, token string) {
	c.Printf("%s\n", token)
	c.Notef("the token of key %s is shown only once\n", k.GetName())
	if k.GetExpireTime() != nil {
		c.Notef("the key expires at %s\n", terminal.Timestamp(k.GetExpireTime()))
	}
}

type keyList struct {
	cli.WatchFlag `embed:""`
}

func (keyList) Help() string {
	return "The last use is accurate to a minute.\n\nExample:\n  coffer key list"
}

func (*keyList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListKeysResponse, error) {
		return s.ListKeys(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetKeys()) == 0 {
			c.Hintf("%s has no API keys; create one with: coffer key create web --role checkout\n", c.TenantName())
			return
		}
		keyTable(c, res.GetKeys()...)
	})
}

func keyTable(c *cli.Context, keys ...*cofferv1.ApiKey) {
	w := c.Table([]string{"key", "id", "state", "roles", "only", "rate", "person", "last use", "expires"})
	for _, k := range keys {
		only := slices.Clone(k.GetBudgets())
		for _, funder := range k.GetFunders() {
			only = append(only, funder+"/*")
		}
		w.Row(k.GetName(), k.GetKeyId(), terminal.Enum(k.GetState(), "API_KEY_STATE_"), strings.Join(k.GetRoles(), ", "),
			strings.Join(only, ", "), cli.BlankIfZero(int(k.GetRate())), k.GetPerson(),
			terminal.Timestamp(k.GetLastUseTime()), terminal.Timestamp(k.GetExpireTime()))
	}
	w.Print()
}

type keyRotate struct {
	Name    string        `arg:"" help:"Name of the key."`
	Overlap time.Duration `help:"How long the earlier tokens remain valid; 0s ends them now." required:"" placeholder:"TIME" range:"0s to 720h"`
	Expires time.Duration `help:"New validity period from now, such as 90d (default: the key keeps its expiry)." placeholder:"TIME" range:"1s to 87600h"`
}

func (keyRotate) Help() string {
	return `The key keeps its roles and limits. The new token acts as YOU/NAME. With --expires, you can also
renew a key that has expired. An earlier token never outlasts its own expiry.

A key can repeat its calls after a rotation. For sales, replacements and generated codes, it
remembers the last 16 people who have held it.

Examples:
  coffer key rotate web --overlap 1h >web.token
  coffer key rotate web --overlap 1d --expires 90d >web.token`
}

func (k *keyRotate) Run(c *cli.Context) error {
	req := &cofferv1.RotateKeyRequest{Name: k.Name, Overlap: durationpb.New(k.Overlap), IdempotencyKey: rand.Text()}
	if k.Expires != 0 {
		req.Ttl = durationpb.New(k.Expires)
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.RotateKeyResponse, error) {
		return s.RotateKey(ctx, req)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printToken(c, res.GetKey(), res.GetToken()) })
}

type keyRevoke struct {
	Name   string `arg:"" help:"Name of the key."`
	Reason string `help:"Why, for the activity log." placeholder:"TEXT"`
}

func (keyRevoke) Help() string {
	return `Its calls, streams and console sessions end within five seconds on every node that reaches
the store. Restoring an older backup brings the key back.

A node that cannot read the store keeps accepting the keys that it knows.

Example:
  coffer key revoke web --reason leaked`
}

func (k *keyRevoke) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.RevokeKeyResponse, error) {
		return s.RevokeKey(ctx, &cofferv1.RevokeKeyRequest{Name: k.Name, Reason: k.Reason})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { keyTable(c, res.GetKey()) })
}
