package console

import (
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/files/tabular"
)

// downloadPageSize is the number of rows that each RPC fetches while a list is downloaded.
const downloadPageSize = 500

// sendList sends one of the console's lists as a CSV file, filtered as on the list's page. It serves the lists that
// ReportService does not export. Unlike an export, the file is not a snapshot of a single point in time.
func (v *visit) sendList(f *attachment) error {
	list := v.arg("list")
	f.name, f.contentType = v.fileName(list), tabular.Spreadsheet.ContentType()
	switch list {
	case "budgets":
		return writeList(f, v.budgetRecords)
	case "orders":
		return writeList(f, v.orderRecords)
	case "wallets":
		return writeList(f, v.walletRecords)
	case "totals":
		return writeList(f, v.totalRecords)
	case "batch":
		return writeList(f, v.batchCodeRecords)
	case "codes":
		return writeList(f, v.codeRecords)
	case "limits":
		return writeList(f, v.limitRecords)
	case "cases":
		return writeList(f, v.caseRecords)
	case "payments":
		return writeList(f, v.paymentRecords)
	case "approvals":
		return writeList(f, v.approvalRecords)
	}
	return formError("There is no list named " + list + ".")
}

// writeList writes every page that read returns.
func writeList[T any](f *attachment, read func(token string) (rows []T, next string, err error)) error {
	rows, next, err := read("")
	if err == nil {
		err = f.server.Record(f.ctx, "Console/download/"+f.arg("list"), false)
	}
	if err != nil {
		return err
	}
	w := tabular.NewWriter[T](f, tabular.Spreadsheet, f.zone)
	for {
		for i := range rows {
			if err := w.Write(&rows[i]); err != nil {
				return err
			}
		}
		if next == "" {
			return w.Close()
		}
		if rows, next, err = read(next); err != nil {
			return err
		}
	}
}

// decimals returns the number of decimal places of a currency.
func decimals(currency string) int32 {
	_, fraction, _ := strings.Cut(money.Major(0, currency), ".")
	return int32(len(fraction))
}

// millis returns t in Unix milliseconds, or 0 for nil.
func millis(t *timestamppb.Timestamp) int64 { return t.AsTime().UnixMilli() }

type budgetRecord struct {
	Campaign  string `parquet:"campaign"`
	Name      string `parquet:"name"`
	State     string `parquet:"state"`
	Currency  string `parquet:"currency"`
	Decimals  int32  `parquet:"decimals"`
	Funded    int64  `parquet:"funded_minor"`
	Spent     int64  `parquet:"spent_minor"`
	Held      int64  `parquet:"held_minor"`
	Available int64  `parquet:"available_minor"`
	Start     int64  `parquet:"start_time,optional,timestamp(millisecond)"`
	End       int64  `parquet:"end_time,optional,timestamp(millisecond)"`
	Unspent   int64  `parquet:"unspent_minor"`
	Discount  string `parquet:"discount"`
	// Orders and Sales are those in the campaign's currency. They are nil if the sales are not shown.
	Orders *int64 `parquet:"orders"`
	Sales  *int64 `parquet:"gross_sales_minor"`
}

func (v *visit) budgetRecords(token string) (rows []budgetRecord, next string, err error) {
	campaigns, next, err := v.readCampaigns(&campaignList{}, downloadPageSize, token)
	sales := v.lifetimeSales(campaigns)

	for _, b := range campaigns {
		sums, funds := b.GetBalances(), fundsOf(b)
		row := budgetRecord{
			b.GetBudget(), b.GetDisplayName(), budgetState(b), b.GetCurrency(), decimals(b.GetCurrency()),
			sums.GetFundedMinor(), netSpent(sums), funds.Held, funds.Available, millis(b.GetStartTime()), millis(b.GetEndTime()), funds.Unspent,
			discount.Describe(b.GetDiscount(), b.GetCurrency()), nil, nil,
		}

		if sales.Shown {
			var total sold
			for _, r := range sales.Of(b.GetBudget(), sales.GetLifetime()) {
				if r.GetCurrency() == b.GetCurrency() {
					total.add(r, false)
				}
			}
			row.Orders, row.Sales = &total.Orders, &total.Sales
		}
		rows = append(rows, row)
	}
	return rows, next, err
}

