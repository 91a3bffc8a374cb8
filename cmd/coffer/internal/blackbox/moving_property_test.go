package blackbox

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
)

// movedDatasets lists the exports in the order of their imports. key is the column by which rows are compared, own has those
// that differ between tenants, and optional those that the second export may lack.
var movedDatasets = []struct {
	name, key     string
	own, optional []string
}{
	{"wallets", "wallet", []string{"grant", "priority"}, []string{"end_time", "kinds", "state"}},
	{"codes", "code", []string{"create_time", "assign_time", "code_id", "batch_id"}, []string{"end_time", "payload", "state", "used", "per_customer"}},
	{"usage", "attributes", nil, nil},
}

// sheet is an exported table with its header.
type sheet [][]string

func (s sheet) cell(line int, heading string) string { return s[line-1][slices.Index(s[0], heading)] }

func (s sheet) without(t *testing.T, heading string) (rest sheet) {
	i := slices.Index(s[0], heading)
	if i < 0 {
		t.Fatalf("no column %s in %q", heading, s[0])
	}

	for _, row := range s {
		rest = append(rest, slices.Delete(slices.Clone(row), i, i+1))
	}
	return rest
}

// byKey returns the sorted rows of each key, without those of empty wallets.
func (s sheet) byKey(key string) map[string][]string {
	rows := map[string][]string{}
	for line := 2; line <= len(s); line++ {
		if key == "wallet" && s.cell(line, "balance_minor") == "0" {
			continue
		}

		if key == "code" && s.cell(line, "valid_for_ms") != "" { // it may count from the moment of the import
			s[line-1][slices.Index(s[0], "end_time")] = ""
		}

		k := s.cell(line, key)
		rows[k] = append(rows[k], strings.Join(s[line-1], ","))
		slices.Sort(rows[k])
	}
	return rows
}

