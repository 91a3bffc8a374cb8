package blackbox

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const fridayFile = `campaign: FRIDAY
name: Black Friday
currency: USD
funds: 5000.00
starts: 2040-11-23T00:00:00-05:00
discount:
  percent: 50
  except: [new, outlet]
code: FRIDAY50
per-customer: 2
`

func campaignFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "campaigns.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// editedFriday returns the path of fridayFile with the given replacements.
func editedFriday(t *testing.T, oldAndNew ...string) string {
	t.Helper()
	return campaignFile(t, strings.NewReplacer(oldAndNew...).Replace(fridayFile))
}

// everyCampaign uses each flag of "campaign create" and each field of a discount. The first word is the campaign's name.
var everyCampaign = []string{
	"SINK --currency USD",
	"ALL --currency USD --funds 1234567.89 --code 010 --uses 500 --per-customer 2 --limit daily --name none --buckets 4 " +
		"--starts 2040-11-23T00:00:00.5-05:00 --ends 2041-01-01T00:00:00Z --alert-spent 80 --alert-dry 90m --late-commit case " +
		"--exhaustion strict --on-unavailable skip-benefit --risk strict --over-percent 5 --over-amount 2.50 --reversal-sink SINK " +
		"--max-lifetime 36h --retention 400d --percent 12.5 --cap 1000 --minimum 20 --minimum-units 2 --tier 1000+6units=20% " +
		"--only null --only saldão --only yes --except #1 --requires app:ios --combines --after-discounts --max-units 9",
	"brand/UNIT --currency JPY --funds 9000 --automatic --amount-off 300 --per-unit --tier 5000=500 --exclusive --funder a=b=70 --funder shop=30",
	"BUNDLE --currency USD --funds 10 --automatic --buy 2 --get 1 --percent 50 --free-shipping",
	"PRICE --currency KWD --funds 10 --automatic --buy 3 --price 25.125",
	"GIFT --currency USD --funds 10 --automatic --gift-tag mug --minimum 75",
	"BOTTLES --currency USD --percent 10 --minimum-units 6 --tier 12units=20%",
	"SHARED --currency USD --region eu --free-shipping",
}

func TestCampaignFileCarriesEverything(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	in := func(tenant string, args ...string) string { return s.cli(t, append(args, "--tenant", tenant)...) }

	for _, tenant := range []string{"staging", "empty", "drifted"} {
		in(tenant, words("limit create daily --uses 9 --per day")...)
	}

	export := []string{"campaign", "export"}
	for _, line := range everyCampaign {
		args := strings.Fields(line)
		in("staging", append([]string{"campaign", "create"}, args...)...)
		export = append(export, args[0])

		// Here each campaign exists already, with other settings.
		in("drifted", append(words("campaign create --percent 99 --name old --ends 2039-01-01T00:00:00Z --alert-spent 1 --alert-dry 1h "+
			"--over-percent 1 --retention 500d --limit daily --buckets 2"), args[:3]...)...)
	}

	text := in("staging", export...)
	file := campaignFile(t, text)
	for _, tenant := range []string{"empty", "drifted"} {
		in(tenant, "campaign", "apply", file)
		if again := in(tenant, export...); again != text {
			t.Errorf("the tenant %s exports\n%s\nwant\n%s", tenant, again, text)
		}

		before := in(tenant, "campaign", "list", "--json")
		if out := in(tenant, "campaign", "apply", file); strings.Count(out, " unchanged\n") != len(everyCampaign) {
			t.Errorf("a second apply prints\n%s", out)
		}
		if after := in(tenant, "campaign", "list", "--json"); after != before {
			t.Errorf("a second apply changes\n%s\nto\n%s", before, after)
		}
		compareCampaigns(t, s, tenant, export[2:])
	}

	commands := app.Model().Children
	commands = commands[slices.IndexFunc(commands, isNamed("campaign"))].Children
	for _, flag := range commands[slices.IndexFunc(commands, isNamed("create"))].Flags {
		isUsed := strings.Contains(strings.Join(everyCampaign, " ")+" ", " --"+flag.Name+" ")
		if !isUsed || !regexp.MustCompile(`(?m)^ *`+flag.Name+`: `).MatchString(text) {
			t.Errorf("--%s is not in everyCampaign, or not in the file", flag.Name)
		}
	}
}

