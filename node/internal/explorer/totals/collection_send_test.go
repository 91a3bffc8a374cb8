//go:build long

package totals

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// week is the unit of dates. A little more passes in each wait.
const week = payoutDeadline

// listing is what the lists of orders to collect and of owing orders say.
type listing struct {
	toCollect, collectBy, owed int
	overdue                    bool
}

func weeksUntil(date *timestamppb.Timestamp) int {
	if date == nil {
		return 0
	}
	return int(date.AsTime().Sub(storetest.Start) / week)
}

func (p *product) sendDate(e event) {
	date := storetest.Start.Add(time.Duration(e.weeks) * week)
	request := &cofferv1.CommitOrderRequest{
		OrderId: orderID, Revision: uint64(e.revision), AmountMinor: new(int64), CollectByTime: timestamppb.New(date),
	}
	call(p, p.orders.CommitOrder, request, "order commit o --revision", e.revision, "--collect-by", date.Format(time.RFC3339))
}

func (p *product) observeLists() (l listing) {
	toCollect, err := p.orders.ListOrdersToCollect(p.t.Context(), &cofferv1.ListOrdersToCollectRequest{})
	p.must(err)
	for _, o := range toCollect.GetOrders() {
		l.toCollect += int(o.GetToCollectMinor())
		l.collectBy, l.overdue = weeksUntil(o.GetCollectByTime()), o.GetOverdue()
	}

	owing, err := p.orders.ListOwingOrders(p.t.Context(), &cofferv1.ListOwingOrdersRequest{})
	p.must(err)
	for _, o := range owing.GetOrders() {
		l.owed += int(o.GetOwedMinor())
	}
	return l
}
