package blackbox

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// auditGrowth is how much more the audit may read for each wallet than at the first size. Larger numbers make longer keys.
const auditGrowth = 1.1

// timeAudits prints the median of three audits. It has no limit, because the time depends on how much of the store
// fits into the engine's cache.
func (w *largeTenant) timeAudits() {
	times := []time.Duration{w.audit(), w.audit(), w.audit()}
	slices.Sort(times)

	w.figure("median audit", "%.1f s", times[1].Seconds())
}

// audit runs one audit beside checkouts, and requires that it passes.
func (w *largeTenant) audit() (took time.Duration) {
	phases := map[string]time.Duration{}
	checkouts := w.besideCheckouts(func() {
		start, last := time.Now(), time.Now()
		report, err := w.client(0).Audit(w.Context(), func(p *cofferv1.AuditProgress) {
			phases[p.GetPhase()] += time.Since(last).Round(10 * time.Millisecond)
			last = time.Now()
		})
		took = time.Since(start)

		w.check(err)
		for _, c := range report.GetChecks() {
			if c.GetProblems() > 0 {
				w.Errorf("the audit fails %s: %q", c.GetName(), c.GetExamples())
			}
		}
		w.figure("audit", "ok: %t; %d entries; %v", report.GetOk(), report.GetEntries(), phases)
	})

	w.figure("audit", "%.1f s; beside %d checkouts", took.Seconds(), checkouts)
	return took
}

// countAudit judges what an audit reads. It stops the nodes meanwhile, because an embedded store has one process at a time.
func (w *largeTenant) countAudit(firstPerWallet map[string]float64) {
	w.stop()
	defer w.start()

	engine, prefix := w.openEngine()
	defer engine.Close()

	counter := kvtest.Counting(engine)
	st, err := store.Open(w.Context(), counter, store.Options{Prefix: prefix, ReadOnly: true})
	w.check(err)
	report, err := st.Auditor().Audit(w.Context(), nil)
	w.check(err)
	if !report.OK() {
		w.Error("the audit of the stopped store fails")
	}

	judge := func(what string, total int64) {
		perWallet := float64(total) / float64(w.wallets)
		w.judge(what, "%.2f a wallet", perWallet, auditGrowth*firstPerWallet[what], "")
		firstPerWallet[what] = cmp.Or(firstPerWallet[what], perWallet)
	}
	judge("audit's reads", counter.Counts().Reads())
	judge("audit's rows", counter.Counts().RowsRead)
	judge("audit's bytes", counter.BytesRead())
}
