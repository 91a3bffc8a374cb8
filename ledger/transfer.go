package ledger

import (
	"fmt"
	"strings"
)

// HomeAttribute is the attribute that names an order's home region. For a multi-region budget, only that region can
// open attempts, so no order is held in two regions and a customer's usage is counted in one place.
const HomeAttribute = "home"

// MaxRegionBytes is the maximum length of a region name.
const MaxRegionBytes = 32

// maxTransferID leaves room in an idempotency key for the names of two regions.
const maxTransferID = MaxIDBytes - len(KeyTransfer) - 2*MaxRegionBytes - 2

// CheckRegion validates a region name.
func CheckRegion(field, name string) *Rejection {
	ok := name != "" && len(name) <= MaxRegionBytes && !strings.ContainsFunc(name, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-'
	})
	if ok {
		return nil
	}
	return Invalid(field, Excerpt(name), fmt.Sprintf("1 to %d lower-case letters, digits and hyphens, such as eu-west", MaxRegionBytes), "is not a valid region name")
}

// Transfer identifies a movement of a shared budget's funds between regions: a DEFUND in the source and a FUND in the
// destination, with the same idempotency key. Either ledger therefore shows the counterpart, and retries cannot
// deliver the money twice.
type Transfer struct{ From, To, ID string }

// recoveryPrefix starts the IDs of transfers that take over a lost region's funds.
const recoveryPrefix = "recovered-"

// Recovery returns the transfer with which a region takes over a lost region's share of a budget. before is the total
// already received from that region. If the lost region returns, it writes the funds off with a matching DEFUND, which
// is not delivered again.
func Recovery(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: recoveryPrefix + transferSuffix(b, before)}
}

// rebalancePrefix starts the IDs of automatic transfers.
const rebalancePrefix = "level-"

// Levelling returns an automatic rebalancing transfer. before is the total already sent to that region, which makes
// each plan take effect once.
func Levelling(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: rebalancePrefix + transferSuffix(b, before)}
}

// RemainderTransfer returns the transfer of the amount that a region still owes after its funds were partly taken over.
func RemainderTransfer(b BudgetID, from, to string, before int64) Transfer {
	return Transfer{From: from, To: to, ID: "rest-" + transferSuffix(b, before)}
}

// transferSuffix makes a transfer ID unique per budget, because a tenant's budgets share one key space.
func transferSuffix(b BudgetID, before int64) string {
	return fmt.Sprintf("%016x-%d", Hash64(0, b.Tenant, b.Funder, b.Key), before)
}

// Recovered reports whether the funds were taken over from a lost region rather than sent.
func (t Transfer) Recovered() bool { return strings.HasPrefix(t.ID, recoveryPrefix) }

// Key returns the idempotency key of both commands.
func (t Transfer) Key() string { return KeyTransfer + t.From + ">" + t.To + ":" + t.ID }

// Check validates the transfer's regions and ID.
func (t Transfer) Check() *Rejection {
	r := CheckRegion("from_region", t.From)
	if r == nil {
		r = CheckRegion("to_region", t.To)
	}
	switch {
	case r != nil:
		return r
	case t.From == t.To:
		return Invalid("to_region", t.To, "another region", "is the source region")
	case len(t.ID) > maxTransferID:
		return Invalid("idempotency_key", Excerpt(t.ID), fmt.Sprintf("1 to %d bytes", maxTransferID), "is too long for a transfer")
	}
	return checkID("idempotency_key", t.ID)
}

// TransferOf parses the idempotency key of a transfer. It returns false for other keys.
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

// isManualTransfer reports whether an operator sends funds to another region or takes over a lost region's funds.
// Unlike automatic transfers, these can require approval. The key alone is not enough to tell, because an operator
// may reuse an automatic transfer's key to resend funds that the destination lost.
func (c *Command) isManualTransfer() bool {
	t, ok := TransferOf(c.ID)
	switch {
	case !ok:
		return false
	case t.Recovered():
		return c.Op == OpFund
	default:
		return c.Op == OpDefund && (c.By.Person != "" || !strings.HasPrefix(t.ID, rebalancePrefix))
	}
}

// checkTransfer rejects a FUND whose destination, or a DEFUND whose source, is not the budget's region.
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
	r := &Rejection{Code: WrongRegion, Field: field, Value: Excerpt(region), Limit: b.Policy.Region, Message: "is not the local region of " + b.label()}
	if b.Policy.Region == "" {
		r.Message = "is not a region of " + b.label() + ", which is a single-region budget"
		r.Instead = "set the budget's region first (coffer budget update --region)"
	}
	return r
}

// checkHomeRegion rejects an order on a multi-region budget if its home attribute is missing or names another region.
func (b *Budget) checkHomeRegion(attributes []Attribute) *Rejection {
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
				Message: "is not the local region, which has its own share of " + b.label(),
			}
		}
	}
	r := Invalid("attributes."+HomeAttribute, "", "the name of a region", "is missing: several regions share "+b.label())
	r.Instead = "set the attribute home to the customer's region, and keep it the same on retries; this region is " + b.Policy.Region
	return r
}

// checkRegionChange rejects a region on a wallet, and any change to a region once it is set. prev is the previous
// region.
func (b *Budget) checkRegionChange(prev string) *Rejection {
	switch {
	case b.Kind == KindWallet && b.Policy.Region != "":
		return Invalid("policy.region", b.Policy.Region, "none", "is not supported for a wallet, which belongs to a single region")
	case prev != "" && b.Policy.Region != prev:
		return Invalid("policy.region", Excerpt(b.Policy.Region), prev, "cannot be changed, because other regions identify the share by it")
	}
	return nil
}