func isNamed(name string) func(*kong.Node) bool {
	return func(n *kong.Node) bool { return n.Name == name }
}

// compareCampaigns checks a tenant against staging through the API, which also shows what both exports would lack.
func compareCampaigns(t *testing.T, s *served, tenant string, ids []string) {
	t.Helper()
	get := func(tenant, id string) *cofferv1.Budget {
		c := client.New(s.url, client.WithTenant(tenant))
		defer c.Close()

		res, err := c.GetBudget(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}

		b := res.GetBudget()
		b.CreateTime, b.Version, b.RoutingEpoch = nil, 0, 0
		return b
	}

	terms := &cofferv1.Discount{}
	for _, id := range ids {
		original, copied := get("staging", id), get(tenant, id)
		if !proto.Equal(original, copied) {
			t.Errorf("the tenant %s has\n%v\nwant\n%v", tenant, copied, original)
		}
		proto.Merge(terms, copied.GetDiscount())
	}

	tier := &cofferv1.DiscountTier{}
	for _, each := range terms.GetTiers() {
		proto.Merge(tier, each)
	}
	for _, m := range []protoreflect.Message{terms.ProtoReflect(), tier.ProtoReflect()} {
		for i := range m.Descriptor().Fields().Len() {
			if field := m.Descriptor().Fields().Get(i); !m.Has(field) {
				t.Errorf("no campaign has carried %s", field.FullName())
			}
		}
	}
}

func TestCampaignFileChangesWhatItStates(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	const offer = "50% off goods not tagged new or outlet; starts 2040-11-23 05:00:00 UTC"

	contains(t, s.cli(t, "campaign", "apply", editedFriday(t), "--dry-run"), "campaign FRIDAY would be created", offer, "funds: 5000.00")
	fails(t, exitFailed, "BUDGET_NOT_FOUND", "campaign", "export", "FRIDAY", "--server", s.url)
	s.cli(t, "campaign", "apply", editedFriday(t))
	s.cli(t, words("campaign update FRIDAY --alert-spent 80 --over-percent 5")...)
	s.cli(t, words("code revoke FRIDAY50 --reason leaked")...)

	short := campaignFile(t, "campaign: FRIDAY\ncurrency: USD\nfunds: 9000\ncode: FRIDAY50\nalert-dry: 2h\nover-amount: 1\ndiscount:\n  percent: 40\n")
	before := s.cli(t, "campaign", "export", "FRIDAY")
	contains(t, s.cli(t, "campaign", "apply", short, "--dry-run"), "before: "+offer, "after:  40% off; starts 2040", "alert-dry: none -> 2h")
	contains(t, s.cli(t, "campaign", "export", "FRIDAY"), before)

	_, _, warnings := coffer(t, "campaign", "apply", short, "--server", s.url)
	contains(t, warnings, "funds stay at 5,000.00 USD, and the file says 9,000.00 USD", "FRIDAY50 has ended")

	want := strings.NewReplacer(
		"percent: 50\n  except: [new, outlet]", "percent: 40", "alert-dry: none", "alert-dry: 2h", "over-amount: 0.00", "over-amount: 1.00",
	).Replace(before)
	contains(t, s.cli(t, "campaign", "export", "FRIDAY"), want)
	s.wantOutput(t, "code get FRIDAY50", "…REVOKED…")

	s.cli(t, words("code create FRIDAY OLD")...)
	_, _, warnings = coffer(t, "campaign", "apply", editedFriday(t, "FRIDAY50", "NEW"), "--server", s.url)
	contains(t, warnings, "its other codes stay valid")

	// Funds that were withdrawn do not come back.
	s.cli(t, words("campaign defund FRIDAY --amount 5000 --key stop")...)
	for _, file := range []string{short, editedFriday(t)} {
		s.cli(t, "campaign", "apply", file)
		s.wantOutput(t, "campaign list", "…FRIDAY NOT_FUNDED 1 0.00…")
	}
}

