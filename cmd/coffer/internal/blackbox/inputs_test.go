package blackbox

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
)

// Set-ups and results that several cases of TestOrdinaryInputs share.
const (
	inputBudget    = "campaign create B --currency EUR\ncampaign fund B --amount 1000\n"
	inputCommitted = inputBudget + "order reserve o-1 c:S --budget B --amount 5.00\norder commit o-1 c:S\n"
	inputOrder     = inputBudget + "order hold o-1 --revision 1 --total 55.00 --benefit c:S,budget=B,amount=5.00\n" +
		"order commit o-1 --revision 1 --payment p-1 --payment-amount 50.00\n"
	inputStarted = "payment start p-1 --order o-1 --amount 50.00 --currency EUR --channel psp\n"
	inputUnknown = inputStarted + "payment report p-1 --result unknown\n"
	inputPaid    = inputStarted + "payment report p-1 --result succeeded\n"
	inputYuan    = "payment start p-1 --order o-1 --amount 50.00 --currency CNY --channel psp\n"
	inputTwo     = "payment channel set psp --statements --within 1m\n" + inputUnknown +
		"payment start p-2 --order o-2 --amount 50.00 --currency EUR --channel psp\npayment report p-2 --result unknown\n"
	inputImport  = "statement import FILE --channel psp"
	inputColumns = inputImport + " --column payment=Reference --column amount=Amount --column currency=Currency --column date=Booked"
	inputSettled = ` => "bookings":1, & "settled":1, & "came_minor":{"EUR":5000}`
	inputRefund  = ` => "bookings":2, & "unknown_payment":0 & "came_minor":{"CNY":5000},"went_back_minor":{"CNY":2000}`
	inputWhole   = "\npayment get p-1 => \"order_id\":\"o-1\",\"state\":\"PAYMENT_STATE_SUCCEEDED\" & \"rest_minor\":\"5000\""
)

