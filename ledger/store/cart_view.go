package store

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A view of a cart tries the cart's hold in a batch that writes nothing, so the ledger's own rules decide it.
//
// The quick trial of cart_quick.go reads only the shopper's counters and wallets, and says yes only if each benefit would get
// its whole amount. The exact trial reads everything, and runs the whole command. It decides every refusal, and every
// amount that the order's own hold could raise.
//
// A cart's price depends on its wallet, so the transaction that reads the wallet reads the counters too. The quick trial
// then needs no second one, and no transaction stays open while the cart is priced.

// CartView tries the holds of one view of a cart. It is not safe for concurrent use.
type CartView struct {
	s *Store
	// recalled is the argument of the last Expect.
	recalled Recalled
	// trial has what CustomerWallet has read, until TryHold takes it.
	trial *quickTrial
}

// Recalled has the rows that a cart shares with those of other shoppers, as they were within the last second.
type Recalled struct {
	// Attributes are those of the cart, in the order of their names.
	Attributes []ledger.Attribute
	// Locks is needed only if the cart has a code.
	Locks     GuessLocks
	Campaigns []RecalledCampaign
}

// RecalledCampaign is a campaign whose discount a cart will probably get.
type RecalledCampaign struct {
	// SharedCode is the code with which Rows were read, as the hold will spell it. It may be empty.
	SharedCode string
	Rows       *CampaignRows
}

// NewCartView begins the view of a cart. It reads nothing yet. The caller must call Close.
func (s *Store) NewCartView() *CartView { return &CartView{s: s} }

// Close ends the view.
func (v *CartView) Close() {
	v.trial.end()
	v.trial = nil
}

// Expect announces the campaigns of the next hold. A hold with any other campaign gets an exact trial.
func (v *CartView) Expect(recalled Recalled) { v.recalled = recalled }

// run runs a transaction of the view. In a crowd it needs no read version, and may miss the last tenth of a second on other nodes.
func (v *CartView) run(ctx context.Context, tenant string, fn func(kv.Tx, kv.Attempt) error) error {
	if v.s.Crowd(tenant) > 0 {
		return v.s.db.RunView(ctx, fn)
	}
	return v.s.db.Run(ctx, fn)
}

// CustomerWallet is like [views.Views.CustomerWallet]. It also reads the shopper's counters in the expected campaigns.
func (v *CartView) CustomerWallet(ctx context.Context, tenant, customer, currency string) (wallet *views.Budget, err error) {
	var rejection error
	err = v.run(ctx, tenant, func(tx kv.Tx, _ kv.Attempt) error {
		v.trial.end()
		t := v.s.beginQuickTrial(tx)
		v.trial = t

		for _, campaign := range v.recalled.Campaigns {
			t.prefetchCounters(campaign.Rows, v.recalled.Attributes)
		}

		wallet, rejection = v.s.ReadCustomerWallet(&t.reads, t.readWallet, tenant, customer, currency)
		if _, rejected := errors.AsType[*ledger.Rejection](rejection); !rejected && rejection != nil {
			return rejection
		}
		return t.reads.keep()
	})
	if err != nil {
		v.Close()
		return nil, db.Rejection(err)
	}
	return wallet, rejection
}

// TryHold returns the reply that a HoldOrder would get. It writes nothing, except to tell other regions of a shortage.
//
// It counts no guess. So each code of the hold must have passed [Store.CheckCodes], or state its terms.
func (v *CartView) TryHold(ctx context.Context, hold ledger.Command) (reply ledger.Reply) {
	defer v.Close()

	hold = hold.Normalize()
	if r := hold.Validate(); r != nil {
		return ledger.Reply{Err: r}
	}

	plain := v.asPlain(&hold)
	if err := v.s.IdentifyCode(ctx, &hold); err != nil {
		return ledger.Reply{Err: err}
	}

	if plain != nil && v.trial != nil {
		passes, err := v.trial.passes(plain)
		if passes {
			return ledger.Reply{Result: wholeResult(&hold)}
		}
		if lacksRow := errors.Is(err, errNotKept); !lacksRow {
			plain = nil
		}
	}

	err := v.run(ctx, hold.Key.Tenant, func(tx kv.Tx, _ kv.Attempt) (err error) {
		if plain != nil && v.passesQuickly(tx, plain) {
			reply = ledger.Reply{Result: wholeResult(&hold)}
			return nil
		}

		reply, err = v.tryExactly(tx, &hold)
		return err
	})
	if err != nil {
		return ledger.Reply{Err: db.Rejection(err)}
	}
	return reply
}

