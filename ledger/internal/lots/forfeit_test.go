package lots

import (
	"fmt"
	"testing"
)

func TestForfeitsAreBreakageUntilTheirLotIsVoid(t *testing.T) {
	// Of 100 credits, 10 are unspent, 20 spent and 5 expired. Defunds have removed 65, of which 40 were forfeited.
	l := &Lot{Amount: 100, Unspent: 10, Allocated: 20, Expired: 5, Removed: 65, Forfeited: 40}
	expect(t, "the parts", l.standing().parts(), Parts{deferred: 10, earned: 20, writtenOff: 45, takenBack: 25})
	expect(t, "the stake", l.Stake(), Stake{Lot: l, Unspent: 10, Spent: 20, Expired: 5, Forfeited: 40})

	void := &Lot{Amount: 100, Removed: 100, Forfeited: 40, Void: true}
	expect(t, "the parts of a void lot", void.standing().parts(), Parts{takenBack: 100})
	expect(t, "its stake", void.Stake(), Stake{Lot: void})
}

func TestOnlyAFinalVoidForgetsItsForfeits(t *testing.T) {
	for kind, undoable := range map[VoidKind]int64{Partial: 4, Final: 1} {
		l := &Lot{Forfeited: 7, ForfeitsVoided: 1}
		l.voidForfeits(3, kind)

		expect(t, fmt.Sprint("the forfeits after a void of kind ", kind), l.Forfeited, 4)
		expect(t, fmt.Sprint("what an undo can give back of kind ", kind), l.ForfeitsVoided, undoable)
	}
}

func TestUndoRestoresTheLastForfeitsFirst(t *testing.T) {
	for _, c := range []struct{ amount, first, last int64 }{{0, 0, 0}, {1, 0, 1}, {3, 0, 3}, {4, 1, 3}, {8, 5, 3}, {9, 5, 3}} {
		t.Run(fmt.Sprint(c.amount), func(t *testing.T) {
			first, last := &Lot{ForfeitsVoided: 5}, &Lot{ForfeitsVoided: 3}
			expect(t, "the amount given", undoForfeits([]*Lot{first, last}, c.amount), c.first+c.last)

			expect(t, "the forfeits of the first lot", first.Forfeited, c.first)
			expect(t, "those of the last", last.Forfeited, c.last)
			expect(t, "what stays voided of the first", first.ForfeitsVoided, 5-c.first)
			expect(t, "and of the last", last.ForfeitsVoided, 3-c.last)
		})
	}
}

func TestTransactionAddsUpItsForfeits(t *testing.T) {
	tx := &Tx{changes: []change{
		{&Lot{Forfeited: 30}, standing{forfeited: 10}},
		{&Lot{Forfeited: 7, Void: true}, standing{forfeited: 7}},
	}}
	expect(t, "the change", tx.Forfeited(), 13)
}

func TestForfeitsAreVoidedAfterExpiredCreditsAndRestoredBeforeThem(t *testing.T) {
	l := &Lot{ID: ID{Wallet: "w"}, Listing: Listing{Wallet: "w"}, Amount: 100, Expired: 70, Removed: 30, Forfeited: 30, Ended: true}
	tx := &Tx{accounts: []*account{{name: "w", lots: []*Lot{l}}}}

	expect(t, "the voided amount", tx.VoidPart([]Stake{l.Stake()}, 80, Partial), 80)
	expect(t, "the expired credits after the void", l.Expired, 0)
	expect(t, "the forfeits after the void", l.Forfeited, 20)

	expect(t, "what the undo of a whole void gives", tx.undo([]*Lot{l}, Whole, 15), 0)
	expect(t, "the restored amount", tx.undo([]*Lot{l}, Partial, 15), 15)
	expect(t, "the expired credits after the undo", l.Expired, 5)
	expect(t, "the forfeits after the undo", l.Forfeited, 30)
}
