package console

import (
	"fmt"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (v *visit) queueList() (*page, error) {
	res, err := v.queues.ListQueues(v.ctx, &cofferv1.ListQueuesRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	return &page{Title: "Queues", Area: "Queues", Name: "queues", Data: newListPage(v, res.GetQueues(), res.GetNextPageToken()), CLI: "coffer queue stats"}, nil
}

// taskStates lists the state filters for tasks, dead letters first.
var taskStates = []cofferv1.QueueJobState{
	cofferv1.QueueJobState_QUEUE_JOB_STATE_DEAD, cofferv1.QueueJobState_QUEUE_JOB_STATE_READY, cofferv1.QueueJobState_QUEUE_JOB_STATE_LEASED,
	cofferv1.QueueJobState_QUEUE_JOB_STATE_DONE, cofferv1.QueueJobState_QUEUE_JOB_STATE_DISCARDED,
}

// queueData lists a queue's tasks in one state.
type queueData struct {
	Queue  string
	State  string
	States []link
	listPage[*cofferv1.QueueJob]
}

// tabs returns the state that the request selects, and one tab per state. The first state is the default. Each tab
// links to page, with pairs as further query parameters.
func tabs[S fmt.Stringer](v *visit, states []S, page string, pairs ...string) (chosen S, links []link) {
	selected := max(0, slices.IndexFunc(states, func(s S) bool { return enumLabel(s) == v.arg("state") }))
	for i, s := range states {
		param := enumLabel(s)
		if i == 0 { // the default needs no parameter
			param = ""
		}
		links = append(links, link{v.To(page, append(pairs, "state", param)...), enumLabel(s), i == selected})
	}
	return states[selected], links
}

func (v *visit) queue() (*page, error) {
	id := v.arg("id")
	chosen, states := tabs(v, taskStates, "queue", "id", id)
	d := &queueData{Queue: id, State: enumLabel(chosen), States: states}
	res, err := v.queues.ListJobs(v.ctx, &cofferv1.ListJobsRequest{Queue: id, State: chosen, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d.listPage = newListPage(v, res.GetJobs(), res.GetNextPageToken())
	return &page{Title: "Queue " + id, Area: "Queues", Name: "queue", Data: d, CLI: "coffer queue list " + shellQuote(id) + " --state " + d.State}, nil
}

// deadLetterForm returns the base confirmation page for a dead letter. The page says so if the task is no longer dead.
func (v *visit) deadLetterForm(verb string) (*confirmation, error) {
	queue, id := v.arg("queue"), v.arg("id")
	res, err := v.queues.GetQueueJob(v.ctx, &cofferv1.GetQueueJobRequest{Queue: queue, JobId: id})
	if err != nil {
		return nil, err
	}
	j := res.GetJob()
	form := &confirmation{
		Title: verb + " task " + id, Area: "Queues", Button: verb, Back: v.To("queue", "id", queue),
		Text: "The task failed permanently after " + count(j.GetLeases(), "attempt", "attempts") + ": " + strings.TrimSuffix(j.GetLastError(), ".") + ".",
	}
	if j.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_DEAD {
		form.Text = "It is no longer a dead letter: it is " + enumLabel(j.GetState()) + "."
	}
	return form, nil
}

func (v *visit) confirmReplay() (*confirmation, error) {
	form, err := v.deadLetterForm("Replay")
	if err == nil {
		form.Text += " Replaying it resets its attempt count."
	}
	return form, err
}

func (v *visit) replay() (string, error) {
	queue := v.arg("queue")
	_, err := v.queues.ReplayDeadLetter(v.ctx, &cofferv1.ReplayDeadLetterRequest{Queue: queue, JobId: v.arg("id")})
	return v.successURL(err, "queue", "id", queue)
}

func (v *visit) confirmDiscard() (*confirmation, error) {
	form, err := v.deadLetterForm("Discard")
	if err == nil {
		form.Danger, form.Fields = true, []field{reasonField(v, "Saved with the task")}
		form.Text += " A discarded task is never run."
	}
	return form, err
}

func (v *visit) discard() (string, error) {
	queue := v.arg("queue")
	_, err := v.queues.DiscardDeadLetter(v.ctx, &cofferv1.DiscardDeadLetterRequest{Queue: queue, JobId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "queue", "id", queue)
}