// inputCases holds test scripts, keyed by the number of their file in testdata/inputs. Each line is a command that
// must succeed, or a command followed by "=>" and the expected output fragments joined by "&". A fragment that starts
// with "!" must be absent.
var inputCases = map[string]string{
	"01": inputUnknown + inputImport + " --layout stripe => \"went_back_minor\":{\"EUR\":5000}\npayment get p-1 => \"rest_minor\":\"0\" & !\"order_id\":\"o-1\",\"state\":\"PAYMENT_STATE_SUCCEEDED\"",
	"02": inputPaid + inputImport + ` --layout stripe => "bookings":3,` + inputWhole,
	"04": inputPaid + inputImport + ` --layout stripe => "came_minor":{"EUR":5000},"went_back_minor":{"EUR":2000}`,
	"05": inputPaid + inputImport + ` --layout adyen => "bookings":3,` + inputWhole,
	"07": inputTwo + inputImport + " --from YESTERDAY => \"settled\":2, & \"recognized_layout\":\"stripe\"\n" +
		inputImport + " --ignore payment => \"unclear_entries\":1,\npayment get p-2 => PAYMENT_STATE_SUCCEEDED",
	"08": strings.ReplaceAll(inputPaid+inputImport+` => "unknown_payment":1,`+inputWhole, "p-1", "17"),
	"09": inputPaid + inputImport + " --layout adyen\nstatement import SECOND --channel psp\npayment get p-1 => \"rest_minor\":\"3000\"",
	"10": inputTwo + inputImport + " => \"partial\":true\npayment get p-2 => PAYMENT_STATE_UNKNOWN\nstatement list psp => \"statements\":[]",
	"11": inputCommitted + `import FILE --budget B --commit => "committed":0,"replayed":1,`,
	"13": inputBudget + "import FILE --budget B => \"reserved\":0, & \"rejected\":2, & --keep-ids\nimport FILE --budget B --keep-ids => \"reserved\":1,",
	"14": inputBudget + "order reserve o-1 c:S --budget B --minor 0100 => \"amount_minor\":\"100\"\norder reserve o-2 c:S --budget B --minor 0x10 => --minor is \"0x10\"",
	"15": inputOrder + `reconcile --orders FILE --grace 0s => "REFUND_NOT_REVERSED":{"count":1,"minor":{"EUR":500}}`,
	"16": "reconcile --orders FILE => unknown states: \"TRADE_FINISHED\" (1)\nreconcile --orders FILE --open trade_finished => \"state TRADE_FINISHED\":1",
	"17": `saga start FILE --id s-1 => \"deliver_on\":\"2026-03-04\",\"parcel\":12345678901234567890123,\"postcode\":\"01310\"`,
	"19": inputBudget + "import FILE --budget B --rejects OUT => \"rejected\":1,\ncat OUT => '=1+1,'+c,0,EUR,'@SUM(1),2,\nimport OUT --budget B => \"order_id\":\"=1+1\",\"benefit_key\":\"+c\"",
	"20": inputColumns + " => is longer than 1048576 bytes\nreconcile --orders FILE => is longer than 1048576 bytes",
	"22": inputUnknown + inputColumns + inputSettled,
	"23": inputUnknown + inputImport + inputSettled,
	"25": inputImport + "\nstatement list psp => \"from_date\":\"2026-03-02\",\"to_date\":\"2026-03-02\"",
	"26": inputUnknown + inputImport + inputSettled,
	"27": inputUnknown + inputImport + " --layout stripe" + inputSettled,
	"28": inputUnknown + inputColumns + " --column type=Kind => unknown types: \"payment\" (1) & --paid\n" + inputColumns + " --column type=Kind --paid payment" + inputSettled,
	"29": inputYuan + inputImport + " --layout wechat" + inputRefund + ` & "summary row":2`,
	"30": inputYuan + inputImport + " --layout alipay" + inputRefund,
	"31": inputUnknown + inputColumns + inputSettled + "\nstatement list psp => \"from_date\":\"2026-03-13\"",
	"32": inputColumns + ` --dry-run => "came_minor":{"EUR":105000}`,
	"34": inputUnknown + inputColumns + inputSettled + ` & "title row":1`,
	"35": strings.ReplaceAll(inputOrder, "o-1", "#1001") + `reconcile --orders FILE --grace 0s --layout shopify => "orders":1, & "differences":{}`,
	"36": inputBudget + `import FILE --budget B => "reserved":1, & "totals_minor":{"EUR":500}`,
	"38": "serve --config FILE --print-config => retention: 12000h",
	"39": "campaign list --token-file FILE => !contains no token",
	"40": inputUnknown + inputImport + inputSettled,
	"41": inputImport + " => SWIFT MT940",
	"43": inputColumns + ` => currency "EURO"`,
	"50": inputBudget + "code import B FILE => ignored columns: Created\ncode check FALL-7K2M-0001" + inputRefused + "\ncode check FALL-9QXD-0002" + inputValid,
	"52": inputBudget + "code import B FILE\ncode get MOVE-AAAA-0001 => STATE_USED\ncode get MOVE-BBBB-0002 => STATE_REVOKED\n" +
		"code check MOVE-CCCC-0003" + inputValid + " & 2099-01-31T00:00:00Z",
	"53": inputBudget + "code import B FILE => column \"balance\" suggests gift cards\ncode check CARD-4H7N-2W9R-0001" + inputRefused,
	"54": "wallet import FILE => \"created\":3, & \"totals_minor\":{\"EUR\":3240}\ncode check CARD-8T3B-6Y5C-0002 => \"balance_minor\":\"740\"\n" +
		`code check CARD-4H7N-2W9R-0001 => "balance_minor":"2500" & 2099-07-01T00:00:00Z`,
	"55": "wallet import FILE\nwallet import FILE\nwallet get c-17 => \"balance_minor\":\"1250\"\nwallet get c-18 => \"balance_minor\":\"300\"",
	"56": inputBudget + "code create B HELLO10 --uses 500 --per-customer 1\nimport FILE --budget B --commit => \"committed\":1, & warning: column \"code\" is left out\n" +
		"usage import FILE\ncode check HELLO10 --customer c-17" + inputRefused + "\ncode check HELLO10 --customer c-18 => \"uses_left\":\"499\"",
	"57": inputBudget + "code import B FILE => line 2 & is a list of several",
	"59": inputBudget + "code import B FILE => \"customer\" and \"customer_id\" both fit\ncode import B FILE --column customer=customer_id\n" +
		"code check HELD-5N3T-0002 --customer 17" + inputValid,
	"60": inputBudget + `code issue B FILE => "done":"2" & skipped rows: 1 (summary row) & ignored columns: Name, Spent`,
	"62": inputBudget + "code issue B FILE => on line 3 repeats line 2",
	"63": inputBudget + "code import B FILE => if the file has no header\ncode import B FILE --no-header => \"done\":\"2\"",
	"64": inputUnknown + inputImport + " --dry-run --column payment=InvoiceID --column amount=GrossTransactionAmount --currency EUR" +
		" --column date=TransactionCompletionDate" + inputSettled + "\n" + inputImport + inputSettled,
	"65": inputUnknown + inputImport + inputSettled + ` & "section header or footer":2`,
}

// recent moves the dates in text from March and April 2026 to three and two months ago, because a booking that is
// over a year older than its payment opens a case.
var recent = func() func(text string) string {
	year, month, _ := time.Now().UTC().Date()
	march := time.Date(year, month-3, 1, 0, 0, 0, 0, time.UTC)
	return strings.NewReplacer("2026-03-", march.Format("2006-01-"), ".03.2026", march.Format(".01.2006"),
		"2026-04-", march.AddDate(0, 1, 0).Format("2006-01-")).Replace
}()

