package ledger

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// lotRows implements [Wallets] in memory, for a tenant with one wallet.
type lotRows struct{ stored lots.Changes }

func (r *lotRows) apply(c *lots.Changes) {
	if r.stored.Lots == nil {
		r.stored.Lots, r.stored.Pages = map[lots.Place]*lots.Lot{}, map[lots.PageID][]*lots.Debt{}
	}

	maps.Copy(r.stored.Lots, c.Lots)
	maps.Copy(r.stored.Pages, c.Pages)
	r.stored.Links = append(r.stored.Links, c.Links...)
}

func (*lotRows) Wallet(name string) (*Budget, *Bucket, bool) {
	panic("the harness has no second wallet: " + name)
}

// copies returns the lots in the selected rows.
func (r *lotRows) copies(selected func(lots.Place) bool) (found []lots.Lot) {
	for place, l := range r.stored.Lots {
		if l != nil && selected(place) {
			own := *l
			own.Voided = slices.Clone(l.Voided)
			found = append(found, own)
		}
	}
	return found
}

func (r *lotRows) Lot(_ string, id lots.ID) (*lots.Lot, bool) {
	found := r.copies(func(p lots.Place) bool { return p.ID == id })
	if len(found) == 0 {
		return nil, true
	}
	return &found[0], true
}

func (r *lotRows) Queued(wallet string) ([]lots.Lot, bool) {
	return r.copies(func(p lots.Place) bool { return p.Queue == wallet }), true
}

func (r *lotRows) Spent(string) ([]lots.Lot, bool) { return r.Queued("") }

func (r *lotRows) Named(_, name string) (ids []lots.ID, read bool) {
	for _, link := range r.stored.Links {
		if link.Name == name && !slices.Contains(ids, link.ID) {
			ids = append(ids, link.ID)
		}
	}
	return ids, true
}

func (r *lotRows) Page(id lots.PageID) (page []*lots.Debt, read bool) {
	for _, d := range r.stored.Pages[id] {
		own := *d
		own.Paid = slices.Clone(d.Paid)
		page = append(page, &own)
	}
	return page, true
}
