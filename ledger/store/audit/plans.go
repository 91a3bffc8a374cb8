package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// walletPlan is a plan in a wallet's snapshot, with the time of its next renewal.
type walletPlan struct {
	wallet ledger.BucketID
	*ledger.Plan
	due ledger.Due
}

// visitPlans checks a wallet's periods and that its ROLLOVER entries add up to zero, and collects its plans.
func (p *pageAudit) visitPlans(k *bucketAudit) {
	if id := k.ID.Budget; k.rolledOver != 0 && k.isComplete() {
		p.report(checkGrants, "the rollovers of wallet %s of tenant %s add up to %d", id, id.Tenant, k.rolledOver)
	}
	p.checkPeriods(k)

	for i := range k.Plans() {
		p.plans = append(p.plans, walletPlan{k.ID, &k.Wallet.Plans[i], k.RenewalTime(i)})
	}
}

// checkPlans compares each collected plan with the receipt of the command that last changed it, and checks that its
// next renewal is indexed.
func (p *pageAudit) checkPlans(ctx context.Context) error {
	violations, err := db.ReadEach(ctx, p.s.db, p.plans, rowsPerTx, func(r kv.Reader, plan walletPlan) (string, error) {
		violation, err := p.validatePlan(r, plan)
		if schema.IsCorrupt(err) {
			return schema.Unwrapped(err).Error(), nil
		}
		return violation, err
	})
	for i, violation := range violations {
		if plan, id := p.plans[i], p.plans[i].wallet.Budget; violation != "" {
			p.report(checkGrants, "plan %s of wallet %s of tenant %s %s", plan.Name, id, id.Tenant, violation)
		}
	}
	return err
}

// checkPeriods checks that a wallet's plan periods are consistent, and that a plan has issued each.
func (a *audit) checkPeriods(k *bucketAudit) {
	if k.Wallet == nil {
		return
	}
	complete := k.isComplete()
	for _, p := range k.Wallet.Periods {
		validRollover := p.Room == 0 && p.Next == 0 || p.Room >= 0 && p.Next > p.Seq
		validVoid := p.Spent == 0 || p.Spent > 0 && p.Spent <= p.Granted && !p.Voided.IsZero()
		issued := k.grants[p.Seq] != nil && k.grants[p.Seq].issued
		if !validRollover || !validVoid || complete && !issued {
			id := k.ID.Budget
			a.report(checkGrants, "period %s of wallet %s of tenant %s has an impossible record: %+v", p.Key, id, id.Tenant, p)
		}
	}
}

func (a *audit) validatePlan(r kv.Reader, p walletPlan) (string, error) {
	id := p.wallet
	rc, err := awaitReceipt(r.Get(a.s.keys.Receipt(id.Budget.Tenant, p.Key)), id.Budget.Tenant)
	if err != nil || rc == nil {
		return "has no receipt", err
	}
	if rc.Budget != id.Budget || !slices.ContainsFunc(rc.Plans, func(o ledger.Plan) bool { return p.SameTerms(&o) }) {
		return "has terms that differ from its receipt", nil
	}
	if indexed, err := a.isIndexed(r, id, p.due); err != nil || indexed {
		return "", err
	}
	return "is missing from the expiry index (remedy: coffer expiry rebuild)", nil
}
