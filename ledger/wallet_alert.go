package ledger

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// CauseLowBalance starts the cause of a wallet's alert, which no command writes and which so has no receipt.
const CauseLowBalance = KeyThreshold + "balance:"

// causeRefusal is the cause of the alert on a refused hold or charge.
const causeRefusal = CauseLowBalance + "refusal"

// MoreAlerts holds a wallet's further thresholds, the highest first, and then zeros. A value is never
// modified. Its methods accept nil, which stands for none.
type MoreAlerts [3]int64

// NewMoreAlerts returns the given thresholds, each once, or nil.
func NewMoreAlerts(thresholds []int64) (*MoreAlerts, *Rejection) {
	const field = "more_alerts_below_minor"

	var more MoreAlerts
	distinct := slices.Compact(slices.Sorted(slices.Values(thresholds)))
	switch {
	case len(distinct) == 0:
		return nil, nil
	case len(distinct) > len(more):
		return nil, Invalid(field, strconv.Itoa(len(distinct)), "up to "+strconv.Itoa(len(more)), "exceeds the maximum count")
	case distinct[0] <= 0:
		return nil, checkAmount(field, distinct[0])
	}

	slices.Reverse(distinct)
	copy(more[:], distinct)
	return &more, nil
}

func (m *MoreAlerts) check() *Rejection {
	sorted, r := NewMoreAlerts(m.List())
	if r == nil && !slices.Equal(sorted.List(), m.List()) {
		return Invalid("more_alerts_below_minor", m.String(), "each once, the highest first", "is repeated or out of order")
	}
	return r
}

// List returns the thresholds without the zeros.
func (m *MoreAlerts) List() (thresholds []int64) {
	if m == nil {
		return nil
	}

	for _, threshold := range m {
		if threshold != 0 {
			thresholds = append(thresholds, threshold)
		}
	}
	return thresholds
}

func (m *MoreAlerts) String() string {
	var texts []string
	for _, threshold := range m.List() {
		texts = append(texts, itoa(threshold))
	}
	return strings.Join(texts, ",")
}

// thresholds returns all thresholds of a wallet, the highest first.
func (p *Policy) thresholds() []int64 {
	all := p.MoreAlerts.List()
	if p.AlertBelow != 0 && !slices.Contains(all, p.AlertBelow) {
		all = append(all, p.AlertBelow)
	}

	slices.SortFunc(all, func(a, b int64) int { return cmp.Compare(b, a) })
	return all
}

// Alerted records which alerts a wallet has given since its last grant.
type Alerted struct {
	// Spending is for Policy.AlertBelow. Holds keeps release 0.9.0 from alerting on a hold.
	Holds, Spending bool
	// More has an element for each of Policy.MoreAlerts.
	More    [len(MoreAlerts{})]bool
	Refusal bool
}

// has reports whether a threshold of the policy has alerted.
func (a *Alerted) has(p *Policy, threshold int64) bool {
	i := slices.Index(p.MoreAlerts.List(), threshold)
	return threshold == p.AlertBelow && a.Spending || i >= 0 && a.More[i]
}

func (a *Alerted) add(p *Policy, threshold int64) {
	if threshold == p.AlertBelow {
		a.Holds, a.Spending = true, true
	}
	if i := slices.Index(p.MoreAlerts.List(), threshold); i >= 0 {
		a.More[i] = true
	}
}

// AlertCheck is what has happened to a wallet since its balance was last compared with its thresholds.
type AlertCheck struct {
	Before Balances
	// Former is the policy that an update has replaced, or nil.
	Former *Policy
	// Granted is set if credits have arrived, and Refused if a hold or a charge has found too few.
	Granted, Refused bool
	// SpentByMerged is what a wallet that was merged into this one has spent. The entries of that are in the merged wallet.
	SpentByMerged int64
}

// Observe notes an entry of the wallet.
func (c *AlertCheck) Observe(e *Entry) {
	if e.Delta.Funded > 0 && (e.Type == EntryFund || e.Type == EntryIssue || e.Type == EntryUndoVoid) {
		c.Granted = true
	}
}