// plainHold is a hold that a quick trial can accept.
type plainHold struct {
	*ledger.Command
	locks GuessLocks
	// campaigns has an element for each benefit. That of a gift card or wallet is nil.
	campaigns []*CampaignRows
}

// asPlain returns nil if a hold needs an exact trial. Otherwise it gives the hold's recalled codes their IDs.
func (v *CartView) asPlain(hold *ledger.Command) *plainHold {
	if !isPlain(hold) {
		return nil
	}

	plain := &plainHold{Command: hold, locks: v.recalled.Locks, campaigns: make([]*CampaignRows, len(hold.Order.Benefits))}
	for i := range hold.Order.Benefits {
		benefit := &hold.Order.Benefits[i]
		if benefit.Wallet {
			continue
		}

		rows := v.recalled.rowsOf(benefit)
		if rows == nil || benefit.Amount > rows.room {
			return nil
		}
		if hasOtherTerms := benefit.Terms != "" && benefit.Terms != rows.terms; hasOtherTerms {
			return nil
		}
		plain.campaigns[i] = rows
	}

	for i, benefit := range cloneBenefits(hold) {
		if rows := plain.campaigns[i]; rows != nil && rows.codeID != "" {
			benefit.Code, benefit.CodeID = "", rows.codeID
		}
	}
	return plain
}

// rowsOf returns the rows of a benefit's campaign, with its code if that is recalled. It returns nil if there are none.
func (r *Recalled) rowsOf(benefit *ledger.CartBenefit) (rows *CampaignRows) {
	for _, c := range r.Campaigns {
		switch {
		case c.Rows.campaign == nil || c.Rows.campaign.ID != benefit.Budget:
		case c.SharedCode == benefit.Code:
			return c.Rows
		case c.SharedCode == "":
			rows = c.Rows
		}
	}
	return rows
}

// passesQuickly reports whether a new quick trial says yes. After an error it says no, and the exact trial repeats the error.
func (v *CartView) passesQuickly(tx kv.Tx, hold *plainHold) bool {
	t := v.s.beginQuickTrial(tx)
	defer t.end()

	passes, _ := t.passes(hold)
	return passes
}

func (v *CartView) tryExactly(tx kv.Tx, hold *ledger.Command) (ledger.Reply, error) {
	b := v.s.newDryBatch(tx, v.s.db.Now(), "")
	for _, benefit := range hold.Order.Benefits {
		b.books.PrefetchAll(benefit.Budget) // a refusal takes all buckets
	}
	if err := b.loadDryRun(hold); err != nil {
		return ledger.Reply{}, err
	}
	if err := b.resumeChecked(new(ledger.ResumeOrder(hold.Key.Tenant, hold.Key.Order))); err != nil {
		return ledger.Reply{}, err
	}

	// A real hold is routed to the bucket in which it confirms the terms of its code.
	var confirming []ledger.Command
	for _, benefit := range hold.Order.Benefits {
		if benefit.Terms != "" {
			confirming = append(confirming, benefit.Reserve(hold))
		}
	}
	if err := b.loadSteps(confirming); err != nil {
		return ledger.Reply{}, err
	}

	var out Applied
	if err := b.run(hold, &out); err != nil {
		return ledger.Reply{}, err
	}

	b.saveHints()
	writeDemand(tx, b.demand)
	return out.Reply, nil
}
