package reports

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// kinds returns the kind with which each budget begins. A wallet with a code is a gift card from its creation, unless
// [ledger.Budget.BecameCard] names a later start. kinds updates that field, since the code may be newer than the page.
func (s *Reports) kinds(ctx context.Context, budgets []views.Budget) ([]report.Kind, error) {
	kinds := make([]report.Kind, len(budgets))
	err := s.db.Read(ctx, func(r kv.Reader) error {
		return db.Interleave(r, len(budgets), func(r kv.Reader, i int) (err error) {
			kinds[i], err = s.readKind(r, &budgets[i].Budget)
			return err
		})
	})
	return kinds, err
}

func (s *Reports) readKind(r kv.Reader, b *ledger.Budget) (report.Kind, error) {
	if b.Kind != ledger.KindWallet {
		return report.Promotion, nil
	}

	codes, _, err := r.Range(s.db.Keys.CodesOf(b.ID, coupon.GiftCard).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(codes) == 0 {
		return report.Wallet, err
	}

	current, err := views.AwaitBudget(r.Get(s.db.Keys.Budget(b.ID)), b.ID)
	if err != nil {
		return "", err
	}
	b.BecameCard = current.BecameCard

	if b.BecameCard != nil {
		return report.Wallet, nil
	}
	return report.GiftCard, nil
}

// kindOfEntry returns the kind under which an entry is booked. first is the kind with which its budget began.
func kindOfEntry(b *ledger.Budget, first report.Kind, seq uint64) report.Kind {
	if b.BecameCard != nil && seq > b.BecameCard.Seq {
		return report.GiftCard
	}
	return first
}

// A stage is the part of a budget's history that has one kind. Its slices have an element for each boundary of a report.
type stage struct {
	kind     report.Kind
	balances []ledger.Balances
	// current is set where the budget has this kind.
	current []bool
}

// stagesOf returns a budget's one stage, or two for a wallet that has become a gift card. Its balance then leaves the first
// stage and enters the second as funds.
func stagesOf(b *ledger.Budget, first report.Kind, positions [][]views.Position, boundaries []time.Time) ([]stage, error) {
	totals, err := views.Totals(b.ID, positions, len(boundaries))
	if err != nil {
		return nil, err
	}

	start := b.BecameCard
	if start == nil {
		return []stage{{first, totals, slices.Repeat([]bool{true}, len(totals))}}, nil
	}

	// A stage that is not current has no balance, and the spending that preceded the card.
	last := start.Balances
	emptied := ledger.Balances{Funded: last.Committed - last.Reversed, Committed: last.Committed, Reversed: last.Reversed}
	newStage := func(kind report.Kind) stage {
		return stage{kind, slices.Repeat([]ledger.Balances{emptied}, len(totals)), make([]bool, len(totals))}
	}

	wallet, card := newStage(first), newStage(report.GiftCard)
	for i, total := range totals {
		current := &wallet
		if sums.IsCardAt(start, positions[0][i].Seq, boundaries[i]) {
			current = &card
		}
		current.balances[i], current.current[i] = total, true
	}
	return []stage{wallet, card}, nil
}
