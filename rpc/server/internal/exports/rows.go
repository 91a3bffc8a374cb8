package exports

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
)

// The row types define the columns of exported files, which "coffer export --help" describes. Add new columns at the
// end.

type entryRow struct {
	Time           int64  `parquet:"time,timestamp(millisecond)"`
	Budget         string `parquet:"budget,dict"`
	Funder         string `parquet:"funder,dict,optional"`
	Bucket         int32  `parquet:"bucket"`
	Seq            int64  `parquet:"seq"`
	Type           string `parquet:"type,dict"`
	OrderID        string `parquet:"order_id,optional"`
	BenefitKey     string `parquet:"benefit_key,dict,optional"`
	Attempt        int64  `parquet:"attempt,optional"`
	Currency       string `parquet:"currency,dict"`
	Decimals       int32  `parquet:"decimals"`
	FundedMinor    int64  `parquet:"funded_minor"`
	AvailableMinor int64  `parquet:"available_minor"`
	ReservedMinor  int64  `parquet:"reserved_minor"`
	CommittedMinor int64  `parquet:"committed_minor"`
	ReversedMinor  int64  `parquet:"reversed_minor"`
	Cause          string `parquet:"cause,optional"`
	CorrelationID  string `parquet:"correlation_id,optional"`
	CodeID         string `parquet:"code_id,optional"`
	Actor          string `parquet:"actor,dict,optional"`
}

func decimals(currency string) int32 { return int32(ledger.Digits(currency)) }

// availabilityName returns a value as exports write it, such as SOLD_OUT.
func availabilityName(a cofferv1.Availability) string {
	return strings.TrimPrefix(a.String(), "AVAILABILITY_")
}

