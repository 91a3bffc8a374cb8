package storecmd

import (
	"encoding/hex"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// archiveFlag holds the location of an archive.
type archiveFlag struct {
	Files string `help:"Archive location: a directory or s3://BUCKET/PREFIX (env COFFER_ARCHIVE_FILES)." required:"" placeholder:"PLACE" empty:"specify the location that archive.files is set to"`
}

func (f *archiveFlag) open(c *cli.Context) (*blobstore.Files, error) {
	archive, err := c.ArchiveFiles(f.Files)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return archive, nil
}

// archiveFileJSON is the JSON output for one archive file.
type archiveFileJSON struct {
	Name    string    `json:"name"`
	Tenant  string    `json:"tenant"`
	Budget  string    `json:"budget"`
	Entries int64     `json:"entries"`
	Until   time.Time `json:"until"`
	Bytes   int64     `json:"bytes"`
	Digest  string    `json:"digest,omitempty"`
	Orders  int64     `json:"orders,omitempty"`
	Fault   string    `json:"fault,omitempty"`
	// Checkpoint names the wallet whose ledger has the digest of a shared file.
	Checkpoint string `json:"checkpoint,omitempty"`
}

type archiveList struct {
	archiveFlag `embed:""`
}

func (archiveList) Help() string {
	return `Reads the metadata of each file, without a server. All entries in a file were created before
the time shown.

In a directory, files are group-readable. Files named .new-* are incomplete and can be deleted
after a day.

A file has these columns:

  record            entry or order
  tenant, budget, currency
                    The owner and the currency.
  bucket, seq       The position in the ledger. Orders have no seq.
  time              When the entry or attempt was made.
  order_id, benefit_key, attempt, correlation_id
                    The order. Empty for a budget's own entries.
  type, cause       Of an entry: RESERVE, COMMIT, REVERSE, FUND and so on, and the ID of
                    the payment, refund or funding.
  code_id, actor    Of an entry: the code that was redeemed, and who made the change.
  funded_minor, available_minor, reserved_minor, committed_minor, reversed_minor
                    Of an entry: the signed changes of the balances. Orders have 0.
  state, attributes Of an order: its final state, and as JSON the attributes that are not
                    personal.
  stored_key, stored_value, stored_more
                    The original block, on its last entry, or the order's stored rows.

Examples:
  coffer archive list --files /var/lib/coffer/archive
  coffer archive list --files s3://ledger/archive --json`
}

func (a *archiveList) Run(c *cli.Context) error {
	arch, err := a.open(c)
	if err != nil {
		return err
	}
	out := []archiveFileJSON{}
	for f, err := range arch.List(c.Ctx) {
		if err != nil {
			return err
		}
		out = append(out, archiveFileJSON{Name: f.Name, Tenant: f.Budget.Tenant, Budget: f.Contents(), Entries: f.Entries, Until: f.Until, Bytes: f.Size})
		if f.Shared != nil {
			out[len(out)-1].Checkpoint = f.Budget.String()
		}
	}
	return c.Show(map[string]any{"files": out}, func() {
		t := c.Table([]string{"file", "tenant", "budget", "entries", "created before", "size"}, "entries", "size")
		for _, f := range out {
			t.Row(f.Name, f.Tenant, f.Budget, f.Entries, terminal.Timestamp(timestamppb.New(f.Until)), terminal.Bytes(f.Bytes))
		}
		t.Print()
	})
}

type archiveVerify struct {
	File        string `arg:"" optional:"" help:"Verify only this file, named as in coffer archive list."`
	Digest      string `help:"Expected SHA-256 of the file, from the budget's CHECKPOINT entry." placeholder:"HEX"`
	archiveFlag `embed:""`
}

// Check rejects --digest without a file name.
func (a *archiveVerify) Check(map[string]bool) error {
	if a.Digest != "" && a.File == "" {
		return cli.UnusedFlagError("digest", "with a file name")
	}
	return nil
}

func (archiveVerify) Help() string {
	return `Verifies, without a server, that the blocks form a hash chain, that their entries add up,
and that the columns match the blocks. Without a file name it also verifies that each file
starts where the previous one ends and matches the digest recorded in a later file.

Only the ledger records the digest of a budget's last file: in "coffer ledger entries
BUDGET" it follows the last colon in the cause of the last CHECKPOINT. Pass it as --digest
to detect any changed byte.

This command does not notice that the last file is missing, but "coffer ledger verify" does.
In a file that wallets share, one wallet gets the CHECKPOINT entry, and "coffer archive list
--json" names that wallet as checkpoint.

Examples:
  coffer archive verify --files /var/lib/coffer/archive
  coffer archive verify acme/SPRING/00000012-1 --files s3://ledger/archive \
    --digest 2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae`
}

func (a *archiveVerify) Run(c *cli.Context) error {
	arch, err := a.open(c)
	if err != nil {
		return err
	}
	a.File = strings.TrimSuffix(a.File, ".parquet") // also accept the file's name on disk, as a shell completes it
	var results []blobstore.CheckResult
	progress := c.Progress()
	if a.File != "" {
		var digest [32]byte
		if a.Digest != "" {
			raw, err := hex.DecodeString(a.Digest)
			if err != nil || len(raw) != len(digest) {
				return cli.Usagef("--digest is %.80q (allowed: 64 hexadecimal digits)", a.Digest)
			}
			digest = [32]byte(raw)
		}
		result := blobstore.CheckResult{Name: a.File}
		result.Checked, result.Fault = arch.Check(c.Ctx, a.File, digest)
		results = append(results, result)
	} else if results, err = arch.CheckAll(c.Ctx, func(name string) { progress(name, 0) }); err != nil {
		return err
	}
	progress("", 0) // clears the progress line
	return printVerified(c, results)
}

// printVerified prints the result for each file and returns ErrFailed if any file is invalid.
func printVerified(c *cli.Context, results []blobstore.CheckResult) error {
	out, ok := make([]archiveFileJSON, len(results)), true
	t := c.Table([]string{"file", "entries", "orders", "size", "SHA-256", "verdict"}, "entries", "orders", "size")
	for i := range results {
		f := &results[i]
		out[i] = archiveFileJSON{Name: f.Name, Entries: f.Entries, Orders: f.Orders, Bytes: f.Size, Digest: hex.EncodeToString(f.Digest[:])}
		if f.Header != nil {
			out[i].Tenant, out[i].Budget, out[i].Until = f.Budget.Tenant, f.Contents(), f.Until
		}
		if f.Fault != nil {
			ok, out[i].Fault = false, f.Fault.Error()
		}
		t.Row(f.Name, f.Entries, f.Orders, terminal.Bytes(f.Size), out[i].Digest, c.Colourize(terminal.Verdict(f.Fault == nil)))
	}
	return c.ShowCheck(map[string]any{"archive": terminal.Verdict(ok), "files": out}, ok, func() {
		t.Print()
		for _, f := range out {
			if f.Fault != "" {
				c.Printf("%s\n", f.Fault)
			}
		}
		c.Verdict("archive", ok)
	})
}

type archiveRead struct {
	Order       string `arg:"" help:"Order ID."`
	Tenant      string `help:"Tenant (default: ${default}, env COFFER_TENANT)." default:"default" placeholder:"NAME" empty:"specify a tenant, or omit the flag to use COFFER_TENANT or the default"`
	archiveFlag `embed:""`
}

func (archiveRead) Help() string {
	return `Shows an archived order in the format of "coffer order explain", without a server. A server
with archive.files set also finds archived orders.

An order forgets its revisions and payment IDs once all of its benefits are archived. The
commands "order find", "campaign spending" and "ledger verify", and replays to an earlier
cutoff, also read the files, and report missing files.

A wallet's statement reads the files too. With --no-archive, it opens with the balance after
the archived period, and is rejected with GONE if it names a time in that period.

Examples:
  coffer archive read o-1001 --files /var/lib/coffer/archive
  coffer archive read o-1001 --files s3://ledger/archive --tenant acme`
}

func (a *archiveRead) Run(c *cli.Context) error {
	arch, err := a.open(c)
	if err != nil {
		return err
	}
	ex, err := arch.Explain(c.Ctx, a.Tenant, a.Order)
	if err != nil {
		return err
	}
	res := convert.ExplanationOf(time.Now(), ex)
	return c.Show(res, func() { display.PrintExplanation(c, res) })
}
