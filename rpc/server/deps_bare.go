package server

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/shard"
)

// BareDeps returns the dependencies of a server that has a store and an executor but no node, as in the benchmark of the
// RPC stack and in tests. Such a server knows no other region, logs no refusals and wakes no event stream. Calls that
// need Facts, Payments, Sagas or SinkDrivers fail with INTERNAL, unless the caller sets those fields.
func BareDeps(st *store.Store, exec Executor) Deps {
	return Deps{
		Store:    st,
		Executor: exec,
		Shard:    noLoad{},
		CallLog:  noCallLog{},

		Facts:        struct{ Facts }{},
		Payments:     struct{ Payments }{},
		Sagas:        struct{ Sagas }{},
		EventSignals: noSignals{},
		SinkDrivers:  struct{ SinkDrivers }{},

		Sharing: noRegions{},
		Locator: noRegions{},

		Node:    BareNode{Maintainer: st.Auditor()},
		Archive: noArchive{},
	}
}

// BareNode is a Node that is always ready, and belongs to no cluster.
type BareNode struct {
	Maintainer
	// Reported is the result of Status.
	Reported Status
}

// Status implements Node.
func (n BareNode) Status(context.Context) Status { return n.Reported }

// Ready implements Node.
func (BareNode) Ready() bool { return true }

// Cluster implements Cluster.
func (n BareNode) Cluster(context.Context) (ClusterStatus, error) {
	return ClusterStatus{NodeID: n.Reported.NodeID}, nil
}

// Drain implements Cluster.
func (BareNode) Drain(_ context.Context, node string, _ bool) (ClusterNode, error) {
	return ClusterNode{}, NodeMissing(node)
}

// GoLive implements Cluster.
func (BareNode) GoLive(context.Context, bool) (wasStandby bool, err error) { return false, nil }

// noLoad is a Shard that has no load, and skips no benefit.
type noLoad struct{}

func (noLoad) Loads(ledger.BudgetID) map[uint16]shard.BucketLoad { return nil }
func (noLoad) MaybeSkipBenefit(*ledger.Command, *ledger.Reply)   {}

// noCallLog is a CallLog that records nothing.
type noCallLog struct{}

func (noCallLog) RefusedCheck(store.CodeQuery, *ledger.Rejection)  {}
func (noCallLog) UnmetInCart(ledger.OrderKey, []string)            {}
func (noCallLog) RefusedInCart(*ledger.Command, *ledger.Rejection) {}
func (noCallLog) FlushOrder(context.Context, string, string)       {}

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
