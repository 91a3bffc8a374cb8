package storecmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type storeCompact struct {
	Store string `help:"The store: embedded:DIR or DIR (default: ${default}, as for serve). No server may have it open." default:"embedded:coffer-data" placeholder:"STORE" empty:"specify a store, or omit the flag to use the default"`
}

func (storeCompact) Help() string {
	return `An embedded store keeps overwritten and deleted rows in its files for an indefinite time.
Run this command after the first encryption, a rotation of the key or erasures, to remove
them. Earlier snapshots keep them, and so may the free blocks of the disk.

Stop the server first. The command needs no key, but free space for a second copy of the
store. It is safe to interrupt and to repeat.

Examples:
  coffer store compact --store /var/lib/coffer/store`
}

func (s *storeCompact) Run(c *cli.Context) error {
	loc, err := cli.ParseStore(s.Store)
	if err != nil {
		return err
	}
	if loc.Kind != "embedded" {
		return cli.Usagef("--store is %s (allowed: an embedded store; a database manages its own files)", loc)
	}
	state, err := loc.Compact(c.Ctx)
	if err != nil {
		return loc.Explain(err)
	}
	encryption := cmp.Or(describeEncryption(state), "off")
	return c.Show(map[string]any{"store": loc.String(), "encryption": encryption}, func() {
		c.Printf("compacted %s; encryption is %s\n", loc, encryption)
	})
}

// describeEncryption returns "" for a plain store.
func describeEncryption(state schema.Encryption) string {
	switch {
	case len(state.Keys) == 0:
		return ""
	case len(state.Cursor) > 0:
		return "in progress, and needs the keys " + strings.Join(state.Keys, ", ")
	}
	return "complete with key " + state.Keys[0]
}

// checkKeys rejects an encrypted store unless --key-file has its keys.
func checkKeys(c *cli.Context, st *store.Store) error {
	if err := st.CheckKeys(c.Ctx); err != nil {
		return fmt.Errorf("%w; give the server's key file with --key-file", err)
	}
	return nil
}
