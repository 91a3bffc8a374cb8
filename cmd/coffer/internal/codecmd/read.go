package codecmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/tabular"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// filterFlags selects codes.
type filterFlags struct {
	Batch string `help:"Only the codes of this batch." placeholder:"ID"`
	State string `help:"Only the codes in this state, whatever that of their campaign: ${enum}." enum:"any,in-stock,active,used,expired,revoked,paused" default:"any"`
}

func (f filterFlags) state() cofferv1.CodeState {
	return cofferv1.CodeState(cofferv1.CodeState_value["CODE_STATE_"+cli.EnumName(f.State)])
}

type codeList struct {
	Budget        string `arg:"" optional:"" help:"Budget or wallet whose codes to list."`
	Customer      string `help:"List the codes that this customer holds." placeholder:"ID"`
	filterFlags   `embed:""`
	cli.PageFlags `embed:""`
}

func (codeList) Help() string {
	return "Examples:\n  coffer code list SPRING --state in-stock\n  coffer code list --customer c-17"
}

// Check requires either a budget or a customer.
func (l *codeList) Check(given map[string]bool) error {
	if given["<budget>"] == given["customer"] || given["customer"] && given["batch"] {
		return errors.New("specify either <budget>, optionally with --batch, or --customer")
	}
	return nil
}

// couponPage is a page of a budget's or a customer's codes.
type couponPage interface {
	proto.Message
	GetCoupons() []*cofferv1.Coupon
	GetNextPageToken() string
}

func (l *codeList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (couponPage, error) {
		if l.Customer != "" {
			return s.ListCustomerCodes(ctx, &cofferv1.ListCustomerCodesRequest{Customer: l.Customer, State: l.state(), PageSize: l.Rows, PageToken: l.Page})
		}
		return s.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: l.Budget, BatchId: l.Batch, State: l.state(), PageSize: l.Rows, PageToken: l.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetCoupons()) == 0 {
			c.Hintf("no matching codes\n")
		} else {
			t := c.Table([]string{"code", "budget", "kind", "state", "used", "customer", "expires", "batch", "id"}, "used")
			for _, m := range res.GetCoupons() {
				id := ""
				if m.GetMasked() { // a masked code can be referred to only by its ID
					id = m.GetCodeId()
				}
				t.Row(m.GetCode(), m.GetBudget(), kindOf(m), display.CodeState(m), usedOf(m), m.GetCustomer(), terminal.Timestamp(m.GetExpireTime()), m.GetBatchId(), id)
			}
			t.Print()
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}

func kindOf(m *cofferv1.Coupon) string { return terminal.Enum(m.GetKind(), "CODE_KIND_") }

// usedOf formats how often a code has been used, such as "3 of 10", or "3" if its uses are unlimited.
func usedOf(m *cofferv1.Coupon) string {
	if m.GetTerms().GetUses() == coupon.Unlimited {
		return strconv.FormatInt(m.GetUsed(), 10)
	}
	return fmt.Sprintf("%d of %d", m.GetUsed(), m.GetTerms().GetUses())
}

// showCoupon prints the code in a response, or returns err if it is not nil.
func showCoupon(c *cli.Context, res interface {
	proto.Message
	GetCoupon() *cofferv1.Coupon
}, err error,
) error {
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		m := res.GetCoupon()
		perCustomer := ""
		if n := m.GetTerms().GetUsesPerCustomer(); n > 0 {
			perCustomer = terminal.Count(n, "use")
			if m.GetTerms().GetFold() {
				perCustomer += " (folded)"
			}
			for _, e := range m.GetExceptions() {
				perCustomer += fmt.Sprintf("; %d for %s", e.GetMax(), e.GetAttributes()[ledger.CustomerAttribute])
			}
		}
		t := c.Table([]string{"code", m.GetCode()})
		for _, row := range [][2]string{
			{"id", m.GetCodeId()},
			{"budget", m.GetBudget()},
			{"kind", kindOf(m)},
			{"state", display.CodeState(m)},
			{"reason", m.GetReason()},
			{"used", usedOf(m)},
			{"per customer", perCustomer},
			{"customer", m.GetCustomer()},
			{"claim key", m.GetClaimKey()},
			{"rule version", m.GetEligibility().GetRuleVersion()},
			{"inputs", m.GetEligibility().GetInputs()},
			{"starts", terminal.Timestamp(m.GetTerms().GetStartTime())},
			{"expires", terminal.Timestamp(m.GetExpireTime())},
			{"payload", m.GetTerms().GetPayload()},
			{"discount", discountSource(m)},
			{"regions", regionsOf(m)},
			{"batch", m.GetBatchId()},
			{"reused by", m.GetSuccessorId()},
		} {
			if row[1] != "" {
				t.Row(row[0], row[1])
			}
		}
		t.Print()
	})
}

// discountSource says that a code gives the discount of its campaign, or returns "".
func discountSource(m *cofferv1.Coupon) string {
	if m.GetDiscount() == nil || launch.OwnPayload(m.GetTerms()) != "" {
		return ""
	}
	return "that of its campaign"
}

type codeStock struct {
	Budget        string `arg:"" help:"Budget whose codes to count."`
	cli.WatchFlag `embed:""`
}

