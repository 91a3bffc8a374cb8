package scripts

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

func showRevenue(n *node, args []string) error {
	month := strings.Join(args, " ")
	period, rejection := report.ParsePeriod(cmp.Or(month, start.Format(time.DateOnly)), month, "", n.now)
	if rejection != nil {
		return rejection
	}

	defer n.closePeriod()()
	earnings, err := n.store.Reports().Earnings(n.ctx, reports.Query{Tenant: tenant, Period: period}, false)

	show := func(subject, names string, amounts ...int64) {
		var figures []string
		for i, name := range strings.Split(names, ",") {
			if amounts[i] != 0 {
				figures = append(figures, fmt.Sprint(amounts[i], " ", name))
			}
		}
		n.printf("%s", list(subject, figures))
	}

	for _, r := range earnings.Revenue {
		show(fmt.Sprint(r.Period.Month(), " ", r.Kind, " ", r.Currency),
			"opening,sold,imported,issued,transferred,taken back,revenue,redeemed,discount,breakage,deferred",
			r.Opening, r.Sold, r.Imported, r.Issued, r.Transferred, r.TakenBack, r.Revenue, r.Redeemed, r.Discount, r.Breakage, r.Closing)
	}
	for _, u := range earnings.Unearned {
		show(u.Period.Month()+" "+u.Unit, "free,unpriced,unpaid", u.Free, u.Unpriced, u.Unpaid)
	}
	return err
}
