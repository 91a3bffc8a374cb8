package fact

import (
	"crypto/sha256"
	"fmt"
)

// OfMisdirected returns the fact that keeps a provider's report about another region's order, until that region has
// heard it too. ref is the ID of the payment or refund.
func OfMisdirected(tenant, order string, kind Kind, ref string, revision uint64) Fact {
	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%d/%d/%s/%s", kind, revision, len(order), order, ref))
	id := ID{Tenant: tenant, Source: SourcePayment, Event: fmt.Sprintf("%x-misdirected", digest[:16])}

	return Fact{ID: id, Kind: kind, Order: order, Ref: ref, Revision: revision}.Normalize()
}

func (f *Fact) isMisdirected() bool {
	return f.Source == SourcePayment && f.ID == OfMisdirected(f.Tenant, f.Order, f.Kind, f.Ref, f.Revision).ID
}

// planMisdirected never applies f, because only the order's region can.
func (p *planner) planMisdirected(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: f.State, Code: f.Code, Reason: f.Reason}
	if !p.view.Now.Before(f.Deadline) {
		v.State = Exception
	}
	return v
}
