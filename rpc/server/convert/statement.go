package convert

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// StatementOf converts a page of a wallet's statement. next is the next page's token.
func StatementOf(v *views.Statement, next string) *cofferv1.StatementResponse {
	m := &cofferv1.StatementResponse{
		Wallet: v.Wallet.ID.String(), Currency: v.Wallet.Currency, FromTime: Timestamp(v.From), CutoffTime: Timestamp(v.Cutoff),
		OpeningBalanceMinor: v.Opening.Available, ClosingBalanceMinor: v.Closing.Available,
		Rows: make([]*cofferv1.StatementRow, len(v.Rows)), NextPageToken: next, Snapshot: v.Snapshot, ArchiveOmitted: v.ArchiveOmitted,
	}

	for i := range v.Rows {
		e := &v.Rows[i]
		m.Rows[i] = &cofferv1.StatementRow{
			Time: Timestamp(e.Time), Type: entryTypes.To(e.Type), JobId: e.Order, Attempt: e.Attempt, AmountMinor: e.Delta.Available,
			BalanceMinor: e.After.Available, EntrySeq: e.Seq, RefersTo: e.RefersTo, Cause: e.Cause, Grants: grantSharesOf(v.Grants[e.Seq]),
			Attributes: attributesMessage(v.Attributes[e.Seq]), Kind: rowKindOf(&e.Entry), Usage: UsageMessage(new(v.Usage[e.Seq])),
		}
		if e.Peer != nil {
			m.Rows[i].OtherWallet = e.Peer.Budget.String()
		}
	}

	for _, t := range v.Totals {
		m.Totals = append(m.Totals, &cofferv1.StatementTotal{
			Date: t.Date, Value: t.Value, Count: t.Count, SpentMinor: t.Spent, Usage: UsageMessage(&ledger.ModelUsage{Tokens: t.Tokens}),
		})
	}

	for _, day := range v.Days {
		f := report.RollForward(day.Opening, day.Closing, day.Expired)
		m.Days = append(m.Days, &cofferv1.StatementDay{
			Date: day.Date, SpentMinor: f.Spent, RefundedMinor: f.Refunded, FundedMinor: f.Funded, ExpiredMinor: f.Expired, BalanceMinor: f.Closing,
		})
	}
	return m
}

// rowKinds holds the kind of each type of entry whose meaning does not depend on its other fields.
var rowKinds = map[ledger.EntryType]cofferv1.StatementRowKind{
	ledger.EntryFund:      cofferv1.StatementRowKind_STATEMENT_ROW_KIND_GRANT,
	ledger.EntryIssue:     cofferv1.StatementRowKind_STATEMENT_ROW_KIND_GRANT,
	ledger.EntryCharge:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_CHARGE,
	ledger.EntrySettle:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_CHARGE,
	ledger.EntryCommit:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_CHARGE,
	ledger.EntryReclaim:   cofferv1.StatementRowKind_STATEMENT_ROW_KIND_CHARGE,
	ledger.EntryReinstate: cofferv1.StatementRowKind_STATEMENT_ROW_KIND_CHARGE,
	ledger.EntryRefund:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_REFUND,
	ledger.EntryReverse:   cofferv1.StatementRowKind_STATEMENT_ROW_KIND_REFUND,
	ledger.EntryHold:      cofferv1.StatementRowKind_STATEMENT_ROW_KIND_HOLD,
	ledger.EntryReserve:   cofferv1.StatementRowKind_STATEMENT_ROW_KIND_HOLD,
	ledger.EntryAdjust:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_HOLD,
	ledger.EntryRelease:   cofferv1.StatementRowKind_STATEMENT_ROW_KIND_RELEASE,
	ledger.EntryExpire:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_RELEASE,
	ledger.EntryBreakage:  cofferv1.StatementRowKind_STATEMENT_ROW_KIND_EXPIRY,
	ledger.EntryRollover:  cofferv1.StatementRowKind_STATEMENT_ROW_KIND_ROLLOVER,
	ledger.EntryVoid:      cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID,
	ledger.EntryUndoVoid:  cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID_UNDONE,
	ledger.EntryDefund:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_WITHDRAWAL,
	ledger.EntryMoveIn:    cofferv1.StatementRowKind_STATEMENT_ROW_KIND_TRANSFER,
	ledger.EntryMoveOut:   cofferv1.StatementRowKind_STATEMENT_ROW_KIND_TRANSFER,
}

func rowKindOf(e *ledger.Entry) cofferv1.StatementRowKind {
	gains := e.Delta.Available > 0
	isFunding := e.Type == ledger.EntryFund || e.Type == ledger.EntryDefund

	switch {
	case isFunding && e.Peer != nil:
		return crossingKind(e.Cause, gains)
	case (isFunding || e.Type == ledger.EntryVoid) && ledger.IsOpeningKey(e.Cause):
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_IMPORT
	case e.OfOverage():
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_OVERAGE
	case e.Type == ledger.EntryBreakage && gains:
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_RESTORED
	}
	return rowKinds[e.Type]
}

// crossingKind names credits that pass between two wallets. A void reaches credits that were transferred by bringing them
// back first, which is a transfer only for the wallet of the grant. Its undo does the opposite.
func crossingKind(cause string, gains bool) cofferv1.StatementRowKind {
	switch command, _, _ := strings.Cut(cause, ":"); {
	case command == "merge":
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_MERGE
	case command == "void" && !gains:
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID
	case command == "undo_void" && gains:
		return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID_UNDONE
	}
	return cofferv1.StatementRowKind_STATEMENT_ROW_KIND_TRANSFER
}