func (s *served) exportSheet(t *testing.T, tenant, dataset string) sheet {
	cutoff := time.Now().Add(time.Millisecond).Format(time.RFC3339Nano)
	rows, err := csv.NewReader(strings.NewReader(s.cli(t, "export", dataset, "--to", cutoff, "--tenant", tenant))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func (s *served) importSheet(t *testing.T, tenant, dataset string, rows sheet, flags ...string) *importer.Report {
	report := &importer.Report{}
	if len(rows) == 1 {
		return report
	}

	var text strings.Builder
	if err := csv.NewWriter(&text).WriteAll(rows); err != nil {
		t.Fatal(err)
	}

	command := []string{strings.TrimSuffix(dataset, "s"), "import", csvFile(t, text.String()), "--json", "--tenant", tenant}
	out := s.cli(t, append(command, flags...)...)
	if err := json.Unmarshal([]byte(out), report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return report
}

// tradeAtRandom changes what fillAtRandom has created. The ledger rejects some of the commands.
func tradeAtRandom(t *testing.T, s *served, random *rand.Rand, codes []string) {
	actions := []string{
		"order reserve NEW c --amount 7.40 --type coupon --code CODE --attribute customer=c; order commit NEW c",
		"order reserve NEW c --amount 0.01 --type coupon --code CODE --attribute customer=a; order commit NEW c",
		"order refund OLD c --refund NEW --amount 2",
		"code pause CODE", "code resume CODE", "code revoke CODE", "code update CODE --payload NEW", "code update CODE --uses 7",
		"wallet grant WALLET --amount 3 --expires-in 9d --key NEW", "campaign freeze WALLET", "campaign unfreeze WALLET",
		"code create B NEW", "code claim B --customer NEW --key k",
	}

	for n := range 60 {
		i := random.IntN(len(codes))
		names := strings.NewReplacer("NEW", fmt.Sprint("n-", n), "OLD", fmt.Sprint("o-", i, "-0"), "CODE", codes[i], "WALLET", fmt.Sprint("w-", i))
		for command := range strings.SplitSeq(names.Replace(actions[random.IntN(len(actions))]), ";") {
			code, out, errs := coffer(t, strings.Fields(command+" --server "+s.url)...)
			if code != exitOK && code != exitFailed {
				t.Fatalf("%s: %s%s", command, out, errs)
			}
		}
	}
}

// isReported reports whether an import of rows has named a key as kept or missing.
func isReported(report *importer.Report, rows sheet, heading, key string) bool {
	for _, lines := range report.Kept {
		if slices.ContainsFunc(lines.First, func(line int) bool { return rows.cell(line, heading) == key }) {
			return true
		}
	}

	label := " " + key + " "
	if heading == "attributes" {
		label = "by " + strings.TrimSuffix(strings.TrimPrefix(key, `{"customer":`), "}")
	}
	return slices.ContainsFunc(report.MissingItems, func(item string) bool { return strings.Contains(item, label) })
}

// excuseMissingUses gives a code the count of uses that it has in want, if one of its uses is reported as missing.
func (s sheet) excuseMissingUses(want sheet, usage *importer.Report) {
	counts := map[string]string{}
	for line := 2; line <= len(want); line++ {
		counts[want.cell(line, "code")] = want.cell(line, "used")
	}

	missing := strings.Join(usage.MissingItems, "\n")
	for line := 2; line <= len(s); line++ {
		if strings.Contains(missing, "a use of "+s.cell(line, "code_id")+" by ") {
			s[line-1][slices.Index(s[0], "used")] = counts[s.cell(line, "code")]
		}
	}
}

// Importing two exports of a tenant equals importing the second alone, or each difference is reported.
func TestSecondImportEqualsOrReports(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seeds, err := strconv.ParseUint(cmp.Or(os.Getenv("COFFER_TEST_MOVES"), "2"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}

	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			moveTwice(t, rand.New(rand.NewPCG(seed, 2)), seed%2 == 1)
		})
	}
}

func moveTwice(t *testing.T, random *rand.Rand, dropsColumns bool) {
	s := serveEnv(t, t.TempDir(), []string{quickWork, "COFFER_GUESSES_LIMIT=100"})
	for _, tenant := range []string{"default", "both", "second"} {
		s.script(t, tenant, inputBudget+"limit create each --by customer --uses 2\ncampaign create brand/C --currency EUR --limit each\ncampaign fund brand/C --amount 1000")
	}

	codes := fillAtRandom(t, s, random)
	for _, d := range movedDatasets {
		s.importSheet(t, "both", d.name, s.exportSheet(t, "default", d.name))
	}
	tradeAtRandom(t, s, random, codes)

	changed, files, reports := 0, map[string]sheet{}, map[string]*importer.Report{}
	for _, d := range movedDatasets {
		rows := s.exportSheet(t, "default", d.name)
		if dropsColumns && d.optional != nil {
			rows = rows.without(t, d.optional[random.IntN(len(d.optional))])
			if slices.Contains(rows[0], "availability") { // only a whole export may have this column unread
				rows = rows.without(t, "availability")
			}
		}

		s.importSheet(t, "second", d.name, rows)
		files[d.name], reports[d.name] = rows, s.importSheet(t, "both", d.name, rows, "--update")
		changed += reports[d.name].Updated
	}
	if changed == 0 {
		t.Error("the second import has changed nothing")
	}

	for _, d := range movedDatasets {
		both, second := s.exportSheet(t, "both", d.name), s.exportSheet(t, "second", d.name)
		if d.name == "codes" {
			both.excuseMissingUses(second, reports["usage"])
		}
		for _, heading := range d.own {
			both, second = both.without(t, heading), second.without(t, heading)
		}

		// The availability of a gift card follows both its wallet and its code. If the second export has no column state,
		// a wallet stays frozen or a code revoked. That difference is reported for its own row, and not for the other.
		if dropsColumns && d.optional != nil {
			both, second = both.without(t, "availability"), second.without(t, "availability")
		}

		got, want := both.byKey(d.key), second.byKey(d.key)
		keys := maps.Clone(got)
		maps.Copy(keys, want)
		for key := range keys {
			if !slices.Equal(got[key], want[key]) && !isReported(reports[d.name], files[d.name], d.key, key) {
				t.Errorf("%s differs unreported:\n%q\nafter both: %q\nafter the second: %q", key, both[0], got[key], want[key])
			}
		}
	}
	s.cli(t, "audit")
}
