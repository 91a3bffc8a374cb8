// Package hooks lets tests reach two steps inside a store, without an exported name in package store.
package hooks

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
)

// Hooks are the steps of one store. A test changes them only while no other goroutine uses that store.
type Hooks struct {
	// BeforeDecide, if set, is called before each command is decided. Tests use it to inject panics and races.
	BeforeDecide func(*ledger.Command)
	// ReturnRedemptions is what the store does with the requests for approval that have ended. A test calls it after
	// a step of its own.
	ReturnRedemptions func(context.Context, []approval.Request) error
}

// Holder holds the hooks of the store that embeds it. It has no exported field or method, so the store gains none.
type Holder struct{ hooks Hooks }

func (h *Holder) held() *Hooks { return &h.hooks }

// Of returns the hooks of a store.
func Of(store interface{ held() *Hooks }) *Hooks { return store.held() }
