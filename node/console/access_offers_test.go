package console_test

import (
	"cmp"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// No link leads a role to a page or an action that it is then denied.
func TestOffersArePermitted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, role := range []access.Roles{access.Marketing, access.Support, access.Finance, access.Auditor, access.Approver, access.Proposer, access.Operator} {
		t.Run(role.String(), func(t *testing.T) {
			t.Parallel()
			o := newBusyOffice(t)
			const cart = `"revision":1,"currency":"BRL","ttl":"900s","lines":[{"line_id":"l","quantity":2,"price_minor":2000}],` +
				`"attributes":{"customer":"c-18"},"benefits":[{"benefit_key":"b","budget":"SPRING","amount_minor":200}]}`
			o.do("operator",
				`ReservationService/HoldOrder {"order_id":"open",`+cart,
				`ReservationService/HoldOrder {"order_id":"short",`+cart,
				`ReservationService/CommitOrder {"order_id":"short","revision":1,"payment_id":"s","amount_minor":1,"paid":true}`,
				`ReservationService/HoldOrder {"order_id":"owed",`+cart,
				`ReservationService/CommitOrder {"order_id":"owed","revision":1,"payment_id":"o","amount_minor":1800,"paid":true}`,
				`ReservationService/RefundOrder {"order_id":"owed","refund_id":"r","lines":[{"line_id":"l","quantity":1}]}`)
			o.catchUp()

			token, sum, _ := access.New("visitor")
			o.tokens["visitor"] = token
			o.load([]byte("tokens:\n" + (&access.Entry{ID: "visitor", Person: "visitor", Tenant: tenant, Roles: role, Sum: sum}).YAML(2)))
			b := o.browserOf(t, "visitor")

			for range 2 { // the second round finds the visitor's own requests for approval
				for _, form := range b.crawlOffers() {
					b.wantPermitted(b.submitAnything(form), "submitting "+form.url.RequestURI())
				}
			}
		})
	}
}

func TestOnlyApproversAreOfferedAVote(t *testing.T) {
	t.Parallel()
	o := newBusyOffice(t)
	request := "approval?id=" + approval.IDOf(&closing)

	marketing := o.browserOf(t, "marketing").open(request)
	marketing.has(t, "Approved by")
	o.wantHidden("marketing's page", marketing.body, "Approve…", "Reject…")

	approver := o.browserOf(t, "approver")
	approver.open(request).has(t, `href="approve?`)
	approver.perform(request, "reject")
}

func TestExportOffersOnlyPermittedData(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.browserOf(t, "finance").open("export").has(t, `value="codes"`, `value="entries"`)

	form := o.browserOf(t, "marketing").open("export")
	form.has(t, `value="codes"`)
	o.wantHidden("marketing's form", form.body, `value="entries"`)
}

// crawlOffers follows every link, and returns the forms of the actions that it finds.
func (b *browser) crawlOffers() (forms []*page) {
	seen, actions := map[string]bool{}, console.Actions()
	for pages := []*page{b.open("")}; len(pages) > 0; pages = pages[1:] {
		for _, link := range pages[0].links(b.T) {
			to, _ := url.Parse(link)
			subject := to.Path + " " + to.Query().Get("id")
			if seen[subject] {
				continue
			}
			seen[subject] = true

			p := b.open(to.RequestURI()[1:])
			b.wantPermitted(p, pages[0].url.RequestURI()+" offers "+subject)
			if actions[to.Path[1:]] != "" {
				forms = append(forms, p)
			} else if strings.Contains(p.header.Get("Content-Type"), "html") {
				pages = append(pages, p)
			}
		}
	}

	if len(seen) < 15 {
		b.Errorf("only %d links", len(seen))
	}
	return forms
}

// submitAnything takes a form through its preview and its submission. The values may be invalid.
func (b *browser) submitAnything(p *page) *page {
	samples := map[string]string{"amount": "1", "reason": "asked for", "currency": "BRL", "id": "new", "max": "9", "code": "NEW", "to": "c-17"}
	for range 3 {
		m := asked.FindStringSubmatch(p.body)
		if m == nil {
			break
		}

		form := url.Values{}
		for _, in := range filled.FindAllStringSubmatch(m[3], -1) {
			form.Set(in[1], cmp.Or(html.UnescapeString(in[2]), samples[in[1]]))
		}
		p = b.answer(b.PostForm(b.at+"/"+html.UnescapeString(m[2]), form))
	}
	return p
}

var denial = regexp.MustCompile(`.*Permission denied.*`)

func (b *browser) wantPermitted(p *page, what string) {
	b.Helper()
	if p.status == http.StatusForbidden || strings.Contains(p.body, "Permission denied") {
		b.Errorf("%s: status %d: %s", what, p.status, denial.FindString(p.body))
	}
}
