package nodecmd

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Token is the command "coffer token".
type Token struct {
	New  tokenNew  `cmd:"" help:"Create a token. It is printed only once."`
	List tokenList `cmd:"" help:"List the tokens in a token file."`
}

type tokenNew struct {
	ID      string        `help:"Token name, used in logs and in the token file: lower-case letters, digits and hyphens." name:"id" required:"" placeholder:"ID"`
	Tenant  string        `help:"Tenant that the token is valid for, or '*' for all tenants." required:"" placeholder:"NAME"`
	Role    []string      `help:"Comma-separated roles: checkout, gateway, marketing, support, finance, service, limiter, resender, operator, auditor, monitor, approver, proposer or region." required:"" placeholder:"ROLE"`
	Person  string        `help:"Token holder; with single sign-on, their name at the provider. A token needs one to approve. Holders cannot approve their own requests, even with another token." placeholder:"NAME"`
	Expires time.Duration `help:"Validity period, such as 90d or 12h (default: no expiry)." placeholder:"TIME" range:"1s or more"`
	Comment string        `help:"Purpose of the token." placeholder:"TEXT"`
	File    string        `help:"Append the entry to this token file instead of printing it." placeholder:"FILE"`
}

func (tokenNew) Help() string {
	return `The token is printed to stdout and not stored: the file holds only the SHA-256 of its
secret.

The roles checkout, marketing, support and finance fit those jobs. A service token operates
on orders, wallets, queues and facts. An auditor has read-only access, a monitor sees metrics
and node state, and an operator can do everything. A proposer can only request refunds and
budget changes, which an approver approves. A gateway bills usage, and cannot grant credits.
A limiter sets only the exceptions of limits. A resender may mark the calls of its other roles
as resent after a restore. For services, prefer coffer key create.

A node reloads its token file when it changes (coffer serve --tokens). To revoke a token,
remove its entry.

With single sign-on, --person may be the person's subject, Entra ID's oid, verified address or
user name. Case, accents and Unicode forms are ignored. Coffer learns a person's names when
they log in or send a JWT. Give all of a person's tokens the value of person_claim: two tokens
are compared only by name, and daily caps and thresholds add up by name.

Examples:
  coffer token new --id checkout --tenant shop --role service --expires 90d --file tokens.yaml >checkout.token
  coffer token new --id ana-laptop --person ana --tenant shop --role operator,approver
  coffer token new --id ops --tenant '*' --role operator`
}

func (t *tokenNew) Run(c *cli.Context) error {
	e := access.Entry{ID: t.ID, Person: t.Person, Tenant: t.Tenant, Comment: t.Comment}
	for _, name := range t.Role {
		role, err := access.ParseRole(name)
		if err != nil {
			return cli.Usagef("--%w", err)
		}
		e.Roles |= role
	}
	if t.Expires != 0 {
		e.NotAfter = time.Now().Add(t.Expires).UTC().Truncate(time.Second)
	}
	token, secretHash, err := access.New(t.ID)
	if err != nil {
		return cli.Usagef("--%w", err)
	}
	e.Sum = secretHash
	// Validate the entry by appending it to an empty token list.
	if _, err := access.Append(nil, e); err != nil {
		return cli.Usagef("invalid token entry: %w", err)
	}
	if t.File != "" {
		if err := addToken(t.File, e); err != nil {
			return fmt.Errorf("tokens %s: %w", t.File, err)
		}
	}
	if e.Roles&access.Approver != 0 && e.Person == "" {
		c.Notef("warning: without --person, token %s can reject requests but not approve them\n", t.ID)
	}
	out := tokenJSON(&e, time.Now())
	out["token"], out["sha256"] = token, hex.EncodeToString(e.Sum[:])
	return c.Show(out, func() {
		c.Printf("%s\n", token)
		if t.File != "" {
			c.Notef("token %s is in %s; it is shown only once\n", t.ID, t.File)
		} else {
			c.Notef("it is shown only once; put its entry under \"tokens:\" in the server's file:\n\n%s", e.YAML(2))
		}
	})
}

// addToken atomically appends an entry to a token file. A new file is readable only by its owner; an existing file
// keeps its mode and owner. A lock file serializes concurrent calls.
func addToken(path string, e access.Entry) (err error) {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	unlock, err := cli.LockFile(path + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	prev, err := os.Stat(path)
	var raw []byte
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !prev.Mode().IsRegular():
		return errors.New("not a regular file")
	default:
		if raw, err = cli.ReadBounded(path, access.MaxFileBytes); err != nil {
			return err
		}
	}
	if raw, err = access.Append(raw, e); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".new-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	_, err = f.Write(raw)
	if prev != nil {
		err = errors.Join(err, f.Chmod(prev.Mode().Perm()), keepOwner(f, prev))
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

type tokenList struct {
	File string `help:"Token file." required:"" placeholder:"FILE"`
}

func (tokenList) Help() string { return "Example:\n  coffer token list --file tokens.yaml" }

func (t *tokenList) Run(c *cli.Context) error {
	raw, err := cli.ReadBounded(t.File, access.MaxFileBytes)
	if err != nil {
		return fmt.Errorf("read tokens: %w", err)
	}
	set, err := access.Parse(raw)
	if err != nil {
		return fmt.Errorf("tokens %s:\n%w", t.File, err)
	}
	now, entries := time.Now(), set.Entries()
	out := make([]map[string]any, len(entries))
	for i := range entries {
		out[i] = tokenJSON(&entries[i], now)
	}
	return c.Show(map[string]any{"tokens": out}, func() {
		if len(entries) == 0 {
			c.Printf("%s has no tokens: all calls are rejected\n", t.File)
			return
		}
		w := c.Table([]string{"id", "person", "tenant", "roles", "state", "expires", "comment"})
		for i := range entries {
			e := &entries[i]
			until := ""
			if !e.NotAfter.IsZero() {
				until = e.NotAfter.Format(time.RFC3339)
			}
			w.Row(e.ID, e.Holder(), e.Tenant, e.Roles, stateOf(e, now), until, e.Comment)
		}
		w.Print()
	})
}

func stateOf(e *access.Entry, now time.Time) string {
	if e.Expired(now) {
		return "expired"
	}
	return "valid"
}

// tokenJSON returns the JSON output for a token entry.
func tokenJSON(e *access.Entry, now time.Time) map[string]any {
	out := map[string]any{"id": e.ID, "person": e.Holder(), "tenant": e.Tenant, "roles": e.Roles.Names(), "expired": e.Expired(now)}
	if !e.NotAfter.IsZero() {
		out["not_after"] = e.NotAfter.Format(time.RFC3339)
	}
	if e.Comment != "" {
		out["comment"] = e.Comment
	}
	return out
}
