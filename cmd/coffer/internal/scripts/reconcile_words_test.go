package scripts

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// splitFlags divides the arguments of a word at the first flag.
func splitFlags(args []string) (rows, flags []string) {
	i := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--") })
	if i < 0 {
		return args, nil
	}
	return args[:i], args[i:]
}

// importReport imports a balance report of Stripe's, whose rows are of today.
func importReport(n *node, args []string) error {
	rows, flags := splitFlags(args)

	file := []string{"report.csv", "created_utc,currency,reporting_category,gross,source_id,payment_intent_id,payment_metadata[coffer_order]"}
	for _, row := range rows {
		padding := strings.Repeat(",", max(0, 4-strings.Count(row, ",")))
		file = append(file, n.now.Format(time.DateOnly)+",usd,"+row+padding)
	}

	if err := writeFile(n, file); err != nil {
		return err
	}
	return n.command(append([]string{"statement", "import", "report.csv", "--channel", "stripe"}, flags...))
}

// compareOrder compares the lines of an order file.
func compareOrder(n *node, args []string) error {
	rows, flags := splitFlags(args)
	if err := writeFile(n, append([]string{"orders.csv", "order_id,state,paid,refunded,benefit"}, rows...)); err != nil {
		return err
	}
	return n.command(append([]string{"reconcile", "--orders", "orders.csv", "--currency", "USD", "--grace", "0s"}, flags...))
}

// repairCase repairs the oldest open case of a kind.
func repairCase(n *node, args []string) error {
	if len(args) == 0 {
		return errors.New("usage: repair KIND [FLAG...]")
	}

	listed, err := n.send([]string{"case", "list", "--kind", args[0]})
	if err != nil {
		return err
	}

	open := listed.response.(*cofferv1.ListCasesResponse).GetCases()
	if len(open) == 0 {
		return fmt.Errorf("no %s case is open", args[0])
	}

	found, err := n.send([]string{"case", "get", open[0].GetCaseId()})
	if err != nil {
		return err
	}
	if found.response.(*cofferv1.GetCaseResponse).GetRepair() == nil {
		n.printf("no repair")
		return nil
	}
	return n.command(append([]string{"case", "repair", open[0].GetCaseId()}, args[1:]...))
}
