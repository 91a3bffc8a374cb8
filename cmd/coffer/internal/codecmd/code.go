package codecmd

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Code is the command "coffer code".
type Code struct {
	cli.ServerFlags `embed:""`

	Create   codeCreate   `cmd:"" help:"Create a shared code, a unique code or a gift card."`
	Generate codeGenerate `cmd:"" help:"Add random unique codes to a budget's stock."`
	Import   codeImport   `cmd:"" help:"Import codes, with their states and uses, from a CSV file."`
	Issue    codeIssue    `cmd:"" help:"Issue a random unique code to each customer in a CSV file."`
	Claim    codeClaim    `cmd:"" help:"Give a customer one code from a budget's stock."`
	Check    codeCheck    `cmd:"" help:"Check whether a customer could redeem a code."`
	Redeem   codeRedeem   `cmd:"" help:"Have a code's budget pay for credits in a wallet."`
	Get      codeGet      `cmd:"" help:"Show a code."`
	List     codeList     `cmd:"" help:"List the codes of a budget or a customer."`
	Stock    codeStock    `cmd:"" help:"Count a budget's codes."`
	Export   codeExport   `cmd:"" help:"Write a budget's codes to standard output as CSV."`
	Update   codeUpdate   `cmd:"" help:"Change a code's dates, uses or discount."`
	Pause    codePause    `cmd:"" help:"Refuse a code until it is resumed."`
	Resume   codeResume   `cmd:"" help:"Accept a paused code again."`
	Usage    codeUsage    `cmd:"" help:"Count the redemptions of a budget's codes."`
	Revoke   codeRevoke   `cmd:"" help:"Revoke a code, so that it can no longer be redeemed."`
	Batch    codeBatch    `cmd:"" help:"Inspect, pause and cancel batches of codes."`
}

// termFlags holds the usage limits, validity period and payload of a code.
type termFlags struct {
	Uses        *int64        `help:"Maximum uses of each code (default: 1 for a unique code, otherwise unlimited)." placeholder:"N" range:"0 or more" xor:"uses"`
	Unlimited   bool          `help:"Allow any number of uses." xor:"uses"`
	PerCustomer int64         `help:"Maximum uses of each code by one customer." placeholder:"N" range:"1 or more"`
	Fold        bool          `help:"Ignore case, surrounding white space and Unicode form when counting uses per customer."`
	Starts      time.Time     `help:"When a code becomes valid (RFC 3339)." placeholder:"TIME"`
	Ends        time.Time     `help:"When a code expires (RFC 3339)." placeholder:"TIME"`
	ValidFor    time.Duration `help:"Expire a code this long after a customer gets it." placeholder:"7d" range:"more than 0s"`
	Notice      time.Duration `help:"Publish an event this long before a code expires." placeholder:"24h" range:"more than 0s"`

	discountFlags `embed:""`
	Payload       string `help:"Any text up to 1 KiB for your own pricing, or the discount as JSON, such as {\"percent\":10}. HoldCart refuses a code with any other text." placeholder:"TEXT" xor:"percent,amount-off,free-shipping,minimum,cap"`
}

// terms returns the terms of new codes of a budget.
func (f *termFlags) terms(c *cli.Context, budget string) (_ *cofferv1.CodeTerms, err error) {
	t := &cofferv1.CodeTerms{
		Uses: f.Uses, UsesPerCustomer: f.PerCustomer, StartTime: cli.OptionalTime(f.Starts), EndTime: cli.OptionalTime(f.Ends),
		ValidFor: durationpb.New(f.ValidFor), Notice: durationpb.New(f.Notice), Payload: f.Payload, Fold: f.Fold,
	}
	if f.Unlimited {
		t.Uses = new(int64(coupon.Unlimited))
	}
	if f.isGiven() {
		t.Payload, err = f.amend(c, coupon.Discount{}, budget)
	}
	return t, err
}

// idOrRandom returns id or, if it is empty, a random one. A random ID is printed, so that the command can be repeated.
func idOrRandom(c *cli.Context, flag, id string) string {
	if id == "" {
		id = rand.Text()[:16]
		c.Notef("to repeat this command safely, add %s %s\n", flag, id)
	}
	return id
}

type codeCreate struct {
	Budget    string `arg:"" help:"Budget that pays for redemptions, or the wallet of a gift card."`
	Code      string `arg:"" optional:"" help:"The code. Leave it out to generate one."`
	Unique    bool   `help:"Treat the code as a secret with one use. Implied by --customer and by generating the code."`
	Customer  string `help:"The only customer who may redeem the code." placeholder:"ID"`
	Pattern   string `help:"Pattern of a generated code, with a # for each of at least 12 random characters (default: ####-####-####)." placeholder:"PATTERN"`
	Key       string `help:"Idempotency key of a generated code (default: a random key)." placeholder:"KEY"`
	termFlags `embed:""`

	AllRegions      bool `help:"Copy the shared code to the other regions of its budget. --uses is then their total."`
	cli.ConfirmFlag `embed:""`

	generate bool // no code was given, so the server generates one; set by Check
}

func (codeCreate) Help() string {
	return `Case, spaces and dashes in a code are ignored, and a tenant has each code once. Creating a
code again with the same values has no effect, even once it is revoked. With another budget or
other terms, the text of an ended or revoked shared code makes a new code with new counts.

Examples:
  coffer code create SPRING SAVE20 --uses 500 --per-customer 1
  coffer code create SPRING ANNA25 --percent 25
  coffer code create SPRING WORLD --uses 500 --per-customer 1 --all-regions
  coffer code create SPRING --customer c-17 --valid-for 30d --key apology-17
  coffer code create card-81 --pattern 'GIFT-####-####-####' --key card-81`
}

