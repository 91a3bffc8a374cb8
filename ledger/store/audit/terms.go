package audit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// walletGrant is a grant in a wallet's snapshot.
type walletGrant struct {
	wallet *bucketAudit
	*ledger.Grant
	sum *grantSum
	// derived is set if no FUND of the wallet has created the grant's lot, and extended if the lot's expiry was changed.
	derived, extended bool
	// awaited is set for the awaitedGrant of its wallet, and due if the expiry index must list the grant.
	awaited, due bool
}

// hasReceipt reports whether a FUND of its wallet created the grant.
func (g *walletGrant) hasReceipt() bool { return !g.sum.issued && !g.derived }

// awaitedGrant is a grant whose receipt the scan of all receipts has yet to confirm. Most wallets have one grant, and
// looking up each receipt would take longer than replaying the wallets. The grant's other terms are in the cut's rules.
type awaitedGrant struct {
	key     uint64 // the short fingerprint of the receipt's key, or 0
	expires int64  // in Unix milliseconds, or 0
}

// collectTerms leaves a grant's receipt to confirmGrant if the cut has room, and all else to screenTerms.
func (p *pageAudit) collectTerms(g walletGrant) {
	k := g.wallet
	fitsCut := k.awaited.key == 0 && len(g.Kinds) == 0 && !g.extended && k.Amendment(g.Seq) == nil
	if g.hasReceipt() && fitsCut {
		rules := p.rules.of(k.cut)
		rules.grantPriority, rules.grantFree = g.Priority, g.Free
		k.rules = p.rules.number(rules)
		k.awaited = awaitedGrant{p.commandFingerprint(ledger.EntryFund, g.Key).short(), schema.UnixMilli(g.Expires)}
		g.awaited = true
	}

	if g.hasReceipt() && !g.awaited || g.due {
		p.grants = append(p.grants, g)
	}
}

// confirmGrant ends the wait for a grant if rc, which has the given command fingerprint, created it.
func (c *cut) confirmGrant(terms rules, command fingerprint, rc *ledger.BudgetReceipt) {
	if c.awaited.key != command.short() {
		return
	}

	g := ledger.Grant{Priority: terms.grantPriority, Free: terms.grantFree}
	if c.awaited.expires != 0 {
		g.Expires = time.UnixMilli(c.awaited.expires)
	}
	if rc.CreatedGrant(&g, time.Time{}) {
		c.awaited = awaitedGrant{}
	}
}

// screenTerms doubts the wallets of the collected grants whose terms seem wrong. A refund may have extended them.
func (p *pageAudit) screenTerms(ctx context.Context) error {
	for grants := range slices.Chunk(p.grants, rowsPerTx) {
		if err := p.s.db.Read(ctx, func(r kv.Reader) error { return p.s.doubtTerms(r, grants) }); err != nil {
			return err
		}
	}

	p.grants = nil
	return nil
}

func (s *Auditor) doubtTerms(r kv.Reader, grants []walletGrant) error {
	receipts, due := make([]kv.Value, len(grants)), make([]kv.Rows, len(grants))
	for i, g := range grants {
		if g.hasReceipt() && !g.awaited {
			receipts[i] = r.Get(s.keys.Receipt(g.wallet.ID.Budget.Tenant, g.Key))
		}
		if g.due {
			due[i] = s.readDue(r, g.wallet.ID, schema.DueSecond(g.Expires))
		}
	}

	for i, g := range grants {
		k := g.wallet
		if receipts[i] != nil {
			rc, err := awaitReceipt(receipts[i], k.ID.Budget.Tenant)
			if err != nil && !schema.IsCorrupt(err) {
				return err
			}
			k.doubted = k.doubted || err != nil || rc == nil || !g.matches(rc)
		}

		if due[i] != nil {
			indexed, err := awaitDueItem(due[i], schema.DueGrants)
			if err != nil {
				return err
			}
			k.doubted = k.doubted || !indexed
		}
	}
	return nil
}

// matches reports whether the grant has the terms of its receipt, apart from later changes of its expiry.
func (g *walletGrant) matches(rc *ledger.BudgetReceipt) bool {
	amendment := g.wallet.Amendment(g.Seq)
	withinGrace := !g.Expires.IsZero() && !g.Expires.After(g.sum.refundExpiry)
	amended := amendment != nil && (amendment.Voided || amendment.Expires.Equal(g.Expires) || withinGrace)

	original := *g.Grant
	if g.extended || amended {
		original.Expires = rc.GrantExpiry()
	}
	return rc.Budget == g.wallet.ID.Budget && rc.CreatedGrant(&original, g.sum.refundExpiry)
}

// checkTerms compares the terms of grants with the commands that created them, and checks that their expiries are
// indexed.
func (a *audit) checkTerms(ctx context.Context, grants []walletGrant) error {
	violations, err := db.ReadEach(ctx, a.s.db, grants, rowsPerTx, func(r kv.Reader, g walletGrant) (string, error) {
		violation, err := a.validateTerms(r, g)
		if schema.IsCorrupt(err) {
			return schema.Unwrapped(err).Error(), nil
		}
		return violation, err
	})
	for i, violation := range violations {
		if violation != "" {
			g, id := grants[i], grants[i].wallet.ID.Budget
			a.report(checkGrants, "grant %d (%s) of wallet %s of tenant %s %s", g.Seq, g.Key, id, id.Tenant, violation)
		}
	}
	return err
}

func (a *audit) validateTerms(r kv.Reader, g walletGrant) (string, error) {
	k := g.wallet
	if g.hasReceipt() {
		rc, err := awaitReceipt(r.Get(a.s.keys.Receipt(k.ID.Budget.Tenant, g.Key)), k.ID.Budget.Tenant)
		if err != nil || rc == nil {
			return "has no receipt", err
		}
		if !g.matches(rc) {
			return "has terms that differ from its receipt", nil
		}
	}
	if g.Expires.IsZero() {
		return "", nil
	}
	indexed, err := a.isIndexed(r, k.ID, ledger.Due{Seq: g.Seq, At: g.Expires})
	if err != nil || indexed {
		return "", err
	}
	return fmt.Sprintf("expires at %s but is missing from the expiry index (remedy: coffer expiry rebuild)", formatMillis(schema.UnixMilli(g.Expires))), nil
}

// awaitReceipt waits for the receipt of a budget command. It returns nil if there is none.
func awaitReceipt(v kv.Value, tenant string) (*ledger.BudgetReceipt, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	rc, err := schema.DecodeBudgetReceipt(tenant, raw)
	return rc, schema.CorruptIf("budget receipt", err)
}

// isIndexed reports whether a grant's expiry or a plan's renewal has a row in the expiry index. It also returns true
// if the wallet's current row no longer has that due time.
func (a *audit) isIndexed(r kv.Reader, id ledger.BucketID, due ledger.Due) (bool, error) {
	indexed, err := a.s.hasDueItem(r, id, schema.DueSecond(due.At), schema.DueGrants)
	if err != nil || indexed {
		return indexed, err
	}

	raw, err := db.RequireRow(r.Get(a.s.keys.Bucket(id)), "bucket "+id.String())
	if err != nil {
		return false, err
	}
	current, err := schema.DecodeBucket(id, raw)
	return err != nil || !slices.ContainsFunc(current.DueTimes(), due.Equal), nil //nolint:nilerr // its page reports an unreadable row
}