func TestCampaignFileWithMistakes(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words("campaign create OTHER --currency EUR --funds 1 --percent 5 --code TAKEN")...)
	const first = "campaign: FIRST\ncurrency: USD\n---\n"

	for _, c := range []struct {
		from, to string
		exit     int
		want     string
	}{
		{"starts:", "start:", exitUsage, `line 8: the key "start" is unknown`},
		{"except:", "exceppt:", exitUsage, `line 11: the key "exceppt" is unknown`},
		{"  except:", "except:", exitUsage, `"except" belongs below "discount:"`},
		{"T00:00:00-05:00", "", exitUsage, `campaign FRIDAY: starts is`},
		{"-05:00", "", exitUsage, `starts is "2040-11-23T00:00:00" (allowed: RFC 3339`},
		{" 2040-11-23T00:00:00-05:00", "", exitUsage, "starts has no value"},
		{"code:", "ends: 2040-01-01T00:00:00Z\ncode:", exitUsage, "is not after the start"},
		{"code:", "name:", exitUsage, "name is there twice"},
		{"5000.00", "5,000.00", exitUsage, `funds is "5,000.00"`},
		{"5000.00", "5.000", exitUsage, `funds "5.000" has 3 decimals`},
		{"percent: 50", "percent: 150", exitUsage, "percent is 150 (allowed: 0 to 100)"},
		{"[new, outlet]", "none", exitUsage, "except cannot be none"},
		{"FRIDAY50", "[A, B]", exitUsage, "code takes one value"},
		{"currency: USD\n", "", exitUsage, "needs the keys campaign and currency"},
		{"  percent", "\tpercent", exitUsage, "not tabs"},
		{"campaign: FRIDAY", "campaign: FIRST", exitUsage, "FIRST twice"},
		{"campaign: FRIDAY", "campaign: OTHER", exitFailed, "its currency is EUR"},
		{"FRIDAY50", "TAKEN", exitFailed, "already belongs to OTHER"},
		{"code:", "limit: daily\ncode:", exitFailed, "the limit daily does not exist"},
	} {
		file := campaignFile(t, first+strings.Replace(fridayFile, c.from, c.to, 1))
		fails(t, c.exit, c.want, "campaign", "apply", file, "--server", s.url)
	}
	fails(t, exitFailed, "BUDGET_NOT_FOUND", "campaign", "get", "FIRST", "--server", s.url)

	s.cli(t, "campaign", "apply", editedFriday(t))
	for _, text := range []string{
		"\ufeff" + fridayFile, strings.ReplaceAll(fridayFile, "\n", "\r\n"), "---\n" + fridayFile + "---\n",
		strings.Replace(fridayFile, "[new, outlet]", "new, outlet", 1),
	} {
		contains(t, s.cli(t, "campaign", "apply", campaignFile(t, text)), "campaign FRIDAY unchanged")
	}
}

// desk is a server with two operators, of whom one proposes and one approves.
type desk struct {
	*served
	t                  *testing.T
	proposer, approver string
}

func newDesk(t *testing.T) *desk {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	d := &desk{t: t, proposer: newToken(t, tokens, "pat", "shop", "operator"), approver: newToken(t, tokens, "ana", "shop", "operator")}
	d.served = serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})
	return d
}

func (d *desk) run(line string) string {
	d.t.Helper()
	return d.may(d.t, d.approver, words(line)...)
}

// guard makes funds, updates and changes of limits wait for an approval.
func (d *desk) guard() {
	d.t.Helper()
	for _, operation := range []string{"fund", "update", "limit"} {
		if request := d.propose("approval", "policy", "set", operation); request != "" {
			d.approve(request)
		}
	}
}

func (d *desk) approve(request string) {
	d.t.Helper()
	_, seen, _ := strings.Cut(d.run("approval get "+request), "--seen ")
	d.run("approval approve " + request + " --seen " + strings.TrimSpace(seen))
}

// propose returns the request that a command waits for, or "" if it has succeeded.
func (d *desk) propose(args ...string) string {
	d.t.Helper()
	code, _, errs := d.as(d.t, d.proposer, args...)
	request := regexp.MustCompile(`APPROVAL_REQUIRED: request (\w+)`).FindStringSubmatch(errs)

	switch {
	case request != nil:
		return request[1]
	case code != 0:
		d.t.Fatalf("%v: %s", args, errs)
	}
	return ""
}

