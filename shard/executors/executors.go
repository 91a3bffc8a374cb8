// Package executors assembles the inner half of the chain of executors, between a node's services and its store. Four
// wrappers lead to package shard. From the outside in:
//
//	record  logs duplicate and rejected commands                                   Chain.Clients enters here
//	intake  schedules an order's pending facts after one of its commands succeeds  Chain.Internal enters here
//	orders  drives commands on whole orders through their phases                   facts enter here
//	meter   counts commands, including each phase and step of an order
//	shard   admits, routes and batches commands, and has the store commit them     forwarded commands enter here
//
// The outer half belongs to a call, so package rpc/server stacks it on Chain.Clients, in newExecutorChain. Its five wrappers
// name the region of a misdirected command, make new carts wait during an overload, name the caller in each command,
// stop repairs that are no longer needed, and mark the spending that a store in standby refuses.
//
// Pricing is no wrapper. The handler of HoldCart prices a cart with rpc/server/internal/pricing, and the chain gets a HoldOrder.
package executors

import (
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/orders"
	"github.com/coffer-ledger/coffer/shard/record"
)

// Config configures a Chain.
type Config struct {
	Shard shard.Config
	Facts facts.Config
	// Meter, if not nil, wraps the innermost executor.
	Meter func(facts.Executor) facts.Executor
}

// DefaultConfig returns the default settings, without a meter.
func DefaultConfig() Config {
	return Config{Shard: shard.DefaultConfig(), Facts: facts.DefaultConfig()}
}

// Chain holds the two entrances of the chain, and the components behind them.
type Chain struct {
	// Clients runs the commands of API calls.
	Clients facts.Executor
	// Internal runs the commands of scanners, payments and sagas. Their duplicates are routine, so it records none.
	Internal facts.Executor

	Record *record.Record
	Facts  *facts.Intake
	Orders *orders.Executor
	Shard  *shard.Executor
}

// New returns a chain that ends in st. It starts nothing: the caller runs Record and Facts, and drains Shard.
func New(cfg Config, st *store.Store, log zerolog.Logger) (c Chain, err error) {
	if c.Shard, err = shard.New(cfg.Shard, st); err != nil {
		return Chain{}, err
	}

	var metered facts.Executor = c.Shard
	if cfg.Meter != nil {
		metered = cfg.Meter(c.Shard)
	}

	c.Orders = orders.New(metered, st)

	if c.Facts, err = facts.New(cfg.Facts, st.Due, c.Orders, log.With().Str("part", "facts").Logger()); err != nil {
		return Chain{}, err
	}
	c.Internal = c.Facts.Wrap(c.Orders)

	c.Record = record.New(st.Calls, st.Now, log.With().Str("part", "record").Logger())
	c.Record.KeepRefusals(st)
	c.Clients = c.Record.Wrap(c.Internal)
	return c, nil
}