// unspent returns the balance that the wallet would have if its holds were released.
func (b Balances) unspent() int64 { return b.Available + b.Reserved }

func (b Balances) spent() int64 { return b.Committed - b.Reversed }

// spentBelow reports whether spending has left the wallet below a threshold. If 500 of 700 credits have expired, the next
// call that costs anything shows that the customer works on, and alerts for a threshold of 300.
//
// A call holds 900 of 1,000 credits, which expire meanwhile. It costs 1, and the other 899 are written off. That is no
// reason to charge the customer's card for a top-up.
func (c *AlertCheck) spentBelow(after Balances, threshold int64) bool {
	before := c.Before.unspent()
	spent := after.spent() - c.Before.spent() + c.SpentByMerged
	return spent > 0 && before-spent < threshold && after.unspent() < threshold
}

// Alerts returns the entries to append to a wallet after a decision, and records them in the wallet's state. An automatic
// top-up buys credits on an alert, so each threshold, and a refusal, causes at most one between two grants.
func (b *Budget) Alerts(wallet *Bucket, c AlertCheck) (entries []Entry) {
	p, former := &b.Policy, cmp.Or(c.Former, &b.Policy)
	thresholds := p.thresholds()
	if len(thresholds) == 0 || b.State == BudgetClosed {
		return nil
	}

	alert := func(cause string) {
		seq := wallet.Seq + uint64(len(entries)) + 1
		entries = append(entries, Entry{Seq: seq, Type: EntryThreshold, After: wallet.Balances, Cause: cause})
	}

	var stored, earlier, next Alerted
	if wallet.Wallet != nil {
		stored = wallet.Wallet.Alerted
	}
	if !c.Granted && len(former.thresholds()) > 0 {
		earlier = stored
	}

	for _, threshold := range thresholds {
		isNew := c.Former != nil && !slices.Contains(former.thresholds(), threshold)

		switch {
		case earlier.has(former, threshold):
			next.add(p, threshold)
		case c.spentBelow(wallet.Balances, threshold), isNew && wallet.unspent() < threshold:
			next.add(p, threshold)
			alert(CauseLowBalance + itoa(threshold))
		}
	}

	next.Refusal = earlier.Refusal || c.Refused
	if c.Refused && !earlier.Refusal {
		alert(causeRefusal)
	}

	if next != stored {
		wallet.Wallet = wallet.Wallet.clone()
		wallet.Wallet.Alerted = next
	}
	return entries
}

// TopUpDue reports whether an automatic top-up should buy credits for a wallet now.
//
// A wallet of 700 with a threshold of 300 loses 500 to an expiry. Its customer may have left, so a top-up waits for an alert.
func (b *Budget) TopUpDue(wallet *Bucket) bool {
	thresholds := b.Policy.thresholds()
	if len(thresholds) == 0 || b.State != BudgetOpen || wallet.Wallet == nil {
		return false
	}

	lowest, alerted := slices.Min(thresholds), &wallet.Wallet.Alerted
	hasAlerted := alerted.has(&b.Policy, lowest) || alerted.Refusal
	return hasAlerted && wallet.unspent() < lowest
}

// RefusesWork reports whether d is the first rejection of a hold or a charge c for a lack of credits, and not its replay.
func (d *Decision) RefusesWork(c *Command) bool {
	isNewWork := c.Op == OpHold || c.Op == OpCharge
	return isNewWork && d.Rejection != nil && d.Rejection.Code == InsufficientBudget && d.Attempt != nil
}

// ReachedBy returns what has caused a wallet's alert: "spending", a "refusal" or, before release 0.10.0, "holds". It
// returns "" for any other entry.
func (e *Entry) ReachedBy() string {
	text, isAlert := strings.CutPrefix(e.Cause, CauseLowBalance)
	limit, err := strconv.ParseInt(text, 10, 64)

	switch {
	case e.Type != EntryThreshold:
		return ""
	case e.Cause == causeRefusal:
		return "refusal"
	case !isAlert || err != nil:
		return ""
	case e.After.unspent() >= limit:
		return "holds"
	}
	return "spending"
}
