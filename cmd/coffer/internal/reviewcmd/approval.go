package reviewcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Approval is the command "coffer approval".
type Approval struct {
	cli.ServerFlags `embed:""`

	List    approvalList      `cmd:"" help:"List approval requests."`
	Get     approvalGet       `cmd:"" help:"Show an approval request and its history."`
	Approve approvalApprove   `cmd:"" help:"Approve a request. It takes effect with the last required approval."`
	Reject  approvalReject    `cmd:"" help:"Reject a request, or withdraw your own."`
	Policy  approvalPolicyCmd `cmd:"" help:"Configure which operations require approval."`
}

type approvalList struct {
	State         string `help:"Only requests in this state: ${enum}." enum:"open,done,rejected,expired,all" default:"open" placeholder:"STATE"`
	cli.PageFlags `embed:""`
}

func (approvalList) Help() string {
	return "Examples:\n  coffer approval list\n  coffer approval list --state done"
}

func (a *approvalList) Run(c *cli.Context) error {
	state := cofferv1.ApprovalState(cofferv1.ApprovalState_value["APPROVAL_STATE_"+cli.EnumName(a.State)])
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListApprovalsResponse, error) {
		return s.ListApprovals(ctx, &cofferv1.ListApprovalsRequest{State: state, PageSize: a.Rows, PageToken: a.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetApprovals()) == 0 {
			c.Printf("no matching requests\n")
			return
		}
		t := c.Table([]string{"request", "operation", "amount", "requested by", "approved by", "state", "expires"}, "amount")
		for _, r := range res.GetApprovals() {
			t.Row(r.GetApprovalId(), describeApproval(r), approvalAmount(r, r.GetAmountMinor()), requestedBy(r), approvedBy(r), terminal.Enum(r.GetState(), "APPROVAL_STATE_"), terminal.Timestamp(r.GetExpireTime()))
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}

// describeApproval returns a short description of the operation that awaits approval.
func describeApproval(r *cofferv1.Approval) string {
	op := strings.ToLower(strings.ReplaceAll(terminal.Enum(r.GetOperation(), "APPROVAL_OPERATION_"), "_", " "))
	code, isAboutCode := convert.CodeOfApproval(r)

	switch {
	case r.GetPolicy() != nil:
		return "change the approval policy"
	case isAboutCode:
		return "update code " + code
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT, r.GetOrderId() == "":
		return op + " " + cmp.Or(r.GetBudget(), r.GetId())
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_REFUND:
		return "refund job " + r.GetOrderId()
	case r.GetBenefitKey() == "":
		return op + " order " + r.GetOrderId()
	}
	return fmt.Sprintf("%s %s of order %s", op, r.GetBenefitKey(), r.GetOrderId())
}

// approvalAmount formats an amount in the currency of r. It returns "" for zero.
func approvalAmount(r *cofferv1.Approval, minor int64) string {
	if minor == 0 {
		return ""
	}
	return terminal.Money(minor, r.GetCurrency())
}

func requestedBy(r *cofferv1.Approval) string {
	return cmp.Or(strings.Join(r.GetProposers(), ", "), "unknown user")
}

// approvedBy formats the approval count and the approvers, as in "1 of 2 ana".
func approvedBy(r *cofferv1.Approval) string {
	return strings.TrimSpace(fmt.Sprintf("%d of %d %s", len(r.GetApprovers()), r.GetPeople(), strings.Join(r.GetApprovers(), ", ")))
}

// approvalArg is the argument that identifies an approval request.
type approvalArg struct {
	Request string `arg:"" help:"Request ID, from the error of the command that requires approval."`
}

type approvalGet struct {
	approvalArg   `embed:""`
	cli.WatchFlag `embed:""`
}

func (approvalGet) Help() string { return "Example:\n  coffer approval get 5f1c20b7a9e4d386" }

func (a *approvalGet) Run(c *cli.Context) error {
	r, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Approval, error) {
		return s.GetApproval(ctx, a.Request)
	})
	if err != nil {
		return err
	}
	return showApproval(c, r, r)
}

// shownElsewhere lists the values of a request that its amount or its offer says already.
var shownElsewhere = []string{"amount_minor", "currency", "discount", "discount.automatic"}

