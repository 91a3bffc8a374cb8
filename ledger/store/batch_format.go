package store

import (
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Nodes of an older release share the store until its format is raised. This file keeps a batch from writing what they
// cannot read.

// setFormat tells an order by which rules to decide.
func (b *batch) setFormat(o *rows.Order) {
	if b.format < schema.Format4 {
		o.History = nil
		return
	}

	o.History.Format5 = b.format >= schema.Format5
	o.History.Format6 = b.format >= schema.Format6
	o.History.Format7 = b.format >= schema.Format7
	o.History.Format8 = b.format >= schema.Format8
	o.History.Format9 = b.format >= schema.Format9
}