func (l *codeCreate) Run(c *cli.Context) error {
	terms, err := l.terms(c, l.Budget)
	if err != nil {
		return err
	}

	req := &cofferv1.CreateCodeRequest{Budget: l.Budget, Code: l.Code, Pattern: l.Pattern, IdempotencyKey: l.Key, Customer: l.Customer, Terms: terms}
	req.AllRegions = l.AllRegions
	if l.generate {
		req.IdempotencyKey = idOrRandom(c, "--key", l.Key)
	}
	if l.Unique {
		req.Kind = cofferv1.CodeKind_CODE_KIND_UNIQUE
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CreateCodeResponse, error) {
		return s.CreateCode(ctx, req)
	})
	if res.GetCoupon().GetState() == cofferv1.CodeState_CODE_STATE_REVOKED {
		c.Notef("this code was created before and stays revoked; a shared code's text can be reused with other terms\n")
	}

	hasOwnEnd := req.GetTerms().GetEndTime() != nil || req.GetTerms().GetValidFor().AsDuration() > 0
	if hasOwnEnd && res.GetCoupon().GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
		c.Notef("warning: only the code ends, and its credits stay a liability; coffer card sell ends both\n")
	}
	if err == nil && l.AllRegions && !res.GetCoupon().GetAllRegions() {
		return cli.ErrNotCopied
	}
	if problem := res.GetProblem(); problem != "" {
		c.Notef("warning: %s\n", problem)
	}
	warnIfCouponUnpriced(c, res.GetCoupon())
	return showSharedChange(c, l.ConfirmFlag, res, err)
}

// Check rejects --pattern and --key if a code is specified. An empty <code> counts as specified: it often comes
// from an unset shell variable, and must not silently generate a random code.
func (l *codeCreate) Check(given map[string]bool) error {
	if l.RequireConfirmed && !l.AllRegions {
		return errors.New("--require-confirmed needs --all-regions; without it, the code stays in this region")
	}
	if l.generate = !given["<code>"]; !l.generate && (given["pattern"] || given["key"]) {
		return errors.New("--pattern and --key apply only to a generated code; leave out <code>")
	}
	return nil
}

type codeClaim struct {
	Budget      string `arg:"" help:"Budget whose stock has the code."`
	Customer    string `help:"Customer who gets the code." required:"" placeholder:"ID"`
	Key         string `help:"Idempotency key, scoped to budget and customer. The same key returns the same code (default: a random key)." placeholder:"KEY"`
	RuleVersion string `help:"Version of the rule that found the customer eligible; stored with the claim." placeholder:"VERSION"`
	Inputs      string `help:"Inputs of that rule, up to 2 KiB; stored with the claim." placeholder:"TEXT"`
}

func (codeClaim) Help() string {
	return `A claim reserves no money; the order that redeems the code does.

Example:
  coffer code claim SPRING --customer c-17 --key app-banner --rule-version v3 --inputs '{"orders":0}'`
}

func (l *codeClaim) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ClaimCodeResponse, error) {
		return s.ClaimCode(ctx, &cofferv1.ClaimCodeRequest{
			Budget: l.Budget, Customer: l.Customer, IdempotencyKey: idOrRandom(c, "--key", l.Key),
			Eligibility: &cofferv1.Eligibility{RuleVersion: l.RuleVersion, Inputs: l.Inputs},
		})
	})
	return showCoupon(c, res, err)
}

// codeArg is the argument that identifies a code, by its text or its ID.
type codeArg struct {
	Code string `arg:"" help:"The code, or its ID."`
}

func (a codeArg) idOrText() (id, text string) {
	if coupon.IsID(a.Code) {
		return a.Code, ""
	}
	return "", a.Code
}

type codeGet struct {
	cli.WatchFlag `embed:""`
	codeArg       `embed:""`
}

func (codeGet) Help() string {
	return "\"coffer order find CODE\" lists the orders that used it.\n\nExample:\n  coffer code get save-20"
}

func (l *codeGet) Run(c *cli.Context) error {
	id, text := l.idOrText()
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeResponse, error) {
		return s.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: id, Code: text})
	})
	return showCoupon(c, res, err)
}

type codeRevoke struct {
	codeArg `embed:""`
	Reason  string `help:"Why the code is revoked." placeholder:"TEXT"`

	cli.ConfirmFlag `embed:""`
}

func (codeRevoke) Help() string {
	return `An order that holds a coupon keeps its amount and can commit it. A gift card pays nothing more,
and its holds end; an order whose rest was charged already is then underpaid. The code stays
revoked if its order is released or refunded.

A shared code of a shared budget is revoked in all regions, and the output names those that have
not confirmed. To revoke all codes of a batch, cancel the batch.

If the budget has more than 1,000 shared codes, a region may never confirm; revoke the code
there too.

Example:
  coffer code revoke SAVE20 --reason leaked`
}

func (l *codeRevoke) Run(c *cli.Context) error {
	id, text := l.idOrText()
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.RevokeCodeResponse, error) {
		return s.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{CodeId: id, Code: text, Reason: l.Reason})
	})
	return showSharedChange(c, l.ConfirmFlag, res, err)
}

// sharedChange is the response to a change of a code that may reach other regions.
type sharedChange interface {
	proto.Message
	GetCoupon() *cofferv1.Coupon
	GetRegions() *cofferv1.RegionConfirmations
}

// showSharedChange prints a code, and the regions that have confirmed its change.
func showSharedChange(c *cli.Context, confirm cli.ConfirmFlag, res sharedChange, err error) error {
	if err := showCoupon(c, res, err); err != nil {
		return err
	}

	display.PrintConfirmations(c, res.GetRegions())
	return confirm.CheckConfirmed(c, res.GetRegions(), nil)
}
