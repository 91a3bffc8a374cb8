package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// changeReplaces appends what each line of a pending edit replaces, which format 11 adds. p may be nil.
func (e *enc) changeReplaces(p *order.Change) {
	e.tagged(orderReplaces, p != nil && p.Command.Order.ReplacesLines(), func() {
		for _, l := range p.Command.Order.Lines {
			e.strs(l.Replaces.IDs())
		}
	})
}

func (d *dec) changeReplaces(p *order.Change) {
	if p == nil {
		return
	}

	d.tagged(orderReplaces, func() {
		lines := p.Command.Order.Lines
		for i := range lines {
			lines[i].Replaces = ledger.ScopeOf(d.strs(ledger.MaxQuoteLines))
		}
	})
}