func TestCampaignFileIsNeverLiveWithOtherTerms(t *testing.T) {
	t.Parallel()
	d := newDesk(t)

	// apply stops at every step, and returns the state of the campaign at each stop and at the end.
	apply := func(file string, state func() string) (states []string) {
		for request := d.propose("campaign", "apply", file); request != ""; request = d.propose("campaign", "apply", file) {
			if again := d.propose("campaign", "apply", file); again != request {
				t.Fatalf("a repeat waits for %q, and not for %s", again, request)
			}
			states = append(states, state())
			d.approve(request)
		}
		return append(states, state())
	}
	state := func() string {
		_, file, _ := d.as(t, d.approver, "campaign", "export", "FRIDAY")
		found := regexp.MustCompile(`(?m)^ *(funds|starts|percent|code|uses|per-customer): .*`).FindAllString(file, -1)
		return strings.Join(strings.Fields(strings.Join(found, " ")), " ")
	}
	expect := func(got []string, want ...string) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("the campaign passes through\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}

	// A draft of that name would start at once, if it had funds.
	d.run("campaign create FRIDAY --currency USD --percent 90")
	d.guard()
	const draft, friday = "starts: none percent: 90 uses: none per-customer: none", "starts: 2040-11-23T05:00:00Z percent: 50"
	expect(apply(editedFriday(t, "code: FRIDAY50", "uses: 100"), state),
		draft, draft, draft,
		friday+" uses: 100 per-customer: 2",
		"funds: 5000.00 "+friday+" uses: 100 per-customer: 2",
	)

	// The higher discount never meets the higher maximum for each customer, nor the lower discount the higher total.
	expect(apply(editedFriday(t, "code: FRIDAY50", "uses: 900", "percent: 50", "percent: 70", "per-customer: 2", "per-customer: 1"), state),
		"funds: 5000.00 "+friday+" uses: 100 per-customer: 2",
		"funds: 5000.00 "+friday+" uses: 100 per-customer: 1",
		"funds: 5000.00 starts: 2040-11-23T05:00:00Z percent: 70 uses: 100 per-customer: 1",
		"funds: 5000.00 starts: 2040-11-23T05:00:00Z percent: 70 uses: 900 per-customer: 1",
	)

	// A corrected file replaces the request of the mistaken one.
	mistaken := d.propose("campaign", "apply", editedFriday(t, "code: FRIDAY50\nper-customer: 2\n", "", "percent: 50", "percent: 95"))
	corrected := d.propose("campaign", "apply", editedFriday(t, "code: FRIDAY50\nper-customer: 2\n", "", "percent: 50", "percent: 59"))
	contains(t, d.run("approval get "+mistaken), corrected, "59% off", "--seen 2")
}

func TestApprovalsShowTheOffer(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.run("campaign create SALE --currency USD --automatic --combines --percent 90 --ends 2040-01-01T00:00:00Z")
	d.run("campaign create CLUB --currency USD --percent 10 --minimum 50")
	d.run(`code create CLUB VIP --percent 25`)
	d.run("wallet create ann --currency USD")
	d.guard()
	const sale = "90% off (automatic, combines with other discounts); ends 2040-01-01 00:00:00 UTC"

	type approval struct {
		ApprovalID string `json:"approval_id"`
		Offer      string `json:"offer"`
		NewOffer   string `json:"new_offer"`
	}
	var all []approval
	for _, c := range []struct {
		args            []string
		offer, newOffer string
		shows           string
	}{
		{words("campaign fund SALE --amount 900 --key k"), sale, "", "900.00 USD"},
		{words("campaign update SALE --percent 20 --automatic=false --combines=false"), sale, "20% off; ends 2040-01-01 00:00:00 UTC", ""},
		{words("campaign update SALE --ends 1970-01-01T00:00:00Z"), sale, "90% off (automatic, combines with other discounts)", ""},
		{words("campaign update SALE --no-discount"), sale, "no discount", ""},
		{[]string{"code", "update", "VIP", "--payload", ""}, "25% off, from 50.00 USD", "10% off, from 50.00 USD", "update code "},
		{words("wallet grant ann --amount 5 --key g"), "", "", ""},
	} {
		id := d.propose(c.args...)
		all = append(all, approval{id, c.offer, c.newOffer})

		shown := d.run("approval get " + id)
		contains(t, shown, c.offer, c.newOffer, c.shows)
		if strings.Contains(shown, "{") {
			t.Errorf("%v shows stored text:\n%s", c.args, shown)
		}
	}

	listed := decode[struct {
		Approvals []approval `json:"approvals"`
	}](t, d.run("approval list --json")).Approvals
	for _, want := range all {
		if !slices.Contains(listed, want) {
			t.Errorf("the list lacks %+v: %+v", want, listed)
		}
	}
}
