package regions

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// LaneTransfer is the section of the due index that holds pending transfers to other regions.
const LaneTransfer due.Lane = schema.LaneTransfer

// RecordTransfer counts the funds that a command moves between regions and queues outgoing transfers, in the command's
// transaction. If the command is a replay, its funds are not counted again, but its transfer is queued again because
// the other region may have lost data.
func (s *Regions) RecordTransfer(tx kv.Tx, now time.Time, c *ledger.Command, replayed bool) {
	t, ok := ledger.TransferOf(c.ID)
	if !ok {
		return
	}
	other, direction := t.From, uint64(schema.DirectionReceived)
	if c.Op == ledger.OpDefund {
		other, direction = t.To, schema.DirectionSent
	}
	if !replayed {
		tx.Add(s.keys.MovedOf(c.Budget).Str(other).Uint(direction), schema.Plus(c.Amount))
	}
	if c.Op == ledger.OpDefund && !t.Recovered() { // funds that were taken over need no delivery
		s.put(tx, &region.Pending{Budget: c.Budget, Transfer: t, Amount: c.Amount, Currency: c.Currency, Sent: now, Due: now})
	}
}

// VerifyIncoming rejects an incoming transfer whose amount exceeds what the sending region reports as in transit. A
// stolen token alone thus cannot create funds, and funds taken over from a region presumed lost are not credited
// twice.
func (s *Regions) VerifyIncoming(tx kv.Tx, c *ledger.Command) error {
	t, ok := ledger.TransferOf(c.ID)
	if !ok || c.Op != ledger.OpFund || t.Recovered() {
		return nil
	}
	received := tx.Get(s.keys.MovedOf(c.Budget).Str(t.From).Uint(schema.DirectionReceived))
	sender, err := s.lastReported(tx.Snapshot(), c.Budget, t.From)
	if err != nil {
		return err
	}
	raw, _, err := received.Wait()
	if err != nil {
		return err
	}
	inTransit := max(0, sender.Sent[t.To]-schema.DecodeCount(raw))
	if c.Amount <= inTransit {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.InsufficientBudget, Field: "amount_minor", Value: strconv.FormatInt(c.Amount, 10), Limit: strconv.FormatInt(inTransit, 10),
		Requested: c.Amount, Available: inTransit, Message: fmt.Sprintf("exceeds the amount that region %s reports as in transit", t.From),
		Instead: "check that region " + t.From + " is reachable from the receiving region (coffer region list)",
	}
}

func (s *Regions) put(tx kv.Tx, transfer *region.Pending) {
	tx.Set(s.keys.Transfer(transfer), schema.EncodeTransfer(transfer))
}

// Due returns up to n of a tenant's transfers that are due, oldest first. A restored copy in standby returns none,
// because the original store sends them.
func (s *Regions) Due(ctx context.Context, tenant string, n int) (transfers []region.Pending, err error) {
	return s.transfers(ctx, s.keys.DueBy(schema.LaneTransfer, queue.Place{Tenant: tenant}, s.db.Now()), n, true)
}

// Transfers returns up to n of a tenant's pending transfers, due or not.
func (s *Regions) Transfers(ctx context.Context, tenant string, n int) ([]region.Pending, error) {
	return s.transfers(ctx, s.keys.Transfers(tenant).All(), n, false)
}

func (s *Regions) transfers(ctx context.Context, rng kv.Range, n int, skipStandby bool) (all []region.Pending, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		all = nil
		if skipStandby {
			if standby, err := s.db.InStandby(r); err != nil || standby {
				return err
			}
		}
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			transfer, err := s.keys.DecodeTransfer(row)
			if err != nil {
				return schema.Corrupt("pending transfer", err)
			}
			all = append(all, transfer)
		}
		return nil
	})
	return all, err
}

// Arrived marks a transfer as complete after the other region has confirmed it.
func (s *Regions) Arrived(ctx context.Context, transfer region.Pending) error {
	return s.finishAttempt(ctx, transfer, "", "the money has arrived")
}

// Failed records a failed delivery of a transfer and schedules a retry. It opens a case if the transfer has been
// failing for too long.
func (s *Regions) Failed(ctx context.Context, transfer region.Pending, reason string) error {
	return s.finishAttempt(ctx, transfer, reason, "")
}

// finishAttempt completes a transfer with the given resolution or, if failure is not empty, records that error and
// schedules a retry. It does nothing if another node has changed the transfer.
func (s *Regions) finishAttempt(ctx context.Context, transfer region.Pending, failure, resolution string) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		k := s.keys.Transfer(&transfer)
		if _, exists, err := tx.Get(k).Wait(); err != nil || !exists {
			return err
		}
		tx.Clear(k)
		before := transfer.Cases(now)
		if failure == "" {
			return s.cases.Change(tx, now, before, nil, resolution)
		}
		next := transfer.Failed(now, failure)
		s.put(tx, &next)
		return s.cases.Change(tx, now, nil, next.Cases(now), "")
	})
}
