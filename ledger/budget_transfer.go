package ledger

import (
	"fmt"
	"strings"
)

// HomeAttribute is the attribute that names an order's home region. For a multi-region budget, only the home region can
// open attempts, so no order is held in two regions and a customer's usage is counted in one place.
const HomeAttribute = "home"

// MaxRegionBytes is the maximum length of a region name.
const MaxRegionBytes = 32

// maxTransferID is the maximum length of Transfer.ID. The rest of the idempotency key holds a prefix and the names of
// two regions.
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

// Transfer identifies a movement of a shared budget's funds between regions. It consists of a DEFUND in the source
// region and a FUND in the destination region, with the same idempotency key. The key links the two entries, and keeps
// a retry from delivering the money twice.
type Transfer struct{ From, To, ID string }

// recoveryPrefix starts the IDs of transfers that take over a lost region's funds.
const recoveryPrefix = "recovered-"

// Recovery returns the transfer with which a region takes over a lost region's share of a budget. priorTotal is the
// total already received from the lost region. If that region comes back, it writes the funds off with a matching
// DEFUND, and no second FUND follows.
func Recovery(b BudgetID, from, to string, priorTotal int64) Transfer {
	return Transfer{From: from, To: to, ID: recoveryPrefix + transferSuffix(b, priorTotal)}
}

// rebalancePrefix starts the IDs of automatic transfers.
const rebalancePrefix = "level-"

// Levelling returns an automatic transfer that rebalances a budget between regions. priorTotal is the total already
// sent to the destination. It is part of the ID, so planning the same transfer twice moves the money only once.
func Levelling(b BudgetID, from, to string, priorTotal int64) Transfer {
	return Transfer{From: from, To: to, ID: rebalancePrefix + transferSuffix(b, priorTotal)}
}

// RemainderTransfer returns the transfer of the amount that a region still owes after its funds were partly taken over.
// priorTotal is the total already received from that region.
func RemainderTransfer(b BudgetID, from, to string, priorTotal int64) Transfer {
	return Transfer{From: from, To: to, ID: "rest-" + transferSuffix(b, priorTotal)}
}

// transferSuffix makes a transfer ID unique per budget, because a tenant's budgets share one key space.
func transferSuffix(b BudgetID, priorTotal int64) string {
	return fmt.Sprintf("%016x-%d", Hash64(0, b.Tenant, b.Funder, b.Key), priorTotal)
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

// isManualTransfer reports whether the command is an operator's transfer of funds to another region, or an operator's
// takeover of a lost region's funds. Unlike automatic transfers, these can require approval. The sender is checked as
// well as the key, because an operator may reuse an automatic transfer's key to resend funds that the destination lost.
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
		r.Instead = "set the budget's region first (coffer campaign update --region)"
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

// checkRegionChange rejects the budget's region if the budget is a wallet, or if it changes a region that was already
// set. prev is the region before the command.
func (b *Budget) checkRegionChange(prev string) *Rejection {
	switch {
	case b.Kind == KindWallet && b.Policy.Region != "":
		return Invalid("policy.region", b.Policy.Region, "none", "is not supported for a wallet, which belongs to a single region")
	case prev != "" && b.Policy.Region != prev:
		return Invalid("policy.region", Excerpt(b.Policy.Region), prev, "cannot be changed, because other regions identify the share by it")
	}
	return nil
}