type orderRecord struct {
	Order     string `parquet:"order_id"`
	Customer  string `parquet:"customer"`
	Email     string `parquet:"email"`
	Currency  string `parquet:"currency"`
	Decimals  int32  `parquet:"decimals"`
	Total     int64  `parquet:"total_minor"`
	Discounts int64  `parquet:"discounts_minor"`
	Owed      int64  `parquet:"owed_minor"`
	ToCollect int64  `parquet:"to_collect_minor"`
	State     string `parquet:"state"`
	Placed    int64  `parquet:"placed_time,timestamp(millisecond)"`
}

func (v *visit) orderRecords(token string) (rows []orderRecord, next string, _ error) {
	res, err := v.reservations.ListOrders(v.ctx, v.ordersRequest(downloadPageSize, token))
	if err != nil {
		return nil, "", err
	}

	orders, err := v.paidOrderRows(res)
	for _, o := range orders {
		rows = append(rows, orderRecord{
			o.GetOrderId(), o.GetCustomer(), o.GetEmail(), o.GetCurrency(), decimals(o.GetCurrency()),
			o.GetTotalMinor(), o.GetDiscountsMinor(), o.GetOwedMinor(), o.GetToCollectMinor(), o.State, millis(o.GetPayTime()),
		})
	}
	return rows, res.GetNextPageToken(), err
}

type walletRecord struct {
	Wallet   string `parquet:"wallet"`
	State    string `parquet:"state"`
	Currency string `parquet:"currency"`
	Decimals int32  `parquet:"decimals"`
	Balance  int64  `parquet:"balance_minor"`
	Held     int64  `parquet:"held_minor"`
	Spent    int64  `parquet:"spent_minor"`
	Granted  int64  `parquet:"granted_minor"`
	Name     string `parquet:"name"`
	Customer string `parquet:"customer"`
}

func (v *visit) walletRecords(token string) (rows []walletRecord, next string, err error) {
	res, err := v.credits.ListWallets(v.ctx, &cofferv1.ListWalletsRequest{PageSize: downloadPageSize, PageToken: token})
	for _, w := range res.GetWallets() {
		rows = append(rows, walletRecord{
			w.GetWallet(), enumLabel(w.GetAvailability()), w.GetCurrency(), decimals(w.GetCurrency()),
			w.GetBalanceMinor(), w.GetHeldMinor(), w.GetSpentMinor(), w.GetGrantedMinor(), v.WalletLabel(w), w.GetCard().GetCustomer(),
		})
	}
	return rows, res.GetNextPageToken(), err
}

type limitRecord struct {
	Limit  string `parquet:"limit"`
	State  string `parquet:"state"`
	Allows string `parquet:"allows"`
}

func (v *visit) limitRecords(token string) (rows []limitRecord, next string, err error) {
	res, err := v.limits.ListLimits(v.ctx, &cofferv1.ListLimitsRequest{PageSize: downloadPageSize, PageToken: token})
	for _, l := range res.GetLimits() {
		rows = append(rows, limitRecord{l.GetLimit(), enumLabel(l.GetAvailability()), limitText(l)})
	}
	return rows, res.GetNextPageToken(), err
}

type caseRecord struct {
	Case       string `parquet:"case_id"`
	Kind       string `parquet:"kind"`
	Severity   string `parquet:"severity"`
	Order      string `parquet:"order_id"`
	Budget     string `parquet:"budget"`
	Currency   string `parquet:"currency"`
	Decimals   int32  `parquet:"decimals"`
	Amount     int64  `parquet:"amount_minor"`
	Evidence   string `parquet:"evidence"`
	Resolution string `parquet:"resolution"`
	Opened     int64  `parquet:"open_time,timestamp(millisecond)"`
	Closed     int64  `parquet:"close_time,optional,timestamp(millisecond)"`
	Name       string `parquet:"name"`
	Customer   string `parquet:"customer"`
}

