package privacy

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A vote, or the settling of a case, fact or payment, keeps its reason in its own row and in the activity log. If it is
// about one of the subject's orders, the whole text goes, like that of any other reason.

// decisions holds the keys of the rows with such reasons, and the IDs by which the activity log names them.
type decisions struct {
	approvals, cases, closedBefore, facts, payments [][]byte
	ids                                             []string
}

// eraseDecisions erases the copies first, because only the originals lead to them after a crash.
func (r *run) eraseDecisions(ctx context.Context, orders []string) error {
	all, err := db.ReadEach(ctx, r.db, orders, ordersPerTx, r.readDecisions)
	if err != nil {
		return err
	}

	for _, d := range all {
		if len(d.ids) == 0 {
			continue
		}

		if err := r.eraseLogged(ctx, d.ids); err != nil {
			return err
		}
		if err := r.apply(ctx, tableStage("", schema.Cases, eraseClosing, nil), d.cases); err != nil {
			return err
		}
		if err := r.apply(ctx, tableStage("", schema.Cases, eraseEarlierClosings, nil), d.closedBefore); err != nil {
			return err
		}
		if err := r.apply(ctx, tableStage("", schema.Facts, eraseResolution, nil), d.facts); err != nil {
			return err
		}
		if err := r.apply(ctx, tableStage("", schema.Payments, eraseSettlements, nil), d.payments); err != nil {
			return err
		}
		if err := r.apply(ctx, tableStage("", schema.Approvals, eraseVotes, nil), d.approvals); err != nil {
			return err
		}
	}
	return nil
}

// readDecisions skips an unreadable table, which a later stage reports.
func (r *run) readDecisions(rd kv.Reader, order string) (d decisions, _ error) {
	tenant, all := r.task.Tenant, kv.RangeOptions{}
	requestIndex, caseIndex := rd.Range(r.keys.ApprovalsOf(tenant, order).All(), all), rd.Range(r.keys.CasesOfOrder(tenant, order), all)
	paymentRows := rd.Range(r.keys.PaymentsOf(tenant, order).All(), all)

	facts, factErr := schema.Facts.DecodeAll(r.keys, rd.Range(r.keys.FactsOf(tenant, order).All(), all))
	payments, paymentErr := schema.Payments.DecodeAll(r.keys, paymentRows)
	requests, requestErr := resolve(r.keys, rd, schema.Approvals, requestIndex)
	cases, caseErr := resolve(r.keys, rd, schema.Cases, caseIndex)

	// The case of a fact or payment closes with the same reason.
	var resolutions []string
	for i := range payments {
		p := &payments[i]
		for _, text := range settlementReasons(p) {
			d.payments, d.ids = append(d.payments, schema.Payments.Key(r.keys, p)), append(d.ids, p.ID)
			resolutions = append(resolutions, *text)
		}
	}
	for i := range facts {
		if f := &facts[i]; f.Resolution != "" {
			d.facts, d.ids = append(d.facts, schema.Facts.Key(r.keys, f)), append(d.ids, f.Event)
			resolutions = append(resolutions, ledger.Truncate(f.Resolution, casefile.MaxText))
		}
	}
	for i := range cases {
		c := &cases[i]
		if c.Dismissed || slices.Contains(resolutions, c.Resolution) {
			d.cases, d.ids = append(d.cases, schema.Cases.Key(r.keys, c)), append(d.ids, c.ID())
		}
		if c.Earlier != nil { // any of them may be a person's
			d.closedBefore, d.ids = append(d.closedBefore, schema.Cases.Key(r.keys, c)), append(d.ids, c.ID())
		}
	}
	for i := range requests {
		if request := &requests[i]; slices.ContainsFunc(request.Story, hasPersonsReason) {
			d.approvals, d.ids = append(d.approvals, schema.Approvals.Key(r.keys, request)), append(d.ids, request.ID)
		}
	}

	return d, cmp.Or(slices.DeleteFunc([]error{factErr, paymentErr, requestErr, caseErr}, schema.IsCorrupt)...)
}

func resolve[R any](keys *schema.Keys, rd kv.Reader, t *schema.Table[R], index kv.Rows) ([]R, error) {
	entries, _, err := index.Wait()
	if err != nil {
		return nil, err
	}
	return t.ResolveAll(keys, rd, entries)
}

// eraseLogged erases the reasons of the logged calls about some approvals, cases, facts and payments.
func (r *run) eraseLogged(ctx context.Context, ids []string) error {
	s := tableStage("", schema.Activities, func(_ *run, a *report.Activity) finding {
		var fields map[string]string
		_ = json.Unmarshal([]byte(a.Subject), &fields) // a call without a subject has no fields
		if !slices.Contains(ids, cmp.Or(fields["approval_id"], fields["case_id"], fields["event_id"], fields["payment_id"])) {
			return finding{}
		}
		return editReason(a, erase)
	}, nil)

	return r.db.Scan(ctx, schema.Activities.Prefix(r.keys, r.task.Tenant).All(), func(rows []kv.KeyValue) error {
		var keys [][]byte
		for _, row := range rows {
			if r.visit(s, row) != nil {
				keys = append(keys, row.Key)
			}
		}
		return r.apply(ctx, s, keys)
	})
}

func eraseClosing(_ *run, c *casefile.Case) finding { return finding{text: erase(&c.Resolution)} }

func eraseEarlierClosings(_ *run, c *casefile.Case) (f finding) {
	for _, text := range c.EarlierResolutions() {
		f.text += erase(text)
	}
	return f
}

func eraseResolution(_ *run, f *fact.Row) finding { return finding{text: erase(&f.Resolution)} }

func eraseSettlements(_ *run, p *payment.Payment) (f finding) {
	for _, text := range settlementReasons(p) {
		f.text += erase(text)
	}
	return f
}

func settlementReasons(p *payment.Payment) (texts []*string) {
	for i := range p.Reports {
		if r := &p.Reports[i]; r.Source == payment.ByPerson && r.Text != "" {
			texts = append(texts, &r.Text)
		}
	}
	return texts
}

func eraseVotes(_ *run, request *approval.Request) (f finding) {
	for i, line := range request.Story {
		if hasPersonsReason(line) {
			f.text += erase(&request.Story[i].Text)
		}
	}
	return f
}

func hasPersonsReason(line approval.Line) bool {
	isVote := line.Act == approval.ActApproved || line.Act == approval.ActRejected
	return line.Text != "" && (isVote && line.Person != "" || line.Act.Proposes())
}

// erase replaces a text that is not empty or erased, and returns what it said.
func erase(text *string) (found string) {
	if *text != "" && *text != ledger.ErasedAttribute {
		found, *text = *text, ledger.ErasedAttribute
	}
	return found
}
