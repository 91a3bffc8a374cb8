package explorer

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const (
	currency, planName, specialKind = "BRL", "plan", "gpu"

	day = 24 * time.Hour
	// overCommit is more than any settlement exceeds its hold by.
	overCommit = 100
)

// firstDay is when a script starts too.
var firstDay = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

var wallets = [2]ledger.BudgetID{storetest.Budget("first"), storetest.Budget("second")}

// product sends the model's events to a store.
type product struct {
	*storetest.Store
	t *testing.T
	// keys counts the idempotency keys.
	keys int
	// usesBoth is set if one wallet may get lots while the other has a plan.
	usesBoth bool
	// inCredits is set if the wallets have a custom unit.
	inCredits bool
	// hasBooks is set if the store has recorded revenue from its start.
	hasBooks bool
	// scansDaily is set if no renewal is left for a later day.
	scansDaily bool
	// charges has the key of each of the model's charges.
	charges []ledger.OrderKey
	// observe, if set, sees each command before it runs.
	observe func(ledger.Command)
	// told, if set, sees each command with its answer.
	told func(ledger.Command, error)
	// trace, if set, returns the tracing ID of the next command.
	trace func() string
}

func (p *product) do(c ledger.Command) error {
	if c.Currency != "" {
		c.Currency = p.unit()
	}
	if p.trace != nil {
		c.Correlation = p.trace()
	}
	if p.observe != nil {
		p.observe(c)
	}

	err := p.Do(c).Err
	if p.told != nil {
		p.told(c, err)
	}
	return err
}

func newProduct(t *testing.T, st *storetest.Store, s *model.State) *product {
	t.Helper()
	st.Clock.Advance(firstDay.Sub(st.Clock.Now()))

	inCredits := s.Wallets[0].InCredits
	p := &product{Store: st, t: t, inCredits: inCredits, hasBooks: !inCredits}
	for i, w := range s.Wallets {
		create := storetest.Create(wallets[i].Key, 1, ledger.Policy{
			Overdraft: int64(w.Overdraft), DebtCap: int64(w.DebtCap), RefundGrace: time.Duration(w.Grace) * day,
			SettleIntoDebt: w.SettleIntoDebt, LateCommit: ledger.LateReclaim, OverCommit: ledger.OverCommit{Amount: overCommit},
		})
		if !w.SettleIntoDebt {
			create.Policy.Zeros = ledger.ZeroSettleIntoDebt
		}
		create.Kind, create.Currency = ledger.KindWallet, p.unit()
		st.Must(create)
	}
	return p
}

// unit returns that of both wallets.
func (p *product) unit() string {
	if p.inCredits {
		return "CREDIT"
	}
	return currency
}

func timeOf(days int) time.Time {
	if days == model.Never {
		return time.Time{}
	}
	return firstDay.Add(time.Duration(days) * day)
}

// setClock lets a millisecond pass with each lot, so that the lots of different wallets have an order of age too.
func (p *product) setClock(days, lots int) {
	p.Clock.Advance(timeOf(days).Sub(p.Clock.Now()) + time.Duration(lots)*time.Millisecond)
}

// passDay leaves expiries and renewals to the next command, unless a merge could make the time of a renewal matter.
func (p *product) passDay(s *model.State) error {
	p.setClock(s.Today+1, len(s.Lots))
	for i, w := range s.Wallets {
		if p.usesBoth && w.Plan.Running && !s.Wallets[1-i].Merged {
			if err := p.do(ledger.Command{Op: ledger.OpBreakage, Budget: wallets[i]}); err != nil {
				return err
			}
			p.Clock.Advance(time.Millisecond)
		}
	}
	return nil
}

// send runs the event e of the state s, and returns its rejection.
func (p *product) send(s *model.State, e model.Event) error {
	p.setClock(s.Today, len(s.Lots))
	switch e.Kind {
	case model.PassDay:
		return p.passDay(s)
	case model.Spend, model.Deliver, model.TotalUnheld, model.Hold, model.Pay, model.Reserve:
		return p.open(len(s.Charges), e)
	case model.Settle, model.Total, model.Release, model.Expire, model.Fail, model.Reclaim, model.Refund, model.Undo:
		return p.do(p.onCharge(&s.Charges[e.Charge], e))
	default:
		return p.do(p.onWallet(s, e))
	}
}

