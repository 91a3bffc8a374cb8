package importer

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Many systems export only the cards that have a balance. A card of 25.00 that was spent there since the first import is
// then missing from the second, and would pay another 25.00 here. But a file may also be one part of an export.

// Missing is what it means that an update lacks something. With the zero value, the import stops.
type Missing string

// Meanings of what is missing. MissingIsSpent applies only to wallets.
const (
	MissingIsKept  Missing = "keep"
	MissingIsSpent Missing = "spent"
)

// termsOfBalance lists the fields that a wallet keeps when it is emptied.
var termsOfBalance = []string{"state", "expired", "starts", "ends", "priority", "kinds", "free"}

// requireMeaningOfMissing stops an update that lacks something, unless the options say what that means.
func (f *File) requireMeaningOfMissing(found *Comparison, report *Report) {
	if found.Missing == 0 || f.opt.Missing != "" {
		return
	}
	if report.ProblemCount > 0 { // such as a damaged ID, which only seems to be missing
		return
	}

	lacks := fmt.Sprintf("the file lacks %s", found.MissingItems[0])
	if found.Missing > 1 {
		lacks += fmt.Sprintf(" and %d more", found.Missing-1)
	}

	// A file without counts of uses is no export, and only changes some codes.
	isExportOfCodes := f.opt.Kind == Codes && (f.has("used") || f.has("redeemed"))
	switch {
	case f.opt.Kind == Wallets:
		report.problem(0, lacks+", imported earlier; pass --missing spent if the old system no longer owes what is missing, or else --missing keep")
	case isExportOfCodes:
		report.problem(0, lacks+", imported earlier; list what has ended with the status inactive, and pass --missing keep for what stays valid")
	}
}

// noteKind learns from a wallet that the file lists whether that is a gift card.
func (s *sentRecords) noteKind(target *cofferv1.ImportTarget) {
	if s.has(target.GetId()) {
		s.hasCards = s.hasCards || target.GetGiftCard()
		s.hasCredit = s.hasCredit || !target.GetGiftCard()
	}
}

// planSpent sets f.spent. An export of gift cards says nothing about store credit, and the other way round.
func (f *File) planSpent(missing []*cofferv1.ImportTarget, found *Comparison, report *Report) {
	f.spent = nil
	for _, target := range missing {
		isOfFilesKind := target.GetGiftCard() && f.sent.hasCards || !target.GetGiftCard() && f.sent.hasCredit
		if !isOfFilesKind {
			found.addMissing(target)
			continue
		}

		// The server has only a hash of a grant's name.
		unnamed := ledger.OpeningKey(ledger.ParseBudget("", target.GetId()), "", "")
		lacksNamed := slices.ContainsFunc(target.GetRecordIds(), func(id string) bool { return id != unnamed && !f.sent.has(id) })
		if lacksNamed {
			report.problem(0, "the file lacks a balance of "+target.GetLabel()+" that has a grant name or was merged into it; add its earlier row with the balance 0")
			continue
		}

		balance := &cofferv1.BalanceRecord{
			Wallet: target.GetId(), Currency: target.GetCurrency(), BalanceMinor: new(int64(0)), GiftCard: target.GetGiftCard(),
		}
		f.spent = append(f.spent, &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Balance{Balance: balance}})
	}
	found.Emptied = len(f.spent)
}

// emptySpent sends f.spent, as a dry run if the report is that of one.
func (f *File) emptySpent(ctx context.Context, send Send, report *Report) error {
	for records := range slices.Chunk(f.spent, recordsPerCall) {
		res, err := send(ctx, &cofferv1.ImportRecordsRequest{Records: records, Update: true, DryRun: report.DryRun, Keep: termsOfBalance})
		if err != nil {
			return err
		}

		for i, result := range res.GetResults() {
			balance := records[i].GetBalance()
			switch result.GetOutcome() {
			case cofferv1.ImportOutcome_IMPORT_OUTCOME_UNSPECIFIED:
				report.problem(0, "missing wallet "+balance.GetWallet()+" cannot be emptied: "+reasonOf(result.GetError()))
			case cofferv1.ImportOutcome_IMPORT_OUTCOME_PENDING:
				report.Pending++
			default:
				report.noteChange(result, balance.GetCurrency())
			}
		}
	}
	return nil
}
