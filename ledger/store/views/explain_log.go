package views

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/order"
)

// maxLogEntries is the number of an order's latest changes that its history reads.
const maxLogEntries = 1000

// logEvents returns the acts in an order's log, oldest first. The entries are newest first. The voids of store credit are
// separate, because they must follow a grant of the same instant.
func logEvents(entries []order.LogEntry) (events, voids []HistoryEvent) {
	for _, e := range slices.Backward(entries) {
		for i := range e.Acts {
			event := HistoryEvent{Time: e.Time, Text: describeAct(&e.Acts[i]), Actor: e.Acts[i].By, isLogged: true}
			if e.Acts[i].Kind == order.CreditVoided {
				voids = append(voids, event)
			} else {
				events = append(events, event)
			}
		}
	}
	return events, voids
}

func describeAct(a *order.Act) string {
	amount := formatMoney(max(a.Amount, -a.Amount), a.Currency)

	switch a.Kind {
	case order.Collected:
		return "A payment of " + amount + " was recorded as " + a.Payment + "."
	case order.PaidEdit:
		return "The edit was paid with " + amount + ", as " + a.Payment + "."
	case order.RaisedPayment:
		return "Payment " + a.Payment + " was raised to " + amount + "."
	case order.Edited:
		return "The order was edited, to a total of " + amount + "."
	case order.Dated:
		return describeDate(a.From, a.To)
	case order.WrittenOff:
		return amount + " were written off."
	case order.Accepted:
		return describeAcceptance(a.Amount, amount)
	case order.SettledElsewhere:
		return "The " + amount + " that the order owed were settled outside Coffer."
	case order.CreditVoided:
		if a.Amount < 0 {
			return "Store credit of " + amount + " was restored."
		}
		return "Store credit of " + amount + " was taken back."
	default:
		return "The reversal of payment " + a.Payment + " was counted, and its benefits stay spent."
	}
}

func describeDate(from, to time.Time) string {
	if from.IsZero() {
		return "The date to collect was set to " + to.UTC().Format(time.RFC3339) + "."
	}
	return "The date to collect was moved from " + from.UTC().Format(time.RFC3339) + " to " + to.UTC().Format(time.RFC3339) + "."
}

func describeAcceptance(shortfall int64, amount string) string {
	switch {
	case shortfall > 0:
		return "A shortfall of " + amount + " was accepted."
	case shortfall < 0:
		return "An excess of " + amount + " was accepted."
	default:
		return "The order was accepted as it is."
	}
}