func (p *product) newKey() string {
	p.keys++
	return "k" + strconv.Itoa(p.keys)
}

// open starts the charge with the given index. A rejection is final for its key, so each try has its own.
func (p *product) open(index int, e model.Event) error {
	c := storetest.Reserve(wallets[e.Wallet].Key, p.newKey(), int64(e.Amount))
	switch e.Kind {
	case model.Spend, model.Deliver:
		c.Op, c.Key.Benefit, c.TTL = ledger.OpCharge, ledger.ChargeBenefit, 0
		c.Delivered, c.Usage = e.Kind == model.Deliver, usageOf(e)
	case model.TotalUnheld:
		c.Op, c.Key.Benefit, c.TTL = ledger.OpSettle, ledger.ChargeBenefit, 0
		c.Stage, c.Usage = stages[e.Stage], usageOf(e)
	case model.Hold:
		c.Op, c.Key.Benefit = ledger.OpHold, ledger.ChargeBenefit
	default:
		c.Wallet = true
	}
	if e.Restricted {
		c.Attributes = []ledger.Attribute{{Name: ledger.KindAttribute, Value: specialKind}}
	}

	p.charges = append(p.charges[:index:index], c.Key)
	if err := p.do(c); err != nil || e.Kind != model.Pay {
		return err
	}
	return p.do(ledger.Command{Op: ledger.OpCommit, Key: c.Key})
}

func usageOf(e model.Event) *ledger.ModelUsage {
	if e.Usage == (model.Usage{}) {
		return nil
	}
	return &ledger.ModelUsage{Model: e.Usage.Model, Tokens: ledger.Tokens{Input: int64(e.Usage.Tokens), CostMicros: int64(e.Usage.Cost)}}
}

var (
	chargeOps = map[model.Kind]ledger.Op{
		model.Settle: ledger.OpSettle, model.Release: ledger.OpRelease, model.Expire: ledger.OpExpire,
		model.Fail: ledger.OpRefund, model.Reclaim: ledger.OpReclaimCharge, model.Refund: ledger.OpRefund, model.Total: ledger.OpSettle,
	}
	stages = map[model.Stage]ledger.Stage{model.Running: ledger.StageRunning, model.Ended: ledger.StageEnded, model.Final: ledger.StageFinal}

	orderOps = map[model.Kind]ledger.Op{
		model.Settle: ledger.OpCommit, model.Release: ledger.OpRelease, model.Expire: ledger.OpExpire,
		model.Reclaim: ledger.OpReclaim, model.Refund: ledger.OpReverse, model.Undo: ledger.OpReinstate,
	}
)

func (p *product) onCharge(charge *model.Charge, e model.Event) ledger.Command {
	c := ledger.Command{Op: chargeOps[e.Kind], Key: p.charges[e.Charge], Amount: int64(e.Amount)}
	if charge.Order {
		c.Op = orderOps[e.Kind]
	}

	switch {
	case c.Op == ledger.OpSettle:
		c.Stage, c.Usage = stages[e.Stage], usageOf(e)
	case e.Kind == model.Refund:
		c.ID = fmt.Sprint("r", charge.Refunds+1)
	case e.Kind == model.Undo:
		c.ID = fmt.Sprint("r", charge.Returns[e.Return].Refund)
	case c.Op == ledger.OpCommit && charge.Phase == model.Released && !charge.Lapsed:
		c.Op = ledger.OpReclaim // only an expired order takes a late commit
	}
	return c
}

