package reviewcmd

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/evidence"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type caseExport struct {
	caseArgs `embed:""`
	Folder   string `help:"Directory to create (default: named after the case)." placeholder:"FOLDER"`
}

func (caseExport) Help() string {
	return `The directory contains the case, as shown by "coffer case get", and every stored block of
the ledgers involved. "coffer case verify" checks it on any machine. Store the fingerprint
separately: it identifies this exact export.

The export of a case in a busy bucket can be large.

Example:
  coffer case export HELD_TWICE/o-1001/coupon:SPRING --folder evidence`
}

// unsafeNameChars matches the characters that are replaced in the default directory name.
var unsafeNameChars = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

// Run exports a case. --timeout does not apply, because large ledgers take a long time to export.
func (e *caseExport) Run(c *cli.Context) error {
	folder := e.Folder
	if folder == "" {
		folder = "case-" + strings.Trim(unsafeNameChars.ReplaceAllString(e.Case, "-"), "-.")
	}
	return c.WithServer(func(_ context.Context, s *cli.Server) error {
		var w *evidence.Writer
		err := s.ExportCase(c.Ctx, e.Case, func(part *cofferv1.ExportCaseResponse) (err error) {
			if w == nil {
				if w, err = evidence.Create(folder); err != nil {
					return err
				}
			}
			return w.Add(part)
		})
		if err != nil {
			if w != nil {
				_ = os.RemoveAll(folder) // a partial export cannot be verified
			}
			return s.ExplainError(err)
		}
		fingerprint, err := w.Close()
		if err != nil {
			return err
		}
		return c.Show(map[string]string{"folder": folder, "fingerprint": fingerprint}, func() {
			c.Printf("%s\n", folder)
			c.Hintf("its fingerprint is %s\n", fingerprint)
		})
	})
}

type caseVerify struct {
	Folder string `arg:"" help:"Directory created by coffer case export."`
}

func (caseVerify) Help() string {
	return `Verifies that no file was modified, that the blocks of each ledger form an unbroken chain,
that their entries add up to the balances, and that the entries cited by the case match the
ledgers.

Example:
  coffer case verify evidence`
}

func (v *caseVerify) Run(c *cli.Context) error {
	r, err := evidence.Verify(v.Folder)
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessageWith(r.Case.GetCase(), "fingerprint", r.Fingerprint)
	}
	display.ShowCase(c, r.Case.GetCase())
	c.Printf("\n")
	t := c.Table([]string{"file", "bucket", "entries", "blocks", "last hash", "verdict"}, "blocks")
	for i := range r.Ledgers {
		l := &r.Ledgers[i]
		verdict := terminal.Verdict(l.Problem == "")
		if l.Problem != "" {
			verdict += ": " + l.Problem
		}
		t.Row(l.File, l.Bucket.String(), fmt.Sprintf("%d to %d", l.Seq-l.Entries+1, l.Seq), l.Blocks, fmt.Sprintf("%x", l.Head[:8]), verdict)
	}
	t.Print()
	c.Printf("\nno file was changed; %d of the timeline's entries are in these ledgers\nfingerprint: %s\n", r.Entries, r.Fingerprint)
	return nil
}
