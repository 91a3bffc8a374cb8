package ledger

import (
	"strconv"
	"strings"
)

// CauseLowBalance starts the cause of a wallet's alert, which no command writes and which so has no receipt.
const CauseLowBalance = KeyThreshold + "balance:"

// Alerted records which low-balance alerts a wallet has given since its last grant.
type Alerted struct{ Holds, Spending bool }

// AlertCheck is what has happened to a wallet since its balance was last compared with its alert.
type AlertCheck struct {
	Before Balances
	// Granted is set if credits have arrived, and Changed if the threshold is new.
	Granted, Changed bool
}

// Observe notes an entry of the wallet.
func (c *AlertCheck) Observe(e *Entry) {
	if e.Delta.Funded > 0 && (e.Type == EntryFund || e.Type == EntryIssue || e.Type == EntryUndoVoid) {
		c.Granted = true
	}
}

// unspent returns the balance that the wallet would have if its holds were released.
func (b Balances) unspent() int64 { return b.Available + b.Reserved }

// Alert returns the entry to append to a wallet after a decision, or nil, and records it in the wallet's state. An
// automatic top-up buys credits on each alert, so holds and spending each cause at most one between two grants.
func (b *Budget) Alert(wallet *Bucket, c AlertCheck) *Entry {
	limit := b.Policy.AlertBelow
	if limit == 0 || b.State == BudgetClosed {
		return nil
	}

	var stored Alerted
	if wallet.Wallet != nil {
		stored = wallet.Wallet.Alerted
	}
	alerted := stored
	if c.Granted || c.Changed {
		alerted = Alerted{}
	}

	fell := func(from, to int64) bool { return to < limit && (from >= limit || c.Changed) }
	bySpending := !alerted.Spending && fell(c.Before.unspent(), wallet.unspent())
	byHolds := !alerted.Holds && fell(c.Before.Available, wallet.Available) && wallet.unspent() >= limit
	alerted.Spending = alerted.Spending || bySpending
	alerted.Holds = alerted.Holds || bySpending || byHolds

	if alerted != stored {
		wallet.Wallet = wallet.Wallet.clone()
		wallet.Wallet.Alerted = alerted
	}
	if !bySpending && !byHolds {
		return nil
	}
	return &Entry{Seq: wallet.Seq + 1, Type: EntryThreshold, After: wallet.Balances, Cause: CauseLowBalance + itoa(limit)}
}

// ReachedBy returns "holds" for a low-balance alert that releasing the wallet's holds would end, "spending" for another
// one, and "" for any other entry.
func (e *Entry) ReachedBy() string {
	text, isAlert := strings.CutPrefix(e.Cause, CauseLowBalance)
	limit, err := strconv.ParseInt(text, 10, 64)

	switch {
	case e.Type != EntryThreshold || !isAlert || err != nil:
		return ""
	case e.After.unspent() >= limit:
		return "holds"
	}
	return "spending"
}