func (p *product) onWallet(s *model.State, e model.Event) ledger.Command {
	terms := &ledger.Terms{Free: e.Free, Spent: spentRuleOf(e), Overage: e.Overage}
	c := ledger.Command{Budget: wallets[e.Wallet], ID: p.newKey(), Amount: int64(e.Amount), Terms: terms}
	if e.Price != 0 {
		c.Price = ledger.Price{Amount: int64(e.Price), Currency: currency}
	}
	if e.Lot != 0 {
		lot := &s.Lots[e.Lot-1]
		c.Budget, terms.Name = wallets[lot.Granted], grantName(lot)
	}

	switch e.Kind {
	case model.Grant:
		return grant(c, len(s.Lots)+1, e)
	case model.Renew:
		c.Budget, terms.Renewal = wallets[e.Wallet], &ledger.Renewal{Replaces: []string{terms.Name}, CarryUpTo: int64(e.Rollover)}
		terms.Name = ""
		return grant(c, len(s.Lots)+1, e)
	case model.BillOverage:
		terms.Overage = true
		return grant(c, len(s.Lots)+1, e)
	case model.VoidToTotal:
		c.Op, c.Amount, terms.Size, terms.Total = ledger.OpVoidGrant, 0, ledger.InTotal, c.Amount
	case model.SetPlan:
		c.Op, c.Currency, terms.Starts = ledger.OpSetPlan, currency, firstDay
		terms.Name, terms.Per, terms.Rollover = planName, ledger.PerDay, int64(e.Rollover)
		changePlan(terms, e)
	case model.UndoVoid, model.UndoPart:
		c.Op, terms.Spent = ledger.OpUndoVoid, ledger.OweSpent
	case model.EndPlan:
		c.Op, terms.Name = ledger.OpEndPlan, planName
	case model.Defund:
		c.Op, c.Currency, c.Terms = ledger.OpDefund, currency, nil
	case model.Forfeit:
		c.Op, c.Currency, terms.Forfeit = ledger.OpDefund, currency, true
	case model.Schedule:
		terms.Starts = timeOf(s.Today + 1).Add(-time.Hour)
		c = grant(c, 0, e)
		c.ID = s.NextScheduled(e.Wallet)
	case model.Cancel:
		scheduled := s.Wallets[e.Wallet].Scheduled
		latest := scheduled[len(scheduled)-1]
		c.Op, terms.Name = ledger.OpVoidGrant, latest.Name
		if latest.Voided {
			c.Op = ledger.OpUndoVoid
		}
	case model.Transfer:
		c.Op, c.Currency, terms.Into = ledger.OpTransferCredits, currency, wallets[1-e.Wallet].Key
	case model.Merge:
		c.Op, terms.Name = ledger.OpClose, wallets[1-e.Wallet].Key
	case model.ExtendCard:
		c.Op, terms.Name, terms.Ends = ledger.OpUpdateGrant, ledger.WholeCard, timeOf(e.Ends)
	case model.Extend:
		c.Op, c.Budget, terms.Ends = ledger.OpUpdateGrant, wallets[s.Lots[e.Lot-1].Owner], timeOf(e.Ends)
	default:
		c.Op = ledger.OpVoidGrant
	}
	return c
}

func spentRuleOf(e model.Event) ledger.SpentRule {
	switch {
	case e.Forgive:
		return ledger.ForgiveSpent
	case e.Kind == model.VoidUnspent:
		return ledger.KeepSpent
	case e.Kind == model.VoidIntoDebt:
		return ledger.OweSpent
	}
	return 0
}

// changePlan moves a plan's boundaries so little that they stay before the first command of each day.
func changePlan(terms *ledger.Terms, e model.Event) {
	terms.Immediate = e.Immediate
	if e.Late {
		terms.Starts = terms.Starts.Add(time.Millisecond)
	}
	if e.Abroad {
		terms.Zone = "Asia/Tokyo"
	}
}

// grant completes c as the command that creates the lot with the given number.
func grant(c ledger.Command, lot int, e model.Event) ledger.Command {
	c.Op, c.ID, c.Currency, c.Priority = ledger.OpFund, fmt.Sprint("g", lot), currency, uint16(e.Priority)
	c.Terms.Ends = timeOf(e.Ends)
	if *c.Terms == (ledger.Terms{}) {
		c.Terms = nil
	}
	if e.Restricted {
		c.Kinds = []string{specialKind}
	}
	return c
}

func grantName(lot *model.Lot) string {
	number, _, _ := strings.Cut(lot.Name, ".")
	if days, err := strconv.Atoi(number); err == nil {
		return planName + "/" + timeOf(days).Format(time.DateOnly) + strings.TrimPrefix(lot.Name, number)
	}
	return lot.Name
}
