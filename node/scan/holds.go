package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// holdStates holds what the reservations say about the items of expiry rows. It lacks grants, and holds whose row is
// missing or corrupt. Their commands find out.
type holdStates map[schema.DueKey]holdState

type holdState struct {
	// bucket may differ from that of the expiry row, which a cart's holds share.
	bucket  ledger.BucketID
	expires time.Time
	settled bool
}

// outdates reports whether a row that is due at the given time has nothing to do for the hold.
//
// A hold that expires after its row is left to its later row. It could otherwise fall due after beforeExpire has seen it,
// and expire while its payment is in flight. A settled hold that is taken again gets a new row.
func (s holdState) outdates(due time.Time) bool { return s.settled || s.expires.After(due) }

// inspect lets beforeExpire extend the holds of rows that are still due, and returns the states that all then have.
// Most holds have been paid by now, and cost only the first read.
func (e *Expiry) inspect(ctx context.Context, blocks []schema.DueBlock) (holdStates, error) {
	// firstGroup never splits a row, so a group can still exceed the batch size and must be split here.
	size, states := db.BatchSize(ctx, maxCommands), holdStates{}
	for chunk := range slices.Chunk(states.due(blocks), size) {
		if err := e.readStates(ctx, chunk, states); err != nil {
			return nil, err
		}
	}

	for chunk := range slices.Chunk(states.due(blocks), size) {
		if err := e.beforeExpire(ctx, chunk); err != nil {
			return nil, fmt.Errorf("extend holds before expiry: %w", err)
		}

		ofOrders := slices.DeleteFunc(slices.Clone(chunk), func(h schema.DueKey) bool { return h.IsCharge() })
		if err := e.readStates(ctx, ofOrders, states); err != nil {
			return nil, err
		}
	}
	return states, nil
}

// due returns the items of rows that are not known to be outdated, each once.
func (states holdStates) due(blocks []schema.DueBlock) (holds []schema.DueKey) {
	listed := map[schema.DueKey]bool{}
	for _, b := range blocks {
		for _, hold := range b.Keys {
			if !listed[hold] && !states[hold].outdates(b.Due) {
				listed[hold] = true
				holds = append(holds, hold)
			}
		}
	}
	return holds
}

// readStates adds the current state of holds to states. A corrupt row fails only its own command, later.
func (e *Expiry) readStates(ctx context.Context, holds []schema.DueKey, states holdStates) error {
	holds = slices.DeleteFunc(slices.Clone(holds), func(h schema.DueKey) bool { return h.Grants() })
	if len(holds) == 0 {
		return nil
	}

	keys := make([]ledger.OrderKey, len(holds))
	for i, h := range holds {
		keys[i] = h.OrderKey
	}

	rows, err := e.idx.Locate(ctx, keys)
	if half := len(holds) / 2; schema.IsCorrupt(err) && half > 0 {
		return errors.Join(e.readStates(ctx, holds[:half], states), e.readStates(ctx, holds[half:], states))
	}
	if err != nil && !schema.IsCorrupt(err) {
		return fmt.Errorf("read holds before expiry: %w", err)
	}

	for i, row := range rows {
		if row != nil && row.Archive != 0 {
			states[holds[i]] = holdState{settled: true}
		}
		if a := row.Attempt(holds[i].Attempt); a != nil {
			states[holds[i]] = holdState{bucket: a.Leg.Bucket, expires: a.Expires, settled: a.State != ledger.StateReserved}
		}
	}
	return nil
}