// showApproval prints a request, its history and, if it is still pending, the command that approves it.
func showApproval(c *cli.Context, resp proto.Message, r *cofferv1.Approval) error {
	return c.Show(resp, func() {
		t := c.Table([]string{"request", r.GetApprovalId()})
		row := func(name, value string) {
			if value != "" {
				t.Row(name, value)
			}
		}
		row("operation", describeApproval(r))
		row("amount", approvalAmount(r, r.GetAmountMinor()))
		if r.GetTotalMinor() != r.GetAmountMinor() {
			row("cumulative amount", approvalAmount(r, r.GetTotalMinor()))
		}
		row("budget", r.GetBudget())
		row("id", r.GetId())
		row("offer now", r.GetOffer())
		row("requested offer", r.GetNewOffer())
		for _, v := range r.GetValues() {
			switch field := v.GetField(); {
			case slices.Contains(shownElsewhere, field):
			case field == "payload":
				row(field, cmp.Or(v.GetValue(), "none"))
			default:
				row(terminal.Field(field, v.GetValue(), r.GetCurrency()))
			}
		}
		if p := r.GetPolicy(); p != nil && len(p.GetRules()) == 0 {
			row("rules", "none: only requests from proposers will require approval")
		}
		for _, rule := range r.GetPolicy().GetRules() {
			row("rule", ruleText(rule))
		}
		row("requested by", requestedBy(r))
		row("approved by", approvedBy(r))
		row("state", terminal.Enum(r.GetState(), "APPROVAL_STATE_"))
		row("expires", terminal.Timestamp(r.GetExpireTime()))
		t.Print()
		c.Printf("\n")
		for _, e := range r.GetStory() {
			text := strings.ToLower(terminal.Enum(e.GetAct(), "APPROVAL_ACT_"))
			if e.GetPerson() != "" {
				text += " by " + e.GetPerson()
			}
			if amount := approvalAmount(r, e.GetAmountMinor()); amount != "" {
				text += ": " + amount
			}
			if e.GetReason() != "" {
				text += " (" + cli.TruncateLine(e.GetReason()) + ")"
			}
			c.Printf("%s  %s\n", terminal.Timestamp(e.GetTime()), text)
		}
		if s := r.GetState(); s == cofferv1.ApprovalState_APPROVAL_STATE_OPEN || s == cofferv1.ApprovalState_APPROVAL_STATE_APPROVED {
			c.Hintf("\nTo approve: coffer approval approve %s --seen %d\n", r.GetApprovalId(), r.GetVersion())
		}
	})
}

// seenFlag holds the version of the request that the user reviewed.
type seenFlag struct {
	Seen uint64 `help:"Version of the request that you reviewed, as shown by \"coffer approval get\"." required:"" placeholder:"VERSION" range:"1 or more"`
}

type approvalApprove struct {
	approvalArg     `embed:""`
	seenFlag        `embed:""`
	Reason          string `help:"Reason, stored with the request." placeholder:"TEXT"`
	cli.DryRunFlag  `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (approvalApprove) Help() string {
	return `Users cannot approve a request that they created or changed, even with a different token.

Examples:
  coffer approval approve 5f1c20b7a9e4d386 --seen 1 --dry-run
  coffer approval approve 5f1c20b7a9e4d386 --seen 1 --reason 'the goods are back'`
}

func (a *approvalApprove) Run(c *cli.Context) error {
	if a.DryRun {
		return c.WithServer(func(ctx context.Context, s *cli.Server) error {
			return display.Preview(ctx, c, s, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_ApprovalId{ApprovalId: a.Request}})
		})
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ApproveResponse, error) {
		return s.Approve(ctx, a.Request, a.Seen, a.Reason)
	})
	if err != nil {
		return err
	}
	if !c.JSON {
		r := res.GetApproval()
		switch by := strings.Join(r.GetApprovers(), ", "); {
		case res.GetReplayed():
			c.Printf("already done; approved by %s\n\n", cmp.Or(by, "nobody (no approval was required)"))
		case r.GetState() == cofferv1.ApprovalState_APPROVAL_STATE_DONE:
			c.Printf("approved and done\n\n")
		default:
			c.Printf("approved; still requires %s\n\n", terminal.Count(int64(r.GetPeople())-int64(len(r.GetApprovers())), "approval"))
		}
	}
	err = showApproval(c, res, res.GetApproval())
	display.PrintConfirmations(c, res.GetRegions())
	return a.CheckConfirmed(c, res.GetRegions(), err)
}

type approvalReject struct {
	approvalArg `embed:""`
	seenFlag    `embed:""`
	Reason      string `help:"Reason, shown to the requester." required:"" placeholder:"TEXT"`
}

func (approvalReject) Help() string {
	return `The same command is rejected until the request expires. A different amount creates a new
request.

Requesters use this command to withdraw their own requests. To ask again after a rejection,
withdraw the rejected request, and then repeat its command.

Example:
  coffer approval reject 5f1c20b7a9e4d386 --seen 1 --reason 'there is no receipt'`
}

func (a *approvalReject) Run(c *cli.Context) error {
	r, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Approval, error) {
		return s.Reject(ctx, a.Request, a.Seen, a.Reason)
	})
	if err != nil {
		return err
	}
	return showApproval(c, r, r)
}
