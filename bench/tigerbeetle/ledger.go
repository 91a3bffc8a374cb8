package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	tb "github.com/tigerbeetle/tigerbeetle-go"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/ledger"
)

// externalAccount funds budgets and receives benefit payments.
var externalAccount = tb.ToUint128(1)

// ledgerID is the TigerBeetle ledger ID of all accounts and transfers. It is also used for their required Code field.
const ledgerID = 1

// tbLedger implements bench.Ledger on TigerBeetle.
type tbLedger struct {
	client  tb.Client
	version string
}

func newTBLedger(client tb.Client, version string) (*tbLedger, error) {
	b := &tbLedger{client, version}
	return b, b.createAccount(tb.Account{ID: externalAccount})
}

func (b *tbLedger) createAccount(a tb.Account) error {
	a.Ledger, a.Code = ledgerID, ledgerID
	results, err := b.client.CreateAccounts([]tb.Account{a})
	if err != nil {
		return fmt.Errorf("create account: %w", err)
	}
	if len(results) != 1 || results[0].Status != tb.AccountCreated {
		return fmt.Errorf("create account: %v", results)
	}
	return nil
}

// Engine implements bench.Ledger.
func (b *tbLedger) Engine() string { return b.version + ", one replica, synced, over loopback" }

// Make implements bench.Ledger.
func (b *tbLedger) Make(_ context.Context, id ledger.BudgetID, funded int64) error {
	account := accountOf(id)
	if err := b.createAccount(tb.Account{ID: account, Flags: tb.AccountFlags{DebitsMustNotExceedCredits: true}.ToUint16()}); err != nil {
		return err
	}
	replies := b.send([]tb.Transfer{{ID: tb.ID(), DebitAccountID: externalAccount, CreditAccountID: account, Amount: tb.ToUint128(uint64(funded)), Ledger: ledgerID, Code: ledgerID}})
	return replies[0].Err
}

// Do implements bench.Ledger.
func (b *tbLedger) Do(_ context.Context, cmds []ledger.Command) []bench.Reply {
	transfers := make([]tb.Transfer, len(cmds))
	for i := range cmds {
		transfers[i] = transferOf(&cmds[i])
	}
	return b.send(transfers)
}

// send creates transfers and returns one reply per transfer.
func (b *tbLedger) send(transfers []tb.Transfer) []bench.Reply {
	replies := make([]bench.Reply, len(transfers))
	results, err := b.client.CreateTransfers(transfers)
	if err == nil && len(results) != len(transfers) {
		err = fmt.Errorf("%d transfers returned %d results", len(transfers), len(results))
	}
	for i := range replies {
		r := &replies[i]
		switch {
		case err != nil:
			r.Code, r.Err = ledger.OutcomeUnknown, err
		case results[i].Status == tb.TransferExceedsCredits:
			r.Code = ledger.InsufficientBudget
		case results[i].Status != tb.TransferCreated && results[i].Status != tb.TransferExists:
			r.Code, r.Err = ledger.Internal, fmt.Errorf("%v", results[i].Status)
		default:
			r.Replayed = results[i].Status == tb.TransferExists
		}
	}
	return replies
}

// Balances implements bench.Ledger.
func (b *tbLedger) Balances(_ context.Context, id ledger.BudgetID) (ledger.Balances, error) {
	accounts, err := b.client.LookupAccounts([]tb.Uint128{accountOf(id)})
	if err != nil {
		return ledger.Balances{}, err
	}
	if len(accounts) != 1 {
		return ledger.Balances{}, fmt.Errorf("budget %s has %d accounts", id, len(accounts))
	}
	a := &accounts[0]
	s := ledger.Balances{Funded: amountOf(a.CreditsPosted), Reserved: amountOf(a.DebitsPending), Committed: amountOf(a.DebitsPosted)}
	s.Available = s.Funded - s.Reserved - s.Committed
	return s, nil
}

func amountOf(v tb.Uint128) int64 {
	low, _ := v.Uint64()
	return int64(low)
}

func accountOf(id ledger.BudgetID) tb.Uint128 { return uint128(hash(id.Key), 0) }

// transferOf converts a reserve or a hold to a pending transfer. A commit posts all of it, and a settle a part, which
// frees the rest.
func transferOf(c *ledger.Command) tb.Transfer {
	// TigerBeetle is fastest with increasing IDs, so build the ID from the last ten digits of the order's name. They
	// are the order's index within the round.
	prefixLen := len(c.Key.Order) - 10
	n, _ := strconv.ParseUint(c.Key.Order[prefixLen:], 10, 64) // cannot fail: every order name ends in ten digits
	round := hash(c.Key.Order[:prefixLen])
	reserveID := uint128(round, 2*n)

	amount := tb.ToUint128(uint64(c.Amount))
	if c.Op == ledger.OpCommit {
		amount = tb.AmountMax
	}

	if c.Op == ledger.OpCommit || c.Op == ledger.OpSettle {
		return tb.Transfer{
			ID: uint128(round, 2*n+1), PendingID: reserveID, Amount: amount, Ledger: ledgerID, Code: ledgerID,
			Flags: tb.TransferFlags{PostPendingTransfer: true}.ToUint16(),
		}
	}
	return tb.Transfer{
		ID: reserveID, DebitAccountID: accountOf(c.Budget), CreditAccountID: externalAccount, Amount: amount,
		Timeout: uint32(c.TTL / time.Second), Ledger: ledgerID, Code: ledgerID, Flags: tb.TransferFlags{Pending: true}.ToUint16(),
	}
}

func hash(s string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(s)) // never fails
	return h.Sum64()
}

// uint128 combines two 64-bit halves.
func uint128(high, low uint64) tb.Uint128 {
	var b [16]byte
	binary.LittleEndian.PutUint64(b[:8], low)
	binary.LittleEndian.PutUint64(b[8:], high)
	return tb.BytesToUint128(b)
}