// eachEntry calls visit for each entry of l, with its time in Unix milliseconds.
func eachEntry(l *reports.Ledger, visit func(at int64, e *ledger.Entry) error) error {
	return l.Scan(func(b *ledger.Block) error {
		for i := range b.Entries {
			if err := visit(b.Time.UnixMilli(), &b.Entries[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Exporter) entryRows(ctx context.Context, q reports.Query, write func(*entryRow) error) error {
	return s.reports.Ledgers(ctx, q, func(l *reports.Ledger) error {
		b := l.Budget
		row := entryRow{Budget: b.ID.String(), Funder: b.ID.Funder, Bucket: int32(l.Bucket.Index), Currency: b.Currency, Decimals: decimals(b.Currency)}
		return eachEntry(l, func(at int64, e *ledger.Entry) error {
			d := &e.Delta
			row.Time, row.Seq, row.Type, row.Cause, row.CorrelationID = at, int64(e.Seq), e.Type.String(), e.Cause, e.Correlation
			row.OrderID, row.BenefitKey, row.Attempt, row.CodeID, row.Actor = e.Order, e.Benefit, int64(e.Attempt), e.CodeID, e.Actor
			row.FundedMinor, row.AvailableMinor, row.ReservedMinor, row.CommittedMinor, row.ReversedMinor = d.Funded, d.Available, d.Reserved, d.Committed, d.Reversed
			return write(&row)
		})
	})
}

type statementRow struct {
	Wallet        string `parquet:"wallet,dict"`
	Time          int64  `parquet:"time,timestamp(millisecond)"`
	Seq           int64  `parquet:"seq,optional"`
	Type          string `parquet:"type,dict"`
	OrderID       string `parquet:"order_id,optional"`
	Cause         string `parquet:"cause,optional"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	AmountMinor   int64  `parquet:"amount_minor"`
	BalanceMinor  int64  `parquet:"balance_minor"`
	ReservedMinor int64  `parquet:"reserved_minor"`
	Actor         string `parquet:"actor,dict,optional"`
	walletName
}

func (s *Exporter) statementRows(ctx context.Context, q reports.Query, write func(*statementRow) error) error {
	if len(q.Kinds) > 0 && q.Kinds[0] != ledger.KindWallet {
		return ledger.Invalid("kind", q.Kinds[0].String(), ledger.KindWallet.String(), "has no statements")
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}
	return s.reports.Ledgers(ctx, q, func(l *reports.Ledger) error {
		b := l.Budget
		row := statementRow{Wallet: b.ID.String(), Currency: b.Currency, Decimals: decimals(b.Currency)}
		writeRow := func(at int64, kind string, e *ledger.Entry) error {
			row.Time, row.Seq, row.Type, row.OrderID, row.Cause, row.Actor = at, int64(e.Seq), kind, e.Order, e.Cause, e.Actor
			row.AmountMinor, row.BalanceMinor, row.ReservedMinor = e.Delta.Available+e.Delta.Reserved, e.After.Available+e.After.Reserved, e.After.Reserved
			return write(&row)
		}
		if err := writeRow(ledger.Later(q.From, b.Created).UnixMilli(), "OPENING", &ledger.Entry{After: l.From.Balances}); err != nil {
			return err
		}
		err := eachEntry(l, func(at int64, e *ledger.Entry) error {
			if e.Delta == (ledger.Balances{}) {
				return nil
			}
			return writeRow(at, e.Type.String(), e)
		})
		if err != nil {
			return err
		}
		return writeRow(q.Cutoff.UnixMilli(), "CLOSING", &ledger.Entry{After: l.To.Balances})
	})
}

type orderRow struct {
	CreateTime     int64  `parquet:"create_time,timestamp(millisecond)"`
	UpdateTime     int64  `parquet:"update_time,timestamp(millisecond)"`
	OrderID        string `parquet:"order_id"`
	BenefitKey     string `parquet:"benefit_key,dict"`
	Attempt        int64  `parquet:"attempt"`
	Budget         string `parquet:"budget,dict,optional"`
	Funder         string `parquet:"funder,dict,optional"`
	State          string `parquet:"state,dict"`
	Rejection      string `parquet:"rejection,dict,optional"`
	Currency       string `parquet:"currency,dict,optional"`
	Decimals       int32  `parquet:"decimals"`
	AmountMinor    int64  `parquet:"amount_minor"`
	ReservedMinor  int64  `parquet:"reserved_minor"`
	CommittedMinor int64  `parquet:"committed_minor"`
	ReversedMinor  int64  `parquet:"reversed_minor"`
	CorrelationID  string `parquet:"correlation_id,optional"`
	Attributes     string `parquet:"attributes,json,optional"`
	CodeID         string `parquet:"code_id,optional"`

	Model            string `parquet:"model,dict,optional"`
	InputTokens      int64  `parquet:"input_tokens"`
	OutputTokens     int64  `parquet:"output_tokens"`
	CacheReadTokens  int64  `parquet:"cache_read_tokens"`
	CacheWriteTokens int64  `parquet:"cache_write_tokens"`
	CostMicros       int64  `parquet:"cost_micros"`
}

// addUsage adds what an attempt has stated up to the export's cutoff.
func (r *orderRow) addUsage(o *reports.Order) {
	var last uint64
	for i := range o.Attempt.Receipts {
		rc := &o.Attempt.Receipts[i]
		last = max(last, rc.Outcome.Seq)
		if rc == o.Last {
			break
		}
	}

	u := o.Attempt.UsageIn(0, last)
	r.InputTokens, r.OutputTokens, r.CacheReadTokens, r.CacheWriteTokens = u.Input, u.Output, u.CacheRead, u.CacheWrite
	r.Model, r.CostMicros = u.Model, u.CostMicros
}

func (s *Exporter) orderRows(ctx context.Context, q reports.Query, write func(*orderRow) error) error {
	var row orderRow
	return s.reports.Orders(ctx, q, func(o *reports.Order) error {
		a, state := o.Attempt, &o.Last.Outcome
		row = orderRow{
			CreateTime: a.Created.UnixMilli(), UpdateTime: ledger.Later(a.Created, state.At).UnixMilli(),
			OrderID: o.Key.Order, BenefitKey: o.Key.Benefit, Attempt: int64(a.Number), State: state.State.String(), Rejection: string(o.Last.Rejection),
			AmountMinor: a.AsOpened().Leg.Amount, ReservedMinor: state.Held, CommittedMinor: state.Committed, ReversedMinor: state.Reversed,
			CorrelationID: a.Correlation, Attributes: s.exportedAttributes(a), CodeID: a.RedeemedCode(),
		}
		row.addUsage(o)

		if b := o.Budget; b != nil {
			row.Budget, row.Funder, row.Currency, row.Decimals = b.ID.String(), b.ID.Funder, b.Currency, decimals(b.Currency)
		}
		return write(&row)
	})
}

// exportedAttributes returns the attributes of an attempt, unless the caller is a restricted key.
func (s *Exporter) exportedAttributes(a *ledger.Attempt) string {
	if s.caller.Key.Restricted() {
		return ""
	}
	return attributesJSON(a.Attributes)
}

// attributesJSON encodes attributes as a JSON object, or returns "" if there are none.
func attributesJSON(all []ledger.Attribute) string {
	if len(all) == 0 {
		return ""
	}
	m := make(map[string]string, len(all))
	for _, a := range all {
		m[a.Name] = a.Value
	}
	text, _ := json.Marshal(m) // cannot fail for strings
	return string(text)
}

type codeRow struct {
	CreateTime  int64  `parquet:"create_time,timestamp(millisecond)"`
	CodeID      string `parquet:"code_id"`
	Code        string `parquet:"code"`
	Budget      string `parquet:"budget,dict"`
	Kind        string `parquet:"kind,dict"`
	State       string `parquet:"state,dict"`
	Used        int64  `parquet:"used"`
	MaxUses     int64  `parquet:"max_uses"`
	PerCustomer int64  `parquet:"per_customer,optional"`
	Holder      string `parquet:"holder,optional"`
	AssignTime  int64  `parquet:"assign_time,timestamp(millisecond),optional"`
	StartTime   int64  `parquet:"start_time,timestamp(millisecond),optional"`
	EndTime     int64  `parquet:"end_time,timestamp(millisecond),optional"`
	BatchID     string `parquet:"batch_id,dict,optional"`
	Payload     string `parquet:"payload,dict,optional"`
	ValidForMs  int64  `parquet:"valid_for_ms,optional"`
	NoticeMs    int64  `parquet:"notice_ms,optional"`
	Claims      int64  `parquet:"claims_per_customer"`
	ClaimKey    string `parquet:"claim_key,optional"`
	Events      string `parquet:"events,dict"`
	Fold        string `parquet:"fold,dict"`
	Inherited   string `parquet:"payload_inherited,dict"`

	Availability string `parquet:"availability,dict"`
}

func (s *Exporter) codeRows(ctx context.Context, q reports.Query, write func(*codeRow) error) error {
	reveal, revealCards := s.revealsCodes(ctx), s.caller.ReadsCards
	return s.reports.Codes(ctx, q, func(codes []coupons.View) error {
		availabilities, _, err := availability.ReadCodes(ctx, s.store, codes)
		for i := 0; err == nil && i < len(codes); i++ {
			c := &codes[i]
			row := codeRowOf(c)
			row.Availability = availabilityName(availabilities[i])
			if reveal && (revealCards || c.Kind != coupon.GiftCard) {
				row.Code = c.Text
			}
			err = write(&row)
		}
		return err
	})
}

func codeRowOf(c *coupons.View) codeRow {
	payload, inherited := discount.ShownPayload(c.Payload, c.CampaignDiscount)
	row := codeRow{
		CreateTime: c.Created.UnixMilli(), CodeID: c.ID, Code: c.Masked(), Budget: c.Budget.String(), Kind: c.Kind.String(),
		State: strings.TrimPrefix(convert.CodeState(c).String(), "CODE_STATE_"),
		Used:  c.Used, MaxUses: c.Uses, PerCustomer: c.PerCustomer, Holder: c.Holder, BatchID: c.Batch,
		AssignTime: schema.UnixMilli(c.Assigned), StartTime: schema.UnixMilli(c.Starts), EndTime: schema.UnixMilli(c.Expires()),
		Payload: payload, Inherited: strconv.FormatBool(inherited), ValidForMs: c.ValidFor.Milliseconds(), NoticeMs: c.Notice.Milliseconds(),
		Claims: c.ClaimLimit, ClaimKey: c.Claim.Key, Events: strconv.FormatBool(c.Events), Fold: strconv.FormatBool(c.Fold),
	}
	if c.Successor != "" {
		row.State = "REUSED"
	}
	return row
}

type rollForwardRow struct {
	Month         string `parquet:"month,dict" tabular:"plain"`
	Budget        string `parquet:"budget"`
	Funder        string `parquet:"funder,dict,optional"`
	Kind          string `parquet:"kind,dict"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	OpeningMinor  int64  `parquet:"opening_minor"`
	FundedMinor   int64  `parquet:"funded_minor"`
	SpentMinor    int64  `parquet:"spent_minor"`
	RefundedMinor int64  `parquet:"refunded_minor"`
	ExpiredMinor  int64  `parquet:"expired_minor"`
	ClosingMinor  int64  `parquet:"closing_minor"`
	ReservedMinor int64  `parquet:"reserved_minor"`
	FromTime      int64  `parquet:"from_time,timestamp(millisecond)"`
	CutoffTime    int64  `parquet:"cutoff_time,timestamp(millisecond)"`
	ImportedMinor int64  `parquet:"imported_minor"`
}

func (s *Exporter) rollForwardRows(ctx context.Context, q reports.Query, write func(*rollForwardRow) error) error {
	return s.reports.RollForward(ctx, q, func(r *report.Row) error {
		return write(&rollForwardRow{
			Month: r.Month, Budget: r.Budget, Funder: r.Funder, Kind: string(r.Kind), Currency: r.Currency, Decimals: decimals(r.Currency),
			OpeningMinor: r.Opening, FundedMinor: r.Funded, SpentMinor: r.Spent, RefundedMinor: r.Refunded, ExpiredMinor: r.Expired,
			ClosingMinor: r.Closing, ReservedMinor: r.Reserved, FromTime: r.Period.From.UnixMilli(), CutoffTime: r.Period.Cutoff.UnixMilli(),
			ImportedMinor: r.Imported,
		})
	})
}
