package importer

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const targetsPerCall = 500

// List calls ImportService.ListImportTargets.
type List func(context.Context, *cofferv1.ListImportTargetsRequest) (*cofferv1.ListImportTargetsResponse, error)

// Comparison is what the store has beyond an update's file.
type Comparison struct {
	// Missing counts the wallets, codes or uses with an imported record that is still in effect and that the file lacks.
	// MissingItems describes the first thousand, and MissingTotals sums the balances of such wallets.
	Missing       int      `json:"missing"`
	MissingItems  []string `json:"missing_items,omitempty"`
	MissingTotals Totals   `json:"missing_minor,omitempty"`
	// Emptied counts the other wallets that the file lacks, which count as spent.
	Emptied int `json:"emptied,omitempty"`
	// Owed is what all of the tenant's wallets hold after the import.
	Owed Totals `json:"owed_minor,omitempty"`
}

// Compare adds to the report of Check what the store has and the file lacks, and the rows that would import something a
// second time under another ID. It reads all of the tenant's wallets, codes or usage, unless a first import has no such risk.
func (f *File) Compare(ctx context.Context, list List, send Send, report *Report) error {
	if report.ProblemCount > 0 || !f.opt.Update && !f.sent.fragile {
		return nil
	}

	kinds := map[Kind]cofferv1.ImportKind{Codes: cofferv1.ImportKind_IMPORT_KIND_CODES, Usage: cofferv1.ImportKind_IMPORT_KIND_USAGE}
	req := &cofferv1.ListImportTargetsRequest{Kind: kinds[f.opt.Kind], Budget: f.opt.Budget, PageSize: targetsPerCall}
	found := Comparison{MissingTotals: Totals{}, Owed: Totals{}}
	var missing []*cofferv1.ImportTarget // of wallets
	for more := true; more; more = req.PageToken != "" {
		page, err := list(ctx, req)
		if err != nil {
			return err
		}

		for _, target := range page.GetTargets() {
			f.findLookalikes(target, report)
			f.findRenamedBalance(target, report)
			f.sent.noteKind(target)

			if target.GetCurrency() != "" {
				found.Owed[target.GetCurrency()] += target.GetBalanceMinor()
			}
			switch {
			case !f.lacks(target):
			case f.opt.Missing == MissingIsSpent:
				missing = append(missing, target)
			default:
				found.addMissing(target)
			}
		}
		req.PageToken = page.GetNextPageToken()
	}

	if !f.opt.Update {
		return nil
	}

	f.planSpent(missing, &found, report)
	f.requireMeaningOfMissing(&found, report)
	err := f.emptySpent(ctx, send, report)

	f.comparison = found
	report.setComparison(found)
	return err
}

// lacks reports whether the file lacks one of a target's records.
func (f *File) lacks(target *cofferv1.ImportTarget) bool {
	// An erasure, or a caller of the API, stores uses that no file can name.
	if f.opt.Kind == Usage && len(target.GetId()) != 2*usageIDBytes {
		return false
	}
	return slices.ContainsFunc(target.GetRecordIds(), func(id string) bool { return !f.sent.has(id) })
}

func (c *Comparison) addMissing(target *cofferv1.ImportTarget) {
	label, currency := target.GetLabel(), target.GetCurrency()

	c.Missing++
	if currency != "" {
		c.MissingTotals[currency] += target.GetBalanceMinor()
		label += " with " + money.Text(target.GetBalanceMinor(), currency)
	}
	if len(c.MissingItems) < maxProblems {
		c.MissingItems = append(c.MissingItems, label)
	}
}

// findLookalikes rejects a new ID that is a damaged form of one that the file lacks.
func (f *File) findLookalikes(target *cofferv1.ImportTarget, report *Report) {
	if f.opt.KeepIDs {
		return
	}

	reject := func(likenesses []string, difference string) {
		for _, likeness := range likenesses {
			if line, ok := f.sent.fresh[f.sent.hash(likeness)]; ok {
				report.problem(int(line), fmt.Sprintf("it is new, but differs from %s only in %s, so that would exist twice; "+
					"export the column as text, or list both in the file if they are really two", target.GetLabel(), difference))
				return
			}
		}
	}

	lacked := slices.DeleteFunc(slices.Concat(target.GetRecordIds(), []string{target.GetId()}), f.sent.has)
	reject(lacked, "the leading zeros of its grant or order")
	if f.sent.has(target.GetId()) {
		return
	}

	reject(target.GetLookalikes(), "leading zeros or case")
	if f.opt.Update { // the parts of a first import may have consecutive numbers
		reject(target.GetRounded(), "digits that a spreadsheet has turned into zeros")
	}
}

// findRenamedBalance finds a wallet whose balances are named in only one of two files, and so would be added up.
func (f *File) findRenamedBalance(target *cofferv1.ImportTarget, report *Report) {
	added, ok := f.sent.raised[target.GetId()]
	isAdded := ok && !slices.Contains(target.GetRecordIds(), added.record)
	if !isAdded || !f.lacks(target) {
		return
	}

	unnamed := ledger.OpeningKey(ledger.ParseBudget("", target.GetId()), "", "")
	lacksUnnamed := slices.Contains(target.GetRecordIds(), unnamed) && !f.sent.has(unnamed)
	if added.record != unnamed && !lacksUnnamed {
		return
	}

	text := target.GetLabel() + " gets this on top of a balance that was imported under another grant name, or merged into it"
	if f.opt.Update {
		report.problem(added.line, text+"; add the earlier row with its own wallet and grant, and with the balance 0 if this one replaces it")
		return
	}

	if len(f.doubts) < maxWarnings {
		f.doubts = append(f.doubts, fmt.Sprintf("line %d: %s", added.line, text))
		report.warn(added.line, text)
	}
}