func (codeStock) Help() string {
	return `ACTIVE counts shared codes and codes that were claimed or issued, whether used or not. A code
that was redeemed without being claimed counts as in stock until a claim skips it.

A skipped code stays out of the stock even if its order is released. Each region has its own
stock and counts its own claims.

Example:
  coffer code stock SPRING`
}

func (l *codeStock) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeStockResponse, error) {
		return s.GetCodeStock(ctx, &cofferv1.GetCodeStockRequest{Budget: l.Budget})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		header := []string{"budget", "in stock", "active", "expired", "revoked", "ever claimed"}
		t := c.Table(header, header[1:]...)
		t.Row(l.Budget, res.GetInStock(), res.GetActive(), res.GetExpired(), res.GetRevoked(), res.GetClaimed())
		t.Print()
	})
}

type codeExport struct {
	Budget      string `arg:"" help:"Budget or wallet whose codes to export."`
	filterFlags `embed:""`
}

func (codeExport) Help() string {
	return `Only operators get unique codes in full. With --json, each line is one code as a JSON object.
The column state is that of the code itself, and availability says what a cart gets for it.
The export fails while a batch is still adding codes.

Example:
  coffer code export SPRING --state in-stock`
}

func (l *codeExport) Run(c *cli.Context) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	out, masked := tabular.NewWriter[exportRow](c.Out, tabular.CSV, time.UTC), false
	write := func(m *cofferv1.Coupon) error {
		t, state := m.GetTerms(), terminal.Enum(m.GetState(), "CODE_STATE_")
		if m.GetSuccessorId() != "" {
			state = "REUSED"
		}
		return out.Write(&exportRow{
			m.GetCode(), m.GetCustomer(), state, m.GetUsed(), m.GetExpireTime().AsTime().UnixMilli(), m.GetBatchId(), m.GetCodeId(),
			kindOf(m), t.GetUses(), t.GetUsesPerCustomer(), t.GetStartTime().AsTime().UnixMilli(),
			t.GetValidFor().AsDuration().Milliseconds(), t.GetPayload(), strconv.FormatBool(t.GetFold()),
			strconv.FormatBool(t.GetPayloadInherited()), display.CodeState(m),
		})
	}
	if c.JSON {
		write = func(m *cofferv1.Coupon) error { return c.PrintMessage(m) }
	}
	req := &cofferv1.ListCodesRequest{Budget: l.Budget, BatchId: l.Batch, State: l.state(), PageSize: db.MaxPageSize, Complete: true}
	for more := true; more; more = req.GetPageToken() != "" {
		res, err := cli.Call(c, s, s.ListCodes, req)
		if err != nil {
			return err
		}
		for _, m := range res.GetCoupons() {
			if err := write(m); err != nil {
				return err
			}
			masked = masked || m.GetMasked()
		}
		req.PageToken = res.GetNextPageToken()
	}
	if masked {
		c.Notef("unique codes are masked; export them with an operator's token\n")
	}
	if c.JSON {
		return nil
	}
	return out.Close()
}

// exportRow is a line of "coffer code export". "coffer code import" reads it.
type exportRow struct {
	Code        string `parquet:"code"`
	Customer    string `parquet:"customer"`
	State       string `parquet:"state"`
	Used        int64  `parquet:"used"`
	ExpireTime  int64  `parquet:"expire_time,timestamp(millisecond),optional"`
	BatchID     string `parquet:"batch_id"`
	CodeID      string `parquet:"code_id"`
	Kind        string `parquet:"kind"`
	MaxUses     int64  `parquet:"max_uses"`
	PerCustomer int64  `parquet:"per_customer,optional"`
	StartTime   int64  `parquet:"start_time,timestamp(millisecond),optional"`
	ValidForMs  int64  `parquet:"valid_for_ms,optional"`
	Payload     string `parquet:"payload"`
	Fold        string `parquet:"fold"`
	Inherited   string `parquet:"payload_inherited"`

	Availability string `parquet:"availability"`
}

type codeUsage struct {
	Budget        string `arg:"" help:"Budget whose redemptions to count."`
	cli.WatchFlag `embed:""`
}

func (codeUsage) Help() string {
	return `Counts the uses that are held, committed or imported in this region, and lists the most used
shared codes. "coffer code batch list" shows the share of each batch that is redeemed.

Example:
  coffer code usage SPRING`
}

func (l *codeUsage) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeRedemptionsResponse, error) {
		return s.GetCodeRedemptions(ctx, &cofferv1.GetCodeRedemptionsRequest{Budget: l.Budget})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		t := c.Table([]string{"code", "used"}, "used")
		for _, m := range res.GetTop() {
			t.Row(m.GetCode(), usedOf(m))
		}
		t.Row("all codes", res.GetRedemptions())
		t.Print()
		if res.GetIncomplete() {
			c.Notef("older uses of unique codes are still being counted\n")
		}
	})
}

// regionsOf describes a code for all regions, whose counts are those of one.
func regionsOf(m *cofferv1.Coupon) string {
	if !m.GetAllRegions() {
		return ""
	}
	return "all; the uses above are this region's (coffer region status)"
}
