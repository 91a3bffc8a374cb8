package account

import "testing"

// Repeats would fill the order's rows, so that a later booking finds no room.
func TestSecondImportAddsNoRow(t *testing.T) {
	dispute := Row{Payment: "pi_1", Reference: "dp_1", Amount: -40, Occurrence: 1}

	rows, added := Rows{dispute}.Add(dispute, 1)
	if added || len(rows) != 1 {
		t.Errorf("a second import leaves %v (added: %t), want one row", rows, added)
	}

	dispute.Occurrence = 2
	rows, added = rows.Add(dispute, 2)
	if !added || len(rows) != 2 {
		t.Errorf("a second booking of the day leaves %v (added: %t), want two rows", rows, added)
	}
}

func TestLastCaptureLeavesAPayoutOfItsAmount(t *testing.T) {
	var p Payment
	p.Amount = 90
	p.Rows = Rows{{Reference: "ch_1", Amount: 54}, {Reference: "ch_2", Amount: 36}, {Reference: "re_1", Amount: -36}}

	debits, surplus := p.debits()

	want := Debit{Row: Row{Reference: "re_1", Amount: 36}}
	if len(debits) != 1 || debits[0] != want || surplus != 0 {
		t.Errorf("the debits are %+v with a surplus of %d, want only %+v", debits, surplus, want)
	}
}
