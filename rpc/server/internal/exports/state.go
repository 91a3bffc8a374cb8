package exports

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/report"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
)

// walletRow is a grant, or the part of a wallet that is in no grant. "coffer wallet import" reads it.
type walletRow struct {
	Wallet        string `parquet:"wallet"`
	State         string `parquet:"state,dict"`
	Grant         string `parquet:"grant,optional"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	BalanceMinor  int64  `parquet:"balance_minor"`
	ReservedMinor int64  `parquet:"reserved_minor"`
	StartTime     int64  `parquet:"start_time,timestamp(millisecond),optional"`
	EndTime       int64  `parquet:"end_time,timestamp(millisecond),optional"`
	Priority      int32  `parquet:"priority"`
	Kinds         string `parquet:"kinds,dict,optional"`
	Free          string `parquet:"free,dict"`
	PriceCurrency string `parquet:"price_currency,dict,optional"`
	PriceDecimals int32  `parquet:"price_decimals,optional"`
	PriceMinor    int64  `parquet:"deferred_revenue_minor"`
	Availability  string `parquet:"availability,dict"`
}

func (r walletRow) withPrice(p ledger.Price) walletRow {
	if r.Free != "true" { // a plan's free credits may have rolled over into a priced period
		r.PriceCurrency, r.PriceDecimals, r.PriceMinor = p.Currency, decimals(p.Currency), p.Amount
	}
	return r
}

func (s *Exporter) walletRows(ctx context.Context, q reports.Query, write func(*walletRow) error) error {
	if len(q.Kinds) > 0 && q.Kinds[0] != ledger.KindWallet {
		return ledger.Invalid("kind", q.Kinds[0].String(), ledger.KindWallet.String(), "has no wallets")
	}

	var pending []*views.Budget
	flush := func() error {
		standings, err := s.store.Standings(ctx, pending)
		for i := 0; err == nil && i < len(standings); i++ {
			err = writeWallet(&standings[i], s.reports.Now(), write)
		}
		pending = nil
		return err
	}

	err := s.reports.Wallets(ctx, q, func(w *ledger.Budget, b *ledger.Bucket) error {
		pending = append(pending, &views.Budget{Budget: *w, Buckets: []ledger.Bucket{*b}, Total: b.Balances})
		if len(pending) < db.MaxPageSize {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}

func writeWallet(w *store.Standing, now time.Time, write func(*walletRow) error) error {
	b := &w.Buckets[0]

	var rows []walletRow
	prices := b.UnspentPrices(w.Currency)
	rest := walletRow{BalanceMinor: b.Available, ReservedMinor: b.Reserved, Priority: ledger.MaxPriority, Free: "false"}
	for _, g := range b.Grants {
		rest.BalanceMinor -= g.Amount
		rows = append(rows, walletRow{
			Grant: g.Key, BalanceMinor: g.Amount, EndTime: schema.UnixMilli(g.Expires),
			Priority: int32(g.Priority), Kinds: strings.Join(g.Kinds, ","), Free: strconv.FormatBool(g.Free),
		}.withPrice(prices[g.Seq]))
	}
	for _, p := range b.Plans() {
		if !p.Recurring() {
			rows = append(rows, walletRow{
				Grant: p.Name, BalanceMinor: p.Amount, StartTime: p.Next.UnixMilli(), EndTime: schema.UnixMilli(p.Ends),
				Priority: int32(p.Priority), Kinds: strings.Join(p.Kinds, ","), Free: strconv.FormatBool(p.Free),
			}.withPrice(p.Price))
		}
	}
	// Empty rows are written too, so that an update learns what has been spent.
	seen := map[string]int{}
	for _, row := range append(rows, rest.withPrice(prices[0])) {
		seen[row.Grant]++
		if n := seen[row.Grant]; n > 1 { // as after two transfers; an import takes each name once
			row.Grant = fmt.Sprintf("%s#%d", ledger.Truncate(row.Grant, ledger.MaxIDBytes-8), n)
		}
		row.Wallet, row.State = w.ID.String(), w.State.String()
		row.Availability = availabilityName(availability.OfWallet(w, now))
		row.Currency, row.Decimals = w.Currency, decimals(w.Currency)
		if err := write(&row); err != nil {
			return err
		}
	}
	return nil
}

// usageRow is a counter of a code or limit. "coffer usage import" reads it.
type usageRow struct {
	Code        string `parquet:"code,dict,optional"`
	Limit       string `parquet:"limit,dict,optional"`
	Attributes  string `parquet:"attributes,json,optional"`
	Time        int64  `parquet:"time,timestamp(millisecond),optional"`
	Uses        int64  `parquet:"uses,optional"`
	Currency    string `parquet:"currency,dict,optional"`
	Decimals    int32  `parquet:"decimals"`
	AmountMinor int64  `parquet:"amount_minor,optional"`
}

func (s *Exporter) usageRows(ctx context.Context, q reports.Query, write func(*usageRow) error) error {
	if q.Filtered() || !q.From.IsZero() {
		return &ledger.Rejection{Code: ledger.InvalidArgument, Message: "usage cannot be selected by period, budget, funder or kind"}
	}
	reveal := s.revealsCodes(ctx)
	return s.reports.Usage(ctx, q.Tenant, func(u *reports.Usage) error {
		row := usageRow{Attributes: attributesJSON(u.Subject), Time: schema.UnixMilli(u.Start), Uses: u.Count}
		switch {
		case u.Limit != nil:
			row.Limit, row.Currency = u.Limit.Name, u.Limit.Currency
		case reveal:
			row.Code = u.Code.Text
		default:
			row.Code = u.Code.Masked()
		}
		if row.Currency != "" {
			row.Uses, row.AmountMinor, row.Decimals = 0, u.Count, decimals(row.Currency)
		}
		return write(&row)
	})
}

type activityRow struct {
	Time    int64  `parquet:"time,timestamp(millisecond)"`
	Actor   string `parquet:"actor,dict"`
	Action  string `parquet:"action,dict"`
	Subject string `parquet:"subject,json,optional"`
	Outcome string `parquet:"outcome,dict"`
}

func (s *Exporter) activityRows(ctx context.Context, q reports.Query, write func(*activityRow) error) error {
	if q.Filtered() {
		return &ledger.Rejection{Code: ledger.InvalidArgument, Message: "activity cannot be selected by budget, funder or kind", Instead: "select only a period"}
	}
	if err := s.activity.Flush(ctx); err != nil {
		return err
	}
	return s.reports.Activities(ctx, q.Tenant, q.Period, func(a *report.Activity) error {
		return write(&activityRow{Time: a.Time.UnixMilli(), Actor: a.Actor, Action: a.Action, Subject: a.Subject, Outcome: a.Outcome})
	})
}
