// Package bare stands in for the parts of a node that an API server needs, in tests and in the benchmark of the RPC stack.
package bare

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard"
)

// Deps returns the dependencies of a server that has a store and an executor but no node. Such a server knows no other
// region, logs no refusals and wakes no event stream. Calls that need Facts, Payments, Sagas or SinkDrivers fail with
// INTERNAL, unless the caller sets those fields.
func Deps(st *store.Store, exec server.Executor) server.Deps {
	return server.Deps{
		Store:    st,
		Executor: exec,
		Shard:    noLoad{},
		CallLog:  noCallLog{},

		Facts:        struct{ server.Facts }{},
		Payments:     struct{ server.Payments }{},
		Sagas:        struct{ server.Sagas }{},
		EventSignals: noSignals{},
		SinkDrivers:  struct{ server.SinkDrivers }{},

		Sharing: noRegions{},
		Locator: noRegions{},

		Node:    loneNode{Maintainer: st.Auditor()},
		Archive: noArchive{},
	}
}

// loneNode is a Node that is always ready, and belongs to no cluster.
type loneNode struct{ server.Maintainer }

func (loneNode) Status(context.Context) server.Status { return server.Status{} }

func (loneNode) Ready() bool { return true }

func (loneNode) Cluster(context.Context) (server.ClusterStatus, error) {
	return server.ClusterStatus{}, nil
}

func (loneNode) Drain(_ context.Context, node string, _ bool) (server.ClusterNode, error) {
	return server.ClusterNode{}, server.NodeMissing(node)
}

func (loneNode) GoLive(context.Context, bool) (wasStandby bool, err error) { return false, nil }

// noLoad is a Shard that has no load, and skips no benefit.
type noLoad struct{}

func (noLoad) Loads(ledger.BudgetID) map[uint16]shard.BucketLoad { return nil }
func (noLoad) MaybeSkipBenefit(*ledger.Command, *ledger.Reply)   {}

// noCallLog is a CallLog that records nothing.
type noCallLog struct{}

func (noCallLog) RefusedCheck(store.CodeQuery, *ledger.Rejection)         {}
func (noCallLog) MissedInCart(ledger.OrderKey, iter.Seq2[string, string]) {}
func (noCallLog) RefusedInCart(*ledger.Command, *ledger.Rejection)        {}
func (noCallLog) FlushOrder(context.Context, string, string)              {}

// noSignals is an EventSignals that never signals.
type noSignals struct{}

func (noSignals) Wait(uint64) <-chan struct{} { return nil }

// noArchive is an Archive that would move nothing.
type noArchive struct{}

func (noArchive) Forecast(context.Context) (archiver.Forecast, error) {
	return archiver.Forecast{}, nil
}

// noRegions is a Sharing and a Locator that knows no other region.
type noRegions struct{}

var errNoRegions = errors.New("this server knows no regions")

func (noRegions) Refresh(context.Context, ledger.BudgetID, string) error     { return nil }
func (noRegions) Sync(context.Context, ledger.BudgetID, string) error        { return nil }
func (noRegions) Redirect(context.Context, []ledger.Command, []ledger.Reply) {}
func (noRegions) CheckSale(context.Context, ledger.BudgetID, string) error   { return nil }
func (noRegions) CheckFunding(context.Context, *ledger.Command) error        { return nil }

func (noRegions) ConfirmTerms(context.Context, ledger.BudgetID, ledger.Changes) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) ConfirmState(context.Context, ledger.BudgetID) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) ConfirmLimit(context.Context, string, string) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) ConfirmCode(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) ConfirmRevocation(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) ShareCode(context.Context, ledger.BudgetID, string) (confirmed, unconfirmed []string, err error) {
	return nil, nil, nil
}

func (noRegions) Histories(context.Context, ledger.BudgetID, []time.Time, []string) (*region.Histories, error) {
	return nil, errNoRegions
}

func (noRegions) Answer(context.Context, string, *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error) {
	return nil, errNoRegions
}
