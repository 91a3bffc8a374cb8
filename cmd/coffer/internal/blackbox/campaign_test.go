package blackbox

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/client"
)

const launchSpring = "campaign create SPRING --currency BRL --funds 500.00 --code SPRING10 --percent 10"

func (s *served) wantOutput(t *testing.T, command, want string) {
	t.Helper()
	got := s.cli(t, words(command)...)
	if !(transcriptStep{output: want}).accepts(true, got) {
		t.Errorf("%s prints\n%s\nwant\n%s", command, got, want)
	}
}

func TestCampaignDiscounts(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	for _, c := range []struct{ name, flags, due string }{
		{"EIGHTH", "--percent 12.5", "92.50"},
		{"CAPPED", "--percent 50 --cap 20", "85.00"},
		{"FIXED", "--amount-off 7.50", "97.50"},
		{"LARGE", "--amount-off 7.50 --minimum 100.01", "105.00"},
		{"POST", "--free-shipping", "100.00"},
	} {
		s.cli(t, words("campaign create "+c.name+" --currency BRL --funds 500 --code "+c.name+" "+c.flags)...)
		s.wantOutput(t, "order cart o --currency BRL --item shoes=100 --shipping post=5 --code "+c.name, "…due "+c.due+" BRL…")
	}
}

func TestCampaignLimits(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words(launchSpring+" --uses 2 --per-customer 1")...)

	const cart = "order cart --currency BRL --item shoes=100 --code SPRING10 "
	s.wantOutput(t, cart+"o-1 --customer ann", "…due 90.00…")
	s.wantOutput(t, cart+"o-2 --customer ann", "…due 100.00…")
	s.wantOutput(t, cart+"o-3 --customer bob", "…due 90.00…")
	s.wantOutput(t, cart+"o-4 --customer cem", "…due 100.00…")
}

func TestCampaignIsLaunchedOnce(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words(launchSpring)...)
	s.cli(t, words("campaign fund SPRING --amount 1 --key more")...)
	s.cli(t, words("code revoke SPRING10 --reason leaked")...)

	s.wantOutput(t, launchSpring, "…already done…")
	for _, c := range []struct{ from, to, want string }{
		{"500.00", "600.00", "other funds"},
		{"BRL", "USD", "another currency"},
		{"SPRING10", "SPRING11", "other codes"},
		{"--percent 10", "--percent 20", "another discount"},
		{"--percent", "--uses 5 --percent", "other limits"},
		{"--percent", "--name Spring --percent", "display_name"},
	} {
		fails(t, exitFailed, c.want, words(strings.Replace(launchSpring, c.from, c.to, 1)+" --server "+s.url)...)
	}

	s.wantOutput(t, "campaign list", "…SPRING OPEN 1 501.00…")
	s.wantOutput(t, "code get SPRING10", "…REVOKED…")
}

func TestCampaignCompletesInterruptedLaunch(t *testing.T) {
	t.Parallel()
	const limit, campaign = "limit create SPRING-total --uses 5", "campaign create SPRING --currency BRL --late-commit reclaim --limit SPRING-total"

	for _, steps := range [][]string{
		{limit},
		{limit, campaign + " --percent 10"},
		{limit, campaign + " --percent 10", "code create SPRING SPRING10"},
	} {
		s := serve(t, t.TempDir())
		for _, step := range steps {
			s.cli(t, words(step)...)
		}

		for range 2 {
			s.cli(t, words(launchSpring+" --uses 5")...)
		}
		s.wantOutput(t, "campaign list", "…SPRING OPEN 1 500.00…")
		s.wantOutput(t, "order cart o --currency BRL --item shoes=100 --code SPRING10", "…due 90.00…")
	}
}

func TestCampaignKeepsEarlierFunds(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words("campaign create SPRING --currency BRL --late-commit reclaim")...)
	s.cli(t, words("campaign fund SPRING --amount 500 --key first")...)

	fails(t, exitFailed, "other funds", words(launchSpring+" --server "+s.url)...)
	s.wantOutput(t, "campaign list", "…SPRING OPEN 1 500.00…")
}

func TestCampaignWaitsForApproval(t *testing.T) {
	t.Parallel()
	session := newShellSession(t)
	run := func(command string) string {
		_, output := session.run(t, "coffer "+command)
		return output
	}
	const ana, ben = " --token-file ana.token", " --token-file ben.token"
	run("token new --id ana --tenant shop --role operator --file tokens.yaml >ana.token")
	run("token new --id ben --person ben --tenant shop --role approver --file tokens.yaml >ben.token")
	run("approval policy set fund --above 100.00 --currency BRL" + ana)

	waiting := run(launchSpring + ana)
	request := regexp.MustCompile(`APPROVAL_REQUIRED: request (\w+)`).FindStringSubmatch(waiting)
	if request == nil {
		t.Fatalf("the launch does not wait: %s", waiting)
	}
	contains(t, run(launchSpring+ana), request[0])
	contains(t, run(strings.Replace(launchSpring, "SPRING10", "SPRING11", 1)+ana), "other codes")

	// Another amount replaces the pending request, which then needs a new review.
	corrected := strings.Replace(launchSpring, "500", "600", 1)
	contains(t, run(corrected+ana), request[0])
	contains(t, run("approval approve "+request[1]+" --seen 1"+ben), "APPROVAL_CHANGED")
	contains(t, run("approval approve "+request[1]+" --seen 2"+ben), "approved")

	contains(t, run(corrected+ana), "already done")
	contains(t, run(launchSpring+ana), "other funds")
	contains(t, run("campaign list"+ana), " 600.00 ")
}

