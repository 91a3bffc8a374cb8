package simulation

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// account is the ground truth about one order or charge, as its customer experienced it.
type account struct {
	id, customer string
	site         *site
	opened       time.Time
	// received is what the customer got and kept, by the budget or wallet that has to pay for it.
	received map[string]int64
	// incidents lists what went wrong for the customer. If empty, the ledger must be exact and no case may be open.
	incidents []incident
	// aged is true if an update came so late that the account may already have been archived.
	aged bool
	// ended is true if the ledger learned the outcome long before the holds were due, so none may expire.
	ended bool
	// byHand is true if the account has a case that only manual bookkeeping settles.
	byHand bool
	// unjudged is true if the ledger rejected the outcome as too old, so the caller knows of the difference.
	unjudged bool
	// missed holds the calls that the shop should have sent.
	missed []func(*agent)
	// due has what the ledger said was due for each revision of a solo.
	due map[uint64]*int64
	// books is the ledger's view before the repairs.
	books books
}

// incident is an event in the outside world that the ledger may be unable to settle by itself.
type incident struct {
	name string
	// kinds lists the case kinds that the incident justifies. If required is not 0, one must be open with that
	// amount.
	kinds    []string
	required int64
	// short and over allow the ledger to have spent less or more than the customer received, if a case reports it.
	short, over bool
}

// afterArchive is the incident for an aged account that was in fact archived.
var afterArchive = incident{
	name: "news after archiving", kinds: []string{"FACT_EXCEPTION", "PAID_NOT_COMMITTED", "REFUND_NOT_REVERSED"}, short: true, over: true,
}

func (a *agent) openAccount(id string) *account {
	acc := &account{id: id, site: a.site, opened: a.now(), received: map[string]int64{}, due: map[uint64]*int64{}}
	a.accounts = append(a.accounts, acc)
	return acc
}

func (acc *account) suffer(i incident) {
	acc.site.tell(acc.id, "(incident: %s)", i.name)
	acc.incidents = append(acc.incidents, i)
}

// forget withdraws an incident whose consequences are gone.
func (acc *account) forget(i incident) {
	acc.incidents = slices.DeleteFunc(acc.incidents, func(other incident) bool { return other.name == i.name })
}

// touch records that the ledger has just received an update for the account.
func (acc *account) touch() { acc.aged = acc.aged || acc.site.now().Sub(acc.opened) >= retention }

// books is the ledger's view of an account.
type books struct {
	spent         map[string]int64
	held, expired bool
	archived      bool
}

func (a *agent) booksOf(acc *account) books {
	a = a.at(acc.site)
	b := books{spent: map[string]int64{}}
	for _, r := range read(a, explainOrder, acc.id).GetReservations() {
		if r.GetCommittedMinor() > 0 {
			b.spent[r.GetBudget()] += r.GetCommittedMinor() - r.GetReversedMinor()
		}
		b.held = b.held || r.GetHeldMinor() > 0
		b.expired = b.expired || r.GetState() == cofferv1.ReservationState_RESERVATION_STATE_EXPIRED
		b.archived = b.archived || a.features["archive"] && a.isArchived(r)
	}
	return b
}

func explainOrder(c *api, ctx context.Context, id string) (*cofferv1.ExplainOrderResponse, error) { //nolint:revive // the shape of a method expression
	res, err := c.ExplainOrder(ctx, id, "")
	if client.ReasonOf(err) == ledger.ReservationNotFound {
		return nil, nil // an order without benefits
	}
	return res, err
}

// isArchived reports whether a command on a reservation would be rejected as too old.
func (a *agent) isArchived(r *cofferv1.Reservation) bool {
	command := &cofferv1.Command{Command: &cofferv1.Command_Release{Release: &cofferv1.ReleaseRequest{OrderId: r.GetOrderId(), BenefitKey: r.GetBenefitKey()}}}
	if r.GetBenefitKey() == "$job" {
		command.Command = &cofferv1.Command_ReleaseHold{ReleaseHold: &cofferv1.ReleaseHoldRequest{JobId: r.GetOrderId()}}
	}
	preview := read(a, (*api).Preview, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: command}})
	return preview.GetResult().GetError().GetDetail().GetReason() == string(ledger.Gone)
}

// openCases lists the open cases of the agent's site.
func (a *agent) openCases() []*cofferv1.Case {
	return read(a, (*api).ListCases, &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: 1000}).GetCases()
}

// casesByOrder groups the open cases of all sites, and fails the seed for those that concern no account.
func (a *agent) casesByOrder() map[string][]*cofferv1.Case {
	byOrder := map[string][]*cofferv1.Case{}
	for _, s := range a.sites {
		for _, c := range a.at(s).openCases() {
			byOrder[c.GetOrderId()] = append(byOrder[c.GetOrderId()], c)
			if !slices.ContainsFunc(a.accounts, func(acc *account) bool { return acc.id == c.GetOrderId() }) {
				a.fail(c.GetSubject(), "case %s is open and concerns no customer: %s", c.GetCaseId(), c.GetEvidence())
			}
		}
	}
	return byOrder
}