// zipped returns a ZIP archive with text as its only file.
func zipped(t *testing.T, text string) string {
	t.Helper()
	var out strings.Builder
	archive := zip.NewWriter(&out)
	file, err := archive.Create("s.xml")
	if err == nil {
		_, err = io.WriteString(file, text)
	}
	if err := errors.Join(err, archive.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestOrdinaryInputs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := serve(t, t.TempDir())
	now := time.Now().UTC()
	today, yesterday := now.Format(time.DateOnly), now.AddDate(0, 0, -1).Format(time.DateOnly)
	for number, script := range inputCases {
		t.Run(number, func(t *testing.T) {
			files, _ := filepath.Glob("testdata/inputs/" + number + "-*")
			for i, name := range files {
				text := strings.NewReplacer("@TODAY@", today, "@YESTERDAY@", yesterday).Replace(recent(readFile(t, name)))
				if strings.Contains(name, "-in-zip") {
					text = zipped(t, text)
				}
				files[i] = csvFile(t, text)
			}
			s.script(t, "c"+number, strings.NewReplacer("FILE", files[0], "SECOND", files[len(files)-1], "OUT", files[0]+".out", "YESTERDAY", yesterday).Replace(recent(script)))
		})
	}
}

// script runs the lines of one of inputCases in a tenant.
func (s *served) script(t *testing.T, tenant, script string) {
	t.Helper()
	for line := range strings.SplitSeq(script, "\n") {
		command, parts, expects := strings.Cut(line, " => ")
		code, out, errs := exitOK, "", ""
		if path, ok := strings.CutPrefix(command, "cat "); ok {
			out = readFile(t, path)
		} else {
			env := []string{"COFFER_SERVER=" + s.url, "COFFER_TENANT=" + tenant}
			code, out, errs = cofferEnv(t, env, strings.Fields(command+map[bool]string{true: " --json"}[!strings.HasPrefix(command, "serve")])...)
		}
		if !expects && code != exitOK {
			t.Fatalf("%s: exit code %d: %s%s", command, code, out, errs)
		}
		for part := range strings.SplitSeq(parts, " & ") {
			if part, absent := strings.CutPrefix(part, "!"); strings.Contains(out+errs, part) == absent {
				t.Errorf("%s: %s is there: %t\n%s%s", command, part, absent, out, errs)
			}
		}
	}
}

func TestValuesMeanWhatWasWritten(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.script(t, "keys", "campaign create B --currency EUR\ncampaign fund B --minor 010000 => \"10000\" & warning: without --key\ncampaign fund B --minor 1 --key k => !warning\n"+
		"wallet create w --currency EUR\nwallet grant w --minor 1 => warning: without --key")
	s.script(t, "lines", "fact submit shop e-1 refund-succeeded o-1 --reference r --benefit c:S=1.00 => requires --currency")
	s.script(t, "config", fmt.Sprintf("serve --print-config --config %s => page_rows: 10\nserve --print-config --config %s => expiry.page_rows is \"1.5\"",
		csvFile(t, "expiry: {<<: {page_rows: 010}}\n"), csvFile(t, "expiry: {page_rows: 1.5}\n")))
	s.script(t, "saga", inputBudget+"saga start "+csvFile(t, "name: n\ntimeout: 1d\nsteps:\n- {name: a, command: reserve, with: {benefit_key: b, budget: B, amount_minor: 5, currency: EUR, ttl: 2d}}\n")+
		` --id s => \"timeout\":\"24h0m0s\" & \"ttl\":\"48h0m0s\"`)
}

// Attribute columns feed a budget that is limited per customer.
func TestImportAttributes(t *testing.T) {
	t.Parallel()
	file := csvFile(t, "order_id;benefit_key;Discount;Email\no-1;b;12,50;c-1\no-2;b;1;c-1\no-3;b;1;c-2\n")
	load := "import " + file + " --budget B --batch 1 --concurrency 1 --currency EUR --column amount=Discount"
	serve(t, t.TempDir()).script(t, "shop", "limit create once --by customer --uses 1\ncampaign create B --currency EUR --limit once\ncampaign fund B --amount 100\n"+
		load+" => \"rejected\":3, & attributes.customer\n"+
		load+` --column attribute.customer=Email --attempt 2 => "reserved":2, & "rejected":1, & "totals_minor":{"EUR":1350}`)
}

// The suggested retry command parses the rejects with the same flags as the original import.
func TestImportProposesItsFlags(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "EUR")
	file := csvFile(t, "order_id;benefit_key;Net Sum\no-1;b;1.000\n")
	fails(t, exitFailed, "--budget B --currency=EUR --decimal-comma --column 'amount=Net Sum' --attempt 2",
		"import", file, "--budget", "B", "--currency", "EUR", "--decimal-comma", "--column", "amount=Net Sum", "--server", s.url)
}

// A transfer whose end-to-end ID was chosen by the payer is matched by its creditor reference.
func TestStatementSecondReference(t *testing.T) {
	t.Parallel()
	file := csvFile(t, strings.Replace(recent(readFile(t, "testdata/inputs/26-camt-creditor-reference.xml")), "NOTPROVIDED", "payer-7", 1))
	load := strings.Replace(inputImport, "FILE", file, 1)
	serve(t, t.TempDir()).script(t, "shop", inputUnknown+load+inputSettled+"\n"+load+` => "taken_before":1,`)
}
