//go:build long

package totals

import (
	"fmt"
	"slices"
	"testing"
)

// TestOverlappingStatements imports three true statements of each short history, in every order. Each charge is split into
// two captures. One statement has all rows. The others have the earlier and the later rows, dated a day earlier and later.
//
//   - The order is as its calls alone have left it.
//   - A second charge still makes it overpaid, by that charge once.
func TestOverlappingStatements(t *testing.T) {
	t.Parallel()
	for _, sc := range shops {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			s := &lossSearch{search: search{product: newProduct(t, sc.world), reported: map[string]bool{}}}

			start, f := s.follow(routed(sc.start, byCall))
			if f != nil {
				s.report(f)
				return
			}

			histories := 0
			s.eachHistory(start, routed(sc.alphabet, byCall), sc.depth+setting(t, deeperEnv, 0), func(end *position) {
				if rows := statementOf(end); rows != nil {
					histories++
					s.report(s.checkOverlaps(end, splitCaptures(rows, "")))
					s.report(s.checkOverlaps(end, splitCaptures(rows, "b")))
				}
			})

			t.Logf("%d histories have a statement", histories)
			if histories == 0 {
				t.Error("no history has a statement")
			}
		})
	}
}

// splitCaptures halves each charge, and dates the rows on consecutive days. The second capture's reference gets a suffix.
func splitCaptures(rows []row, suffix string) (split []row) {
	for _, r := range rows {
		if r.category == "charge" && r.amount > 1 {
			first := r
			first.amount /= 2
			split = append(split, first)

			r.amount -= first.amount
			r.reference += suffix
		}
		split = append(split, r)
	}

	for i := range split {
		split[i].day = i - len(split)
	}
	return split
}

func shifted(rows []row, days int) []row {
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].day += days
	}
	return rows
}

func (s *lossSearch) checkOverlaps(end *position, rows []row) *fault {
	middle := len(rows) / 2
	statements := [][]row{rows, shifted(rows[:middle+1], -1), shifted(rows[middle:], 1)}

	var at *position
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		at = s.advance(end, event{kind: reconciles}, func() {
			for _, i := range order {
				s.importStatement(statements[i])
			}
		})
		if at.got.refusal != "" || at.seen.essence() != end.seen.essence() {
			return at.fault("overlapping statements", "\nwant:     %+v", end.seen)
		}
	}

	payment := rows[0].payment
	if end.seen.verdict != ship || end.books.standing(payment) == 0 {
		return nil
	}

	second := []row{{category: "charge", reference: fmt.Sprint("ch_again", payment), payment: payment, amount: rows[0].amount}}
	at = s.advance(at, event{kind: reconciles}, func() {
		s.importStatement(second)
		s.importStatement(shifted(second, -1))
	})

	// Not every statement marks its reversals, so a credit of a refund's amount is that refund, which is then owed again.
	charged := second[0].amount
	isOverpaid := at.seen.verdict == overpaid && at.seen.difference == charged
	likeRefund := end.books.has(func(r giveback) bool { return r.kind == refunds && r.payment == payment && r.amount == charged })
	isOwed := likeRefund && at.seen.verdict == ship && at.seen.owed == charged
	if !isOverpaid && !isOwed {
		return at.fault("a second charge", "want overpaid by %d", charged)
	}
	return nil
}