// judge compares every account with the ledger, before the operator has repaired anything.
func (a *agent) judge() {
	a.countSharedFiles()
	cases := a.casesByOrder()
	for _, acc := range a.accounts {
		b, open := a.booksOf(acc), cases[acc.id]
		acc.books = b
		a.counts["cases"] += len(open)
		if b.archived {
			a.counts["archived orders"]++
			if acc.aged {
				acc.suffer(afterArchive)
				acc.byHand = acc.byHand || len(open) > 0
			}
		}
		if b.held || b.expired && acc.ended {
			a.fail(acc.id, "a hold outlived the order (still held: %t, left to expire: %t)", b.held, b.expired)
		}
		if !acc.unjudged {
			a.judgeMoney(acc, b, open)
		}
		a.judgeCases(acc, open)
	}
}

// judgeMoney accepts a difference only in a direction that an incident explains, and if open cases cover its amount.
func (a *agent) judgeMoney(acc *account, b books, open []*cofferv1.Case) {
	for _, budget := range differing(acc.received, b.spent) {
		excess := b.spent[budget] - acc.received[budget]
		explained := slices.ContainsFunc(acc.incidents, func(i incident) bool { return excess > 0 && i.over || excess < 0 && i.short })
		covered := int64(0)
		for _, c := range open {
			if c.GetBudget() == budget || c.GetBudget() == "" {
				covered += c.GetAmountMinor()
			}
		}
		switch {
		case !explained:
			a.fail(acc.id, "%s has spent %d, but the customer received %d", budget, b.spent[budget], acc.received[budget])
		case covered < max(excess, -excess):
			a.fail(acc.id, "%s has spent %d, the customer received %d, and open cases cover only %d of the difference: %v",
				budget, b.spent[budget], acc.received[budget], covered, caseIDs(open))
		}
	}
}

// judgeCases requires an incident for every case, and a case for every incident that cannot go unnoticed.
func (a *agent) judgeCases(acc *account, open []*cofferv1.Case) {
	// A payout still counts after some benefits have been archived, but its return cannot. That leaves the order underpaid.
	awaitsArchivedReturn := slices.ContainsFunc(open, func(c *cofferv1.Case) bool {
		return strings.HasPrefix(c.GetEvidence(), "REFUND_SUCCEEDED") && strings.Contains(c.GetEvidence(), "moved to archive file")
	})

	for _, c := range open {
		hasIncident := slices.ContainsFunc(acc.incidents, func(i incident) bool { return slices.Contains(i.kinds, c.GetKind()) })
		followsReturn := c.GetKind() == "UNDERPAID" && awaitsArchivedReturn
		if !hasIncident && !followsReturn {
			a.fail(acc.id, "case %s is open without cause: %s", c.GetCaseId(), c.GetEvidence())
		}
	}
	for _, i := range acc.incidents {
		reports := func(c *cofferv1.Case) bool {
			return slices.Contains(i.kinds, c.GetKind()) && (i.required == anyAmount || c.GetAmountMinor() == i.required)
		}
		if i.required != 0 && !slices.ContainsFunc(open, reports) {
			a.fail(acc.id, "no open case reports the incident %q with amount %d; open: %v", i.name, i.required, caseIDs(open))
		}
	}
}

// anyAmount requires a case whatever its amount.
const anyAmount = -1

// judgeRepaired requires an exact ledger and no open case, now that the operator has applied every suggested repair.
func (a *agent) judgeRepaired() {
	cases := a.casesByOrder()
	spent := map[*site]map[string]int64{}
	for _, s := range a.sites {
		spent[s] = map[string]int64{}
	}
	for _, acc := range a.accounts {
		truth := acc.received
		if len(acc.incidents) > 0 { // the other accounts were exact, and the totals below detect any change
			truth = a.booksOf(acc).spent
		}
		for budget, amount := range truth {
			spent[acc.site][budget] += amount
		}
		if acc.byHand {
			continue
		}
		for _, budget := range differing(acc.received, truth) {
			a.fail(acc.id, "after all repairs %s has spent %d, but the customer received %d", budget, truth[budget], acc.received[budget])
		}
		for _, c := range cases[acc.id] {
			a.fail(acc.id, "after all repairs case %s is still open: %s", c.GetCaseId(), c.GetEvidence())
		}
	}
	for _, s := range a.sites {
		for _, name := range slices.Sorted(maps.Keys(spent[s])) {
			b := a.at(s).balances(name)
			if net := b.GetCommittedMinor() - b.GetReversedMinor(); net != spent[s][name] || b.GetReservedMinor() != 0 {
				a.fail(name, "in %s it has spent %d and holds %d, but its customers received %d", s.name, net, b.GetReservedMinor(), spent[s][name])
			}
		}
	}
}

func (a *agent) balances(budget string) *cofferv1.Balances {
	return read(a, (*api).GetBudget, budget).GetBudget().GetBalances()
}

// differing returns the sorted keys whose values differ; a missing key counts as 0.
func differing(x, y map[string]int64) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(x)), maps.Keys(y))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(k string) bool { return x[k] == y[k] })
}

func caseIDs(cases []*cofferv1.Case) (ids []string) {
	for _, c := range cases {
		ids = append(ids, c.GetCaseId())
	}
	return ids
}

func (a *agent) countSharedFiles() {
	for _, s := range a.sites {
		for _, name := range s.files.List() {
			f, err := s.files.Open(context.Background(), name)
			if err == nil && f.Header().Shared != nil && f.Header().Shared.Wallets > 1 {
				a.counts["files with several wallets"]++
			}
		}
	}
}
