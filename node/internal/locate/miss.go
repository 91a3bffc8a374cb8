package locate

import (
	"cmp"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
)

// miss is a command whose reply may be explained by its having gone to the wrong region.
type miss struct {
	command *ledger.Command
	reply   *ledger.Reply
	// sources lists the wallets and codes that were not found. If it is empty, the order was not found.
	sources []source
}

// source is a wallet or a code.
type source struct {
	wallet, code string
	// benefit is the key of the cart's benefit that names it.
	benefit string
}

func (m *miss) tenant() string { return cmp.Or(m.command.Key.Tenant, m.command.Budget.Tenant) }

// home returns the region that the command names as its order's, or "".
func (m *miss) home() string {
	return ledger.AttributeValue(m.command.Attributes, ledger.HomeAttribute)
}

// findMisses reads nothing, because every command passes here.
func findMisses(cmds []ledger.Command, replies []ledger.Reply) (misses []miss) {
	for i := range cmds {
		c, reply := &cmds[i], &replies[i]
		if reply.Err == nil {
			if foundNothing(c, &reply.Result) {
				misses = append(misses, miss{command: c, reply: reply})
			}
			continue
		}

		r, rejected := errors.AsType[*ledger.Rejection](reply.Err)
		if !rejected {
			continue
		}

		if sources := missingSources(c, r); len(sources) > 0 || missedOrder(c, r) {
			misses = append(misses, miss{c, reply, sources})
		}
	}
	return misses
}

// followsUp reports whether a command is about benefits that an earlier one has held.
func followsUp(c *ledger.Command) bool {
	return c.Key.Order != "" && !c.Op.OnBudget() && !c.Op.Opens() && c.Op != ledger.OpHoldOrder
}

func missedOrder(c *ledger.Command, r *ledger.Rejection) bool {
	class := r.Code.Info().Class
	return followsUp(c) && (class == ledger.ClassNotFound || class == ledger.ClassState)
}

// foundNothing reports whether an accepted command may have expected benefits that the order does not have.
func foundNothing(c *ledger.Command, res *ledger.Result) bool {
	if res.Order == nil {
		return followsUp(c) && res.Budget.IsZero() && res.Outcome.Bucket.Budget.IsZero()
	}
	if len(res.Order.Benefits) > 0 {
		return false
	}

	// An order without benefits is ordinary too, and so is a released one.
	switch c.Op {
	case ledger.OpHoldOrder:
		return c.Order.Revision > 1 || ledger.AttributeValue(c.Attributes, ledger.HomeAttribute) != ""
	case ledger.OpReleaseOrder:
		return lacksRevision(c, res)
	default:
		return !foundRevision(c, res) || res.Order.Revision > 1
	}
}

func lacksRevision(c *ledger.Command, res *ledger.Result) bool {
	return res.Order.Revision == 0 || res.Order.Revision < c.Order.Revision
}

// foundRevision reports whether a command has named a revision, and has acted on it.
func foundRevision(c *ledger.Command, res *ledger.Result) bool {
	return res.Order != nil && !lacksRevision(c, res) && c.Order.Revision != 0 && res.Order.Note == ""
}

// missingSources returns the wallets and codes for whose absence c was rejected with r.
func missingSources(c *ledger.Command, r *ledger.Rejection) (sources []source) {
	add := func(r *ledger.Rejection, benefit string, budget ledger.BudgetID, code string) {
		switch {
		case r.Code == ledger.CodeRefused && r.CodeReason == ledger.CodeUnknown && code != "":
			sources = append(sources, source{code: code, benefit: benefit})
		case r.Code == ledger.BudgetNotFound && !budget.IsZero():
			sources = append(sources, source{wallet: budget.String(), benefit: benefit})
		}
	}

	if c.Op != ledger.OpHoldOrder {
		add(r, "", c.Budget, c.Code)
		return sources
	}

	for _, refusal := range r.Refusals {
		for i := range c.Order.Benefits {
			if b := &c.Order.Benefits[i]; b.Key == refusal.Benefit {
				add(refusal.Rejection, b.Key, b.Budget, b.Code)
			}
		}
	}
	return sources
}
