package console_test

import (
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/console"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const outOfDate = "This form was out of date, and did nothing"

// colleague is a second operator.
const colleague = "colleague"

// stage runs the steps of a formRow.
type stage struct {
	*till
	t        *testing.T
	node     http.Handler
	browsers map[string]*browser
	// names holds the values of $id, $code_id and so on.
	names map[string]string
}

// forEachForm calls run for each action's row that applies, after the row's given steps.
func forEachForm(t *testing.T, applies func(formRow) bool, run func(*stage, string, formRow)) {
	t.Parallel()
	w := newWorld(t, access.Operator)
	file := "tokens:\n"
	for name, role := range map[string]access.Roles{"operator": access.Operator, colleague: access.Operator, "approver": access.Approver} {
		token, sum, _ := access.New(name)
		w.tokens[name] = token
		file += (&access.Entry{ID: name, Person: name, Tenant: access.EveryTenant, Roles: role, Sum: sum}).YAML(2)
	}
	w.load([]byte(file))

	node := w.node(t)
	shop := newTill(w, serve(t, node))
	w.must(shop.api.SetApprovalPolicy(t.Context(), fundingRule))

	for path := range formRows {
		if console.Actions()[path] == "" {
			t.Errorf("formRows has %s, which is no action", path)
		}
	}

	for _, path := range slices.Sorted(maps.Keys(console.Actions())) {
		row, ok := formRows[path]
		if !ok || (row.noSubject == "") == (row.meanwhile == "") {
			t.Errorf("formRows needs a row for %s, with either a change of its subject or the reason why it has none", path)
		}
		if hasSubject := console.HasSubject(path); ok && hasSubject != (row.noSubject == "") {
			t.Errorf("%s has a subject: %t, and its row says otherwise", path, hasSubject)
		}
		if !ok || !applies(row) {
			continue
		}

		t.Run(path, func(t *testing.T) {
			s := &stage{till: shop, t: t, node: node, browsers: map[string]*browser{}, names: map[string]string{"id": "x-" + path}}
			for _, step := range row.given {
				s.do(step)
			}
			run(s, path, row)
		})
	}
}

var (
	nameInStep     = regexp.MustCompile(`\$(id|code_id|case_id|approval_id|wallet)`)
	nameInResponse = regexp.MustCompile(`"(code_id|case_id|approval_id|wallet)":\s*"([^"]+)"`)
)

func (s *stage) expand(text string) string {
	return nameInStep.ReplaceAllStringFunc(text, func(name string) string { return s.names[name[1:]] })
}

func (s *stage) browser(role string) *browser {
	if s.browsers[role] == nil {
		s.browsers[role] = s.as(s.t, role)
	}
	return s.browsers[role]
}

// do runs a step: an API call, a form with its values, awaitCases or runBatches.
func (s *stage) do(step string) {
	s.t.Helper()
	target, rest, _ := strings.Cut(s.expand(step), " ")

	switch {
	case step == awaitCases:
		s.Clock.Advance(20 * 24 * time.Hour)
		s.must(nil, s.facts.Settle(s.t.Context(), tenant, s.names["id"]))
		clear(s.browsers) // their sessions have ended
		s.do(`CaseService/ListCases {"order_id":"$id"}`)
	case step == runBatches:
		for range 4 {
			s.must(s.Coupons.Advance(s.t.Context(), tenant, 100))
		}
	case methods[target] != nil:
		rest = strings.ReplaceAll(rest, "$soon", s.Clock.Now().Add(48*time.Hour).Format(time.RFC3339))
		response := post(s.node, target, s.tokens["operator"], tenant, rest)
		if failed(response) {
			s.t.Fatalf("%s: %s", step, response)
		}
		for _, m := range nameInResponse.FindAllStringSubmatch(response, -1) {
			s.names[m[1]] = m[2]
		}
	default:
		b := s.browser(roleFor(target, colleague))
		p := b.fill(b.open(target), s.values(rest+"&reason=theirs")...)
		if p.status != http.StatusOK {
			s.t.Fatalf("%s has status %d: %s", step, p.status, alertOf(p))
		}
		if p.url.Path == "/approval" {
			s.names["approval_id"] = p.url.Query().Get("id")
		}
	}
}

// roleFor returns who submits a form. Only the colleague makes and withdraws requests.
func roleFor(form, usual string) string {
	path, _, _ := strings.Cut(form, "?")
	switch path {
	case "approve", "reject":
		return "approver"
	case "withdraw":
		return colleague
	}
	return usual
}

// values turns a query into pairs of names and values.
func (s *stage) values(query string) (pairs []string) {
	for days := 5; days <= 9; days++ {
		query = strings.ReplaceAll(query, fmt.Sprint("$in", days), s.Clock.Now().AddDate(0, 0, days).Format(time.DateOnly))
	}

	parsed, err := url.ParseQuery(s.expand(query))
	s.must(nil, err)
	for name := range parsed {
		pairs = append(pairs, name, parsed.Get(name))
	}
	return pairs
}

func (s *stage) open(path string, row formRow) (*browser, *page) {
	query := "id=$id"
	if row.query != "" {
		query = row.query
	}
	b := s.browser(roleFor(path, "operator"))
	return b, b.open(path + "?" + s.expand(query))
}

// press submits the page's form once, whether that previews or performs the action.
func (b *browser) press(p *page, values ...string) *page {
	b.Helper()
	_, action, form := b.formOf(p, values...)
	return b.answer(b.PostForm(b.at+"/"+action, form))
}

func needsPreview(p *page) bool { return strings.Contains(p.body, ">Preview<") }

var alert = regexp.MustCompile(`role="alert".*`)

func alertOf(p *page) string { return alert.FindString(p.body) }

// lastStep returns the page whose button performs the action.
func (s *stage) lastStep(b *browser, form *page, values []string) *page {
	s.t.Helper()
	if !needsPreview(form) {
		return form
	}

	preview := b.press(form, values...)
	if needsPreview(preview) {
		s.t.Fatalf("there is no preview: %s", alertOf(preview))
	}
	return preview
}

// expectNoWrites fails if the store differs once it returns.
func (s *stage) expectNoWrites(run func()) {
	s.t.Helper()
	s.catchUp()
	before := map[string]string{}
	for _, row := range s.rows() {
		before[string(row.Key)] = string(row.Value)
	}

	run()

	for _, row := range s.rows() {
		if value, ok := before[string(row.Key)]; !ok || value != string(row.Value) {
			s.t.Errorf("the row %q was written: %q", row.Key, row.Value)
		}
		delete(before, string(row.Key))
	}
	for key := range before {
		s.t.Errorf("the row %q was deleted", key)
	}
}

func hasSubject(row formRow) bool { return row.noSubject == "" }

func TestEveryFormIsRefusedAfterItsSubjectChanged(t *testing.T) {
	forEachForm(t, hasSubject, func(s *stage, path string, row formRow) {
		values := s.values(row.values + "&reason=mine")
		b, opened := s.open(path, row)
		last := s.lastStep(b, opened, values)
		s.do(row.meanwhile)
		_, today := s.open(path, row)

		s.expectNoWrites(func() {
			for _, form := range []*page{opened, last} {
				p := b.press(form, values...)
				if !strings.Contains(p.body, outOfDate) {
					s.t.Errorf("the form leads to %s, status %d: %s", p.url, p.status, alertOf(p))
				}
				if p.field("subject") != today.field("subject") {
					s.t.Error("the form is not shown for today's subject")
				}
			}
		})
	})
}

func TestEveryRepeatedFormIsDone(t *testing.T) {
	forEachForm(t, hasSubject, func(s *stage, path string, row formRow) {
		values := s.values(row.values + "&reason=mine")
		b, opened := s.open(path, row)
		last := s.lastStep(b, opened, values)

		first, second := b.press(last, values...), b.press(last, values...)
		for i, p := range []*page{first, second} {
			if p.status != http.StatusOK || p.url.Path != first.url.Path {
				s.t.Errorf("click %d leads to %s, status %d: %s", i+1, p.url, p.status, alertOf(p))
			}
		}
	})
}

var (
	visibleInput  = regexp.MustCompile(`<(?:input id|select id|input type="(?:radio|checkbox)" name)="([^"]*)"`)
	selectElement = regexp.MustCompile(`(?s)<select id="([^"]*)".*?</select>`)
	chosenOption  = regexp.MustCompile(`<option selected>([^<]*)`)
	firstOption   = regexp.MustCompile(`<option>([^<]*)`)
)

// choicesOf returns the names and values that a browser sends for the page's lists.
func choicesOf(p *page) (pairs []string) {
	for _, list := range selectElement.FindAllStringSubmatch(p.body, -1) {
		option := chosenOption.FindStringSubmatch(list[0])
		if option == nil {
			option = firstOption.FindStringSubmatch(list[0])
		}
		if option != nil {
			pairs = append(pairs, list[1], option[1])
		}
	}
	return pairs
}

// The user enters nothing but a reason.
func TestNoUntouchedFormChangesAnything(t *testing.T) {
	canOpen := func(row formRow) bool { return row.untouched == "" || row.untouched == confirms && hasSubject(row) }

	forEachForm(t, canOpen, func(s *stage, path string, row formRow) {
		b, p := s.open(path, row)
		if row.untouched == confirms {
			for _, input := range visibleInput.FindAllStringSubmatch(asked.FindString(p.body), -1) {
				if input[1] != "reason" {
					s.t.Errorf("the form asks for %s, so it is more than a confirmation", input[1])
				}
			}
			return
		}

		s.expectNoWrites(func() {
			for range 3 { // a first step, a preview and the action
				if alertOf(p) == "" {
					p = b.press(p, append(choicesOf(p), "reason", "mine")...)
				}
			}
		})
		if alertOf(p) == "" || strings.Contains(alertOf(p), outOfDate) {
			s.t.Errorf("the form leads to %s, status %d: %s", p.url, p.status, alertOf(p))
		}
	})
}

func TestStaleSettingsStartFromTodaysValues(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")
	const debt = "wallet-debt?id=card-1"

	old := b.open(debt)
	b.fill(b.open(debt), "amount", "500", "settle", "the overdraft", "reason", "theirs")

	today := b.fill(old, "settle", "the debt cap", "reason", "<i>mine")
	today.has(t, outOfDate, "Its debt cap is now 500.00 BRL.", `name="amount" value="500.00"`, "<option selected>the overdraft", `value="<i>mine"`)
	wantNoMarkup(t, today)
	b.fill(today, "settle", "the debt cap").has(t, "The debt policy was saved.", "may owe up to 500.00")
}

func TestSpendingLeavesFormsValid(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", "")
	b := o.browserOf(t, "operator")

	forms := map[string]*page{}
	for _, path := range []string{"update", "fund", "change-discount", "freeze"} {
		forms[path] = b.open(path + "?id=SALE")
	}

	for i, tc := range [][4]string{
		{"update", "name", "Sale", "The changes were saved."},
		{"fund", "amount", "5", "The funds were added."},
		{"change-discount", "percent", "5", "The discount was saved."},
		{"freeze", "id", "SALE", "The campaign is frozen."},
	} {
		o.spend("SALE", fmt.Sprint("o-", i), 1_00)
		b.fill(forms[tc[0]], tc[1], tc[2], "reason", "r").has(t, tc[3])
	}
}

func TestRequesterWithdrawsAnOpenRequest(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.requireApproval(ledger.OpFund)
	b := s.as(t, "operator")

	request := b.fill(b.open("fund?id=AUTUMN"), "amount", "5", "reason", "r")
	request.omits(t, "Reject…")

	path := "approval?" + request.url.RawQuery
	s.as(t, "approver").open(path).omits(t, "Withdraw…")
	b.perform(path, "withdraw").has(t, "You withdrew the request", "Withdrawn by operator")
}

func TestBackDoesNotReplaceACardAgain(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.sellCard(&cofferv1.SellGiftCardRequest{Wallet: "gift", Code: printedCard})
	link := regexp.MustCompile(`href="(replace-card[^"]*)"`)

	from := d.b.open("wallet?id=gift")
	for range 2 { // from the wallet's page, and then from that of the new code
		form := html.UnescapeString(link.FindStringSubmatch(from.body)[1])
		from = d.b.fill(d.b.open(form), "reason", "lost")
		from.has(t, "This is the new code.")

		again := d.b.open(form)
		again.has(t, "This card is replaced already.")
		again.omits(t, ">Replace card<")
	}
}
