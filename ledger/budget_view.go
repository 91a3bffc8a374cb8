package ledger

import "time"

// BudgetView is the state that DecideBudget reads.
type BudgetView struct {
	Now time.Time
	// Budget is the target budget, and Sink is the reversal sink that the command's policy names. Each is nil if
	// absent.
	Budget, Sink *Budget
	// Limits has one element per name in Command.Limits, nil if that limit does not exist.
	Limits []*Limit
	// Buckets holds the budget's buckets, with the unallocated bucket last if it exists. It is empty for Create. For
	// Move it holds only the source and destination, if they exist.
	Buckets []*Bucket
	// Receipt is the receipt stored under the command's idempotency key, or nil.
	Receipt *BudgetReceipt
	// Grant is the receipt stored under [Command.NamedGrant], or nil.
	Grant *BudgetReceipt
	// Payment is the reservation of [Command.PayingOrder] or, for UndoVoid, the one that may have paid for Grant. It can
	// be nil.
	Payment *Reservation
	// Into is the wallet that [Command.Recipient] names, and IntoBucket its bucket. Both are nil if it is absent.
	Into       *Budget
	IntoBucket *Bucket
	// Late is set for the grant of a payment that a renewal has replaced already.
	Late *Lateness
	// Wallets is set if the budget is a wallet.
	Wallets Wallets
}

// BudgetReceipt records a budget command and its response, to make the command idempotent.
type BudgetReceipt struct {
	Op      Op
	Budget  BudgetID
	Request []byte
	// State, Totals, Epoch, Policy, Limits and Version are the original response. For a move, Totals covers only the
	// two buckets involved. Receipts written by earlier releases have no Policy, and have an Epoch only for RESHARD.
	State   BudgetState
	Totals  Balances
	At      time.Time
	Epoch   Epoch
	Policy  Policy
	Limits  []string
	Version uint64
	// Grants holds the wallet's grants after the command, or nil if it has none.
	Grants []Grant
	// Previous is the key of the previous command that changed the budget. It is empty if this command was the first
	// change or changed nothing.
	Previous string
	// Plans holds the wallet's plans after the command.
	Plans []Plan
	// Removed is the amount that a VOID_GRANT or a merge removed, that an UNDO_VOID gave back or, for a FUND, the parts
	// that were taken back.
	// Voided is set on the receipt of a FUND once its grant is voided.
	Removed int64
	Voided  bool
	// Expired is the part of Removed that has changed the breakage and no balance. It is negative if an
	// undo has restored expired credits.
	Expired int64
	// Forfeited counts the forfeited credits that a void or its undo has reached. They are not in Removed.
	Forfeited int64
	Voids     GrantVoids
	Refunds   GrantRefunds
	Returns   CardReturns
	// Effects is that of the original response.
	Effects *GrantEffects
	// Actor is the sender of the command; see [Entry.Actor].
	Actor string
}

// GrantEffects is what a command on a grant has done that its amount does not tell.
type GrantEffects struct {
	// Forgiven counts the spent and held credits that a void has taken without a debt.
	Forgiven int64
	// Unstarted counts the credits that a void has taken of a payment's month before its start.
	Unstarted int64
	// Carried and Ended divide the unspent credits of the grants that a renewal replaces. Skipped names those that it could
	// not replace.
	Carried, Ended int64
	Skipped        []string
	// Billed is the debt that an overage grant has repaid, and BilledPrice what that has sold for.
	Billed, BilledPrice int64
}

// withEffects adds effects to a decision, unless it is a rejection.
func (d BudgetDecision) withEffects(e GrantEffects) BudgetDecision {
	if d.Rejection == nil {
		d.Result.Effects, d.Receipt.Effects = &e, &e
	}
	return d
}

// BucketEntry is an entry and the bucket it goes to.
type BucketEntry struct {
	Bucket BucketID
	Entry  Entry
}

// BudgetDecision is the effect of a budget command.
type BudgetDecision struct {
	Result    Result
	Rejection *Rejection
	// Budget, if not nil, replaces the stored definition.
	Budget *Budget
	// Entries are appended to their buckets' ledgers. For Create, the buckets are new.
	Entries []BucketEntry
	// Receipt is stored under the command's key. It is nil for Create, where the budget serves as the receipt.
	Receipt *BudgetReceipt
	// Grants and Wallet, if Grants is not nil, replace those of the wallet.
	Grants []Grant
	Wallet *WalletState
	// Grant, if not nil, replaces BudgetView.Grant.
	Grant *BudgetReceipt
	// Lots, if not nil, is applied instead of Entries, Grants and Wallet.
	Lots *WalletChanges
	// CarriedLate counts the credits that have carried over into the renewal of BudgetView.Late.
	CarriedLate int64

	// prolonged is the amount of the unspent and allocated credits whose expiry changes, or that an undo gives back.
	prolonged int64
}