func (v *visit) caseRecords(token string) (rows []caseRecord, next string, err error) {
	m := v.casesRequest()
	m.PageSize, m.PageToken = downloadPageSize, token
	res, err := v.caseService.ListCases(v.ctx, m)
	if err != nil {
		return nil, "", err
	}

	defer v.cards.Clear() // the cache must not grow with the file
	rows, err = mapConcurrently(res.GetCases(), func(c *cofferv1.Case) (caseRecord, error) {
		row := caseRecord{
			c.GetCaseId(), caseLabel(c.GetKind()), enumLabel(c.GetSeverity()), c.GetOrderId(), c.GetBudget(), c.GetCurrency(), decimals(c.GetCurrency()), c.GetAmountMinor(),
			v.PlainOfCase(c, c.GetEvidence()), v.PlainOfCase(c, c.GetResolution()), millis(c.GetOpenTime()), millis(c.GetCloseTime()), "", "",
		}
		if id := c.GetBudget(); id != "" {
			row.Name, row.Customer = v.LabelOfCase(c), v.Card(id).GetCustomer()
		}
		return row, nil
	})
	return rows, res.GetNextPageToken(), err
}

type paymentRecord struct {
	Payment  string `parquet:"payment_id"`
	Order    string `parquet:"order_id"`
	State    string `parquet:"state"`
	Channel  string `parquet:"channel"`
	Currency string `parquet:"currency"`
	Decimals int32  `parquet:"decimals"`
	Amount   int64  `parquet:"amount_minor"`
	Started  int64  `parquet:"start_time,timestamp(millisecond)"`
}

func (v *visit) paymentRecords(token string) (rows []paymentRecord, next string, err error) {
	m := &cofferv1.ListPaymentsRequest{OrderId: v.arg("order"), PageSize: downloadPageSize, PageToken: token}
	if m.GetOrderId() == "" {
		m.State, _ = tabs(v, paymentStates, "payments")
	}
	res, err := v.payments.ListPayments(v.ctx, m)
	for _, p := range res.GetPayments() {
		rows = append(rows, paymentRecord{
			p.GetPaymentId(), p.GetOrderId(), enumLabel(p.GetState()), p.GetChannel(), p.GetCurrency(), decimals(p.GetCurrency()), p.GetAmountMinor(), millis(p.GetStartTime()),
		})
	}
	return rows, res.GetNextPageToken(), err
}

type approvalRecord struct {
	Approval  string `parquet:"approval_id"`
	Request   string `parquet:"request"`
	State     string `parquet:"state"`
	Currency  string `parquet:"currency"`
	Decimals  int32  `parquet:"decimals"`
	Amount    int64  `parquet:"amount_minor"`
	Proposers string `parquet:"requested_by"`
	Approvers string `parquet:"approved_by"`
}

func (v *visit) approvalRecords(token string) (rows []approvalRecord, next string, err error) {
	state, _ := tabs(v, approvalStates, "approvals")
	res, err := v.approvals.ListApprovals(v.ctx, &cofferv1.ListApprovalsRequest{State: state, PageSize: downloadPageSize, PageToken: token})
	for _, r := range res.GetApprovals() {
		rows = append(rows, approvalRecord{
			r.GetApprovalId(), approvalSummary(r), enumLabel(r.GetState()), r.GetCurrency(), decimals(r.GetCurrency()), r.GetAmountMinor(),
			strings.Join(r.GetProposers(), ", "), strings.Join(r.GetApprovers(), ", "),
		})
	}
	return rows, res.GetNextPageToken(), err
}
