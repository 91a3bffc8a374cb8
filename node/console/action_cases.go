package console

import (
	"cmp"
	"encoding/json"
	"fmt"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// caseBatch is an action on several cases at once. It applies to the first page of open cases that match the filters of
// the case list. The filters must include a kind of case.
type caseBatch struct {
	verb        string // names the action in the title and on the button
	text        string // explains the action on the confirmation page
	needsReason bool
	// describe says what the action would do to a case, or returns "" if it does not apply.
	describe func(*visit, *cofferv1.Case) (string, error)
	// apply performs the action on a case that is still open and unchanged.
	apply func(*visit, *cofferv1.GetCaseResponse) error
}

var closeCases = caseBatch{
	verb: "Close", text: "Closing a case moves no money. The same discrepancy does not reopen it.", needsReason: true,
	describe: func(_ *visit, c *cofferv1.Case) (string, error) {
		if c.GetSettleCommand() != "" { // such a case can be closed only by running that command
			return "", nil
		}
		return c.GetEvidence(), nil
	},
	apply: func(v *visit, res *cofferv1.GetCaseResponse) error {
		c := res.GetCase()
		_, err := v.caseService.CloseCase(v.ctx, &cofferv1.CloseCaseRequest{CaseId: c.GetCaseId(), Digest: c.GetDigest(), Reason: v.arg("reason")})
		return err
	},
}

var repairCases = caseBatch{
	verb: "Repair", text: "Each repair adds a ledger entry that names its case.",
	describe: func(v *visit, c *cofferv1.Case) (string, error) {
		res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: c.GetCaseId()})
		if lacksAnswer(res.GetRepair()) { // it needs its own form
			return "", nil
		}
		return res.GetRepairText(), err
	},
	apply: func(v *visit, res *cofferv1.GetCaseResponse) error {
		if res.GetRepair() == nil { // already repaired
			return nil
		}
		return v.executeRepair(res)
	},
}

var retryFacts = caseBatch{
	verb: "Retry", text: "Each message is processed again.",
	describe: func(_ *visit, c *cofferv1.Case) (string, error) {
		if c.GetKind() != factException {
			return "", nil
		}
		return c.GetEvidence(), nil
	},
	apply: func(v *visit, res *cofferv1.GetCaseResponse) error {
		_, err := v.facts.RetryFact(v.ctx, &cofferv1.RetryFactRequest{Source: res.GetFactSource(), EventId: res.GetFactEventId()})
		return err
	},
}

// reviewedCase identifies a case as the user saw it on the confirmation page.
type reviewedCase struct{ ID, Digest string }

func (b caseBatch) confirm(v *visit) (*confirmation, error) {
	if v.arg("kind") == "" {
		return nil, formError("Choose a kind of case in the list first.")
	}
	m := v.casesRequest()
	m.State, m.PageToken = cofferv1.CaseState_CASE_STATE_OPEN, ""
	res, err := v.caseService.ListCases(v.ctx, m)
	if err != nil {
		return nil, err
	}
	effects := make([]string, len(res.GetCases()))
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, c := range res.GetCases() {
		g.Go(func() (err error) {
			effects[i], err = b.describe(v, c)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	form := &confirmation{Area: "Cases", Back: v.To("cases", "kind", m.GetKind()), Text: b.text, Danger: true}
	var reviewed []reviewedCase
	for i, c := range res.GetCases() {
		if effects[i] != "" {
			reviewed, form.Summary = append(reviewed, reviewedCase{c.GetCaseId(), c.GetDigest()}), append(form.Summary, labeledText{caseName(c), capitalize(effects[i])})
		}
	}
	form.Button = b.verb + " " + count(len(reviewed), "case", "cases")
	if form.Title = form.Button + ": " + caseLabel(m.GetKind()); len(reviewed) == 0 {
		form.Text, form.Button = "This action applies to none of these cases. Open a case to see its options.", ""
		return form, nil
	}
	if res.GetNextPageToken() != "" {
		form.Text += " More cases follow; repeat the action for them."
	}
	raw, err := json.Marshal(reviewed)
	if form.Fields = []field{{Name: "seen", Value: string(raw), Hidden: true}}; b.needsReason {
		form.Fields = append(form.Fields, reasonField(v, "Saved with each case"))
	}
	return form, err
}

// submit applies the action to the reviewed cases. If the action fails for one case, submit continues with the next.
func (b caseBatch) submit(v *visit) (string, error) {
	var reviewed []reviewedCase
	if json.Unmarshal([]byte(v.arg("seen")), &reviewed) != nil || len(reviewed) == 0 || len(reviewed) > pageSize {
		return "", formError("The form names no cases. Open it again.")
	}
	if b.needsReason && v.arg("reason") == "" {
		return "", formError("Enter a reason.")
	}
	failed, pending, firstError := 0, 0, ""
	for _, c := range reviewed {
		res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: c.ID})
		switch {
		case err != nil, res.GetCase().GetCloseTime() != nil: // skip a case that is unreadable or already closed
		case res.GetCase().GetDigest() != c.Digest:
			err = formError("The case has changed since you reviewed it.")
		default:
			err = b.apply(v, res)
		}

		switch {
		case detailOf(err).GetReason() == approvalRequired:
			pending++
		case err != nil:
			failed, firstError = failed+1, cmp.Or(firstError, c.ID+": "+userErrorOf(err).Text)
		}
	}

	if failed > 0 {
		outcome := fmt.Sprintf("%d of %d succeeded", len(reviewed)-failed-pending, len(reviewed))
		if pending > 0 {
			outcome += ", and " + count(pending, "waits", "wait") + " for approval"
		}
		return "", partialError(outcome + ". The first failure is " + firstError)
	}
	if pending > 0 {
		return v.To("approvals", "done", repairsPending), nil
	}
	return v.successURL(nil, "cases", "kind", v.arg("kind"))
}

// partialError reports that an action on several items failed for some of them.
type partialError string

// Error returns the message.
func (e partialError) Error() string { return string(e) }
