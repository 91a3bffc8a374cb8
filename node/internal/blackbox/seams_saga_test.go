package blackbox

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

const (
	chargeStep  = `{"name":"pay","command":"charge","with":{"job_id":"j","wallet":"acme","amount_minor":10,"currency":"CREDIT"}}`
	reserveStep = `{"name":"pay","command":"reserve","confirm":true,"with":{"order_id":"o","benefit_key":"coupon:A","budget":"SPRING","amount_minor":10,"currency":"BRL","ttl":"15m"}}`
)

// answersTry returns a participant that responds to one saga's try calls with status.
func answersTry(id string, status int) *participanttest.Service {
	return &participanttest.Service{Before: func(b saga.Body) int {
		if b.Saga == id && b.Message == saga.Try {
			return status
		}
		return 0
	}}
}

func TestSagaStepThatWasUndoneIsRefused(t *testing.T) {
	t.Parallel()
	for step, want := range map[string]string{
		chargeStep:  "this charge already exists and is now REVERSED; use another job_id",
		reserveStep: "this reservation already exists and is now RELEASED; use another attempt",
	} {
		onEngine(t, func(w *world) {
			w.createWallet(nil)
			w.give("bought", 100, 0, 0)
			w.budget("SPRING", 1, 100, nil)
			to := answersTry("first", http.StatusConflict)
			url := w.service(to)
			w.begin("first", url, step+`,{"name":"work",URL}`)
			w.becomes("first", is(compensated))
			w.begin("second", url, step+`,{"name":"work",URL}`)
			s := w.becomes("second", func(s *cofferv1.Saga) bool { return s.GetEndTime() != nil })
			if stepOf(s, "pay") != "REFUSED" || stepOf(s, "work") != "SKIPPED" || s.GetSteps()[0].GetError() != want || len(to.Standing()) != 0 {
				w.Errorf("%v, effects %v", s.GetSteps(), to.Standing())
			}
			w.has(100, "")
			w.expect("SPRING", 100, 100, 0, 0, 0)
		})
	}
}

// Two sagas name one charge. Neither may refund it while the other's work relies on it.
func TestSagasThatShareACharge(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.createWallet(nil)
		w.give("bought", 100, 0, 0)
		url := w.service(answersTry("after", http.StatusConflict))
		w.begin("first", url, chargeStep+`,{"name":"work","queue":"render"}`)
		w.becomes("first", func(s *cofferv1.Saga) bool { return stepOf(s, "work") == "TRYING" })

		w.begin("during", url, chargeStep+`,{"name":"work",URL}`)
		s := w.becomes("during", is(compensated))
		if got := s.GetSteps()[0].GetError(); stepOf(s, "work") != "SKIPPED" || !strings.Contains(got, `belongs to saga "first", which is RUNNING`) {
			w.Errorf("%v", s.GetSteps())
		}

		job := w.lease()
		if _, err := w.client.Complete(w.Context(), &cofferv1.CompleteRequest{Queue: "render", JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken()}); err != nil {
			w.Fatal(err)
		}
		w.becomes("first", is(completed))
		w.begin("after", url, chargeStep+`,{"name":"work",URL}`)
		w.becomes("after", is(compensated))
		w.has(90, "")
	})
}

func TestFinalStepWithUnknownOutcomeOpensACase(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.budget("SPRING", 1, 100, nil)
		w.begin("o", w.service(answersTry("o", http.StatusInternalServerError)), reserveStep+`,{"name":"ship",URL,"final":true,"retry":{"attempts":1}}`)
		s := w.becomes("o", func(s *cofferv1.Saga) bool { return stepOf(s, "pay") == "CANCELLED" })
		if s.GetState() != cofferv1.SagaState_SAGA_STATE_STUCK || stepOf(s, "ship") != "STUCK" {
			w.Errorf("%v", s)
		}
		_, err := w.client.RetrySaga(w.Context(), "o")
		if d := w.refused(err, ledger.SagaIllegalState); !strings.Contains(d.GetNext(), "coffer saga settle") {
			w.Errorf("%v", d)
		}
		if got := w.openCases(); !slices.Equal(got, []string{"SAGA_STUCK o/ship"}) {
			w.Errorf("open cases %q", got)
		}
		w.audit()
		if s, err = w.client.SettleSagaStep(w.Context(), "o", "ship", "the warehouse has no such parcel"); err != nil || s.GetState() != compensated || len(w.openCases()) != 0 {
			w.Errorf("%v, %v, open cases %q", s, err, w.openCases())
		}
	})
}

func TestStoryNamesFinalStepsThatStay(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.begin("o", w.service(&participanttest.Service{}), `{"name":"mail",URL,"final":true},`+chargeStep) // there is no wallet
		story := w.becomes("o", is(compensated)).GetStory()
		if got := story[len(story)-1].GetText(); got != "all steps are undone, except for final steps (mail)" {
			w.Errorf("the story ends with %q", got)
		}
	})
}