func TestInvalidCampaignCreatesNothing(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	for flags, want := range map[string]string{
		"--code A --percent 10":                         "pass --funds",
		"--funds 0":                                     "--funds",
		"--funds 1.001":                                 "--funds",
		"--funds 5 --region eu":                         "--region",
		"--funds 5 --code A":                            "together with a discount",
		"--funds 5 --automatic":                         "takes nothing off",
		"--funds 5 --buy 2":                             "is not a bundle",
		"--funds 5 --code A --percent 101":              "0 to 100",
		"--funds 5 --code A --percent 5 --cap 0":        "--cap",
		"--funds 5 --code A --percent 5 --amount-off 1": "cannot be combined",
	} {
		fails(t, exitUsage, want, words("campaign create SPRING --currency BRL --server "+s.url+" "+flags)...)
	}
	fails(t, exitFailed, "BUDGET_NOT_FOUND", "campaign", "get", "SPRING", "--server", s.url)
}

func TestOrderCartPrintsReceipt(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words(launchSpring)...)
	s.cli(t, words("card sell --amount 50 --currency BRL --code GIFT-3C5V-8W2Z-K7PA --key sale")...)

	const cart = "order cart o-1 --currency BRL --item shoes=100 --code SPRING10 --code GIFT-3C5V-8W2Z-K7PA --code SPRNG"
	const want = `order o-1, revision 1
		item      amount  currency
		total     100.00  BRL
		SPRING10  -10.00  BRL
		…K7PA     -50.00  BRL
		due        40.00  BRL
		left out "…NG": This code is not valid.`
	got := s.cli(t, words(cart)...)
	if immaterial.ReplaceAllString(got, "") != immaterial.ReplaceAllString(want, "") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// The advice of the import's warning makes shared and unique codes usable, and leaves a used code used.
func TestImportedCodesGetTerms(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words("campaign create OLD --currency BRL --funds 500")...)

	const warning = "HoldCart refuses"
	importCodes := func(text string, flags ...string) string {
		file := filepath.Join(t.TempDir(), "codes.csv")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, notes := coffer(t, append([]string{"code", "import", "OLD", file, "--server", s.url}, flags...)...)
		return notes
	}
	const export = "code,kind,max_uses,used,value\nSHARED,shared,9,2,20\nUNIQUE,unique,1,0,20\nSPENT,unique,1,1,20\n"
	contains(t, importCodes(export, "--payload-column", "value"), warning, `unknown key "value"`)
	contains(t, importCodes("code\nLISTED\n"), warning)

	const cart = "order cart o --currency BRL --item shoes=100 --code "
	s.wantOutput(t, cart+"SHARED", "…cannot be used here.")

	terms := strings.ReplaceAll("code,payload\nSHARED,#\nUNIQUE,#\nSPENT,#\nLISTED,#\n", "#", `"{""percent"":20}"`)
	if notes := importCodes(terms, "--update"); strings.Contains(notes, warning) {
		t.Errorf("valid terms cause a warning: %s", notes)
	}
	for code, due := range map[string]string{"SHARED": "80.00", "UNIQUE": "80.00", "LISTED": "80.00", "SPENT": "100.00"} {
		s.wantOutput(t, cart+code, "…due "+due+"…")
	}
}

// A card that another cart holds must not look spent, to the command line or to a client.
func TestHeldGiftCardIsShownAsHeld(t *testing.T) {
	t.Parallel()
	const card = "GIFT-3C5V-8W2Z-K7PA"
	s := serve(t, t.TempDir())
	s.cli(t, words("card sell --amount 50 --currency BRL --key sale --code "+card)...)
	s.cli(t, words("order cart o-1 --currency BRL --item hat=30 --code "+card)...)

	const price = "order price --currency BRL --item shoes=100 --code " + card
	s.wantOutput(t, price, `…due 80.00 BRL…other orders hold 30.00 BRL of "…K7PA"`)
	s.wantOutput(t, price+" o-1", "…due 50.00 BRL")
	s.wantOutput(t, "code check "+card, "…balance 20.00 BRL…held 30.00 BRL more…")

	shop := client.New(s.url)
	defer shop.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	check, err := shop.Orders().CheckGiftCard(ctx, client.GiftCardCheck{Code: card, Address: "203.0.113.7"})
	if err != nil {
		t.Fatal(err)
	}
	if got := check.GetBalanceMinor(); got != 2000 {
		t.Errorf("the balance is %d, want 2000", got)
	}
	if got := check.GetHeldMinor(); got != 3000 {
		t.Errorf("%d are held, want 3000", got)
	}
}
