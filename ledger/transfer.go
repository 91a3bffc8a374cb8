package ledger

import (
	"fmt"
	"strings"
)

// HomeAttribute is the attribute of orders that names the region where an order belongs. Where several regions
// share a budget, that one alone takes what opens an attempt, so that no order is held in two of them, and all
// that a customer does counts in one place.
const HomeAttribute = "home"

// MaxRegionBytes is the longest name of a region.
const MaxRegionBytes = 32

// maxTransferID leaves room in an idempotency key for the names of two regions.
const maxTransferID = MaxIDBytes - len(KeyTransfer) - 2*MaxRegionBytes - 2

// CheckRegion refuses what is no name of a region.
func CheckRegion(field, name string) *Rejection {
	ok := name != "" && len(name) <= MaxRegionBytes && !strings.ContainsFunc(name, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-'
	})
	if ok {
		return nil
	}
	return invalid(field, clip(name), fmt.Sprintf("1 to %d small letters, digits and hyphens, such as eu-west", MaxRegionBytes), "is no name of a region")
}

// Transfer names money of a shared budget that goes from one region to another: a DEFUND in the one and a FUND in the
// other, under the same key. So whoever reads either ledger sees where it went, and it arrives once, however often it
// is sent.
type Transfer struct{ From, To, ID string }

// recovered begins the ids of transfers that a lost region never sent.
const recovered = "recovered-"

// Recovery names the transfer by which a region takes over what a lost one had of a budget: the next after it has had so
// much from there. If the lost one ever returns, it gives the money up by a DEFUND of the same kind, which sends nothing.
func Recovery(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: recovered + next(b, before)}
}

// levelled begins the ids of transfers that a node plans by itself.
const levelled = "level-"

// Levelling names the transfer by which a region sends a part of a budget to where it is spent: the next after it has
// sent so much there. So the same plan is carried out once.
func Levelling(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: levelled + next(b, before)}
}

// Rest names the transfer of what has not come yet of money from a region that was taken over in part.
func Rest(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: "rest-" + next(b, before)}
}

// next tells transfers of a budget from those of the tenant's others, whose keys are in the same place.
func next(b BudgetID, before int64) string {
	return fmt.Sprintf("%016x-%d", Hash64(0, b.Tenant, b.Funder, b.Key), before)
}

// Recovered reports whether the money was taken over, and never sent.
func (t Transfer) Recovered() bool { return strings.HasPrefix(t.ID, recovered) }

// Key is the idempotency key of both commands.
func (t Transfer) Key() string { return KeyTransfer + t.From + ">" + t.To + ":" + t.ID }

// Check refuses names that no transfer can have.
func (t Transfer) Check() *Rejection {
	r := CheckRegion("from_region", t.From)
	if r == nil {
		r = CheckRegion("to_region", t.To)
	}
	switch {
	case r != nil:
		return r
	case t.From == t.To:
		return invalid("to_region", t.To, "another region", "is where the money is")
	case len(t.ID) > maxTransferID:
		return invalid("idempotency_key", clip(t.ID), fmt.Sprintf("1 to %d bytes", maxTransferID), "is too long for a transfer")
	}
	return checkID("idempotency_key", t.ID)
}

// TransferOf reads the key of a command on a budget; false where it moves nothing between regions.
func TransferOf(key string) (t Transfer, ok bool) {
	rest, ok := strings.CutPrefix(key, KeyTransfer)
	if !ok {
		return t, false
	}
	regions, id, ok := strings.Cut(rest, ":")
	if !ok {
		return t, false
	}
	t.ID = id
	t.From, t.To, ok = strings.Cut(regions, ">")
	return t, ok
}

// transfersByHand reports whether a person sends money to another region, or takes over what a lost one had. Other people
// may have to agree to that, while a node that moves money by itself asks nobody. The key alone does not tell them apart:
// a person may use the key of a levelling, to send again what the other region has lost.
func (c *Command) transfersByHand() bool {
	t, ok := TransferOf(c.ID)
	switch {
	case !ok:
		return false
	case t.Recovered():
		return c.Op == OpFund
	default:
		return c.Op == OpDefund && (c.By.Person != "" || !strings.HasPrefix(t.ID, levelled))
	}
}

// checkTransfer refuses money that was meant for another region's share, or comes from one.
func (b *Budget) checkTransfer(c *Command) *Rejection {
	t, ok := TransferOf(c.ID)
	if !ok {
		return nil
	}
	field, region := "to_region", t.To
	if c.Op == OpDefund {
		field, region = "from_region", t.From
	}
	if region == b.Policy.Region {
		return t.Check()
	}
	r := &Rejection{Code: WrongRegion, Field: field, Value: clip(region), Limit: b.Policy.Region, Message: "has another share of " + b.named()}
	if b.Policy.Region == "" {
		r.Message = "has no part in " + b.named() + ", which is of one region"
		r.Instead = "say which region's share the budget is here (coffer budget update --region)"
	}
	return r
}

// checkHome refuses an order that belongs to another region, or does not say where it belongs.
func (b *Budget) checkHome(attributes []Attribute) *Rejection {
	if b.Policy.Region == "" {
		return nil
	}
	for _, a := range attributes {
		switch {
		case a.Name != HomeAttribute:
		case a.Value == b.Policy.Region:
			return nil
		default:
			return &Rejection{
				Code: WrongRegion, Field: "attributes." + HomeAttribute, Value: a.Value, Limit: b.Policy.Region,
				Message: "is another region: this one has a share of its own of " + b.named(),
			}
		}
	}
	r := invalid("attributes."+HomeAttribute, "", "the name of a region", "is missing: several regions share "+b.named())
	r.Instead = "send the attribute home with the name of the customer's region, and the same one with each retry; this region is " + b.Policy.Region
	return r
}

// checkShare refuses a region that a budget cannot have. was is the one that it had.
func (b *Budget) checkShare(was string) *Rejection {
	switch {
	case b.Kind == KindWallet && b.Policy.Region != "":
		return invalid("policy.region", b.Policy.Region, "none", "is for budgets of orders, and a wallet is of one region")
	case was != "" && b.Policy.Region != was:
		return invalid("policy.region", clip(b.Policy.Region), was, "is not what other regions know the share by")
	}
	return nil
}
