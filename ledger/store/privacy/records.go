package privacy

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// anonymizeCode gives a personal coupon or gift card a random holder, so that nobody can redeem it.
func (r *run) anonymizeCode(c *coupon.Code) finding {
	var f finding
	if c.Exceptions != nil {
		if *c.Exceptions, f.text = r.withoutExceptions(*c.Exceptions); f.text != "" {
			f.kind = "exception"
		}
		if len(*c.Exceptions) == 0 {
			c.Exceptions = nil
		}
	}
	if c.Holder == "" || !r.isCustomer(c.Holder) {
		if reason := r.scrub(&c.Reason); reason != "" {
			f.kind, f.text = cmp.Or(f.kind, "reason"), strings.TrimSpace(f.text+"\n"+reason)
		}
		return f
	}

	r.scrub(&c.Payload)
	if c.Reason != "" {
		c.Reason = ledger.ErasedAttribute
	}
	c.Holder, c.Claim.Inputs = coupon.ErasedHolderPrefix+rand.Text(), ""
	if c.Claim.Key != "" {
		c.Claim.Key = ledger.ErasedAttribute
	}

	if c.Kind == coupon.GiftCard {
		return finding{kind: KindCode, card: c.Budget}
	}
	return finding{kind: KindCode}
}

func (r *run) anonymizeBatch(b *coupon.Batch) finding { return finding{text: r.scrub(&b.Reason)} }

// anonymizeSink changes why a sink was paused.
func (r *run) anonymizeSink(row kv.KeyValue) (*change, error) {
	id, err := r.keys.ReadSink(row.Key)
	if err != nil {
		return nil, err
	}
	sink, err := schema.DecodeSink(id, row.Value)
	if err != nil {
		return nil, err
	}

	found := r.scrub(&sink.Reason)
	if found == "" {
		return nil, nil
	}
	return rewrite(Record{"sink", id.Name, found}, row, schema.EncodeSink(sink)), nil
}

func (r *run) anonymizeStatement(row kv.KeyValue) (*change, error) {
	statement, err := r.keys.DecodeStatement(row)
	if err != nil {
		return nil, err
	}

	found := r.scrub(&statement.Resolution)
	if found == "" {
		return nil, nil
	}
	return rewrite(Record{"statement", statement.ID, found}, row, schema.EncodeStatement(&statement)), nil
}

// anonymizeParked changes why an event was parked, which quotes the receiver's response, or why it was skipped.
func (r *run) anonymizeParked(row kv.KeyValue) (*change, error) {
	if partition, key, err := r.keys.ReadParked(row.Key); err == nil {
		parked, err := schema.DecodeParkedKey(partition, key, row.Value)
		found := r.scrub(&parked.Reason)
		return rewrite(Record{"parked event", key, found}, row, schema.EncodeParkedKey(&parked)), err
	}
	if at, err := r.keys.ReadSkip(row.Key); err == nil {
		skipped, err := schema.DecodeSkip(at, row.Value)
		found := r.scrub(&skipped.Reason)
		return rewrite(Record{"skipped event", skipped.Key, found}, row, schema.EncodeSkip(&skipped)), err
	}
	return nil, nil
}

func (r *run) anonymizeFact(f *fact.Row) finding {
	return finding{text: r.scrub(&f.Reason, &f.Resolution)}
}

func (r *run) anonymizeCase(c *casefile.Case) finding {
	return finding{text: r.scrub(append(c.EarlierResolutions(), &c.Evidence, &c.Resolution)...)}
}

func (r *run) anonymizePayment(p *payment.Payment) finding {
	var texts []*string
	for i := range p.Reports {
		texts = append(texts, &p.Reports[i].Text)
	}
	return finding{text: r.scrub(texts...)}
}

// anonymizeBacklog changes the reports that wait for their payment.
func (r *run) anonymizeBacklog(row kv.KeyValue) (*change, error) {
	backlog, err := r.keys.DecodeBacklogRow(row)
	if err != nil {
		return nil, err
	}

	var texts []*string
	for _, notice := range backlog.Notices {
		if notice.Report != nil {
			texts = append(texts, &notice.Report.Text)
		}
	}
	found := r.scrub(texts...)
	return rewrite(Record{"payment", backlog.Payment, found}, row, schema.EncodeBacklog(&backlog)), nil
}

// anonymizeActivity changes only the reason, so that no erasure can hide who changed what.
func (r *run) anonymizeActivity(a *report.Activity) finding {
	return editReason(a, func(reason *string) string { return r.scrub(reason) })
}

// editReason changes the reason of a logged call. edit returns what it has found.
func editReason(a *report.Activity, edit func(*string) string) finding {
	var fields map[string]json.RawMessage
	var reason string
	if json.Unmarshal([]byte(a.Subject), &fields) != nil || json.Unmarshal(fields["reason"], &reason) != nil {
		return finding{}
	}
	found := edit(&reason)
	fields["reason"], _ = json.Marshal(reason) // neither call can fail
	subject, _ := json.Marshal(fields)
	a.Subject = string(subject)
	return finding{text: found}
}

func (r *run) anonymizeApproval(request *approval.Request) finding {
	var texts []*string
	for i := range request.Story {
		texts = append(texts, &request.Story[i].Text)
	}
	f := finding{text: r.scrub(texts...)}
	if proposed, removed := r.anonymizeProposal(request); removed != "" {
		request.Redact(proposed)
		f.text = strings.TrimSpace(f.text + "\n" + removed)
		f.busy = request.IsWaiting(r.db.Now())
	}
	return f
}

// anonymizeProposal returns a request's Change without the subject, and describes what it has removed.
func (r *run) anonymizeProposal(request *approval.Request) (proposed []byte, removed string) {
	switch request.Command.Op {
	case ledger.OpLimit:
		if l, err := schema.DecodeLimit(request.Tenant, request.Command.ID, request.Change); err == nil {
			l.Exceptions, removed = r.withoutExceptions(l.Exceptions)
			proposed = schema.EncodeLimit(l)
		} else if settings, err := schema.DecodeSettings("", request.Change); err == nil { // the update of a code
			kept := settings[:0]
			for _, s := range settings {
				if r.owns(s.Subject) {
					removed = describe(s.Subject)
				} else {
					kept = append(kept, s)
				}
			}
			proposed = schema.EncodeSettings(kept)
		}
	case ledger.OpSettlePayment:
		if verdict, err := schema.DecodeVerdict(request.Change); err == nil {
			removed = r.scrub(&verdict.Text)
			proposed = schema.EncodeVerdict(&verdict)
		}
	}
	return proposed, removed
}

// anonymizeSaga drops all messages of a saga that mentions the subject, since they may say more, such as an address.
// The saga stays, so that it cannot be started again.
func (r *run) anonymizeSaga(s *saga.Saga) finding {
	definition := *s.Definition
	definition.Steps = slices.Clone(definition.Steps)
	input, _ := json.Marshal(s.Input) // cannot fail for strings
	texts := []*string{new(string(input)), &s.Reason}
	for i := range s.Steps {
		step, progress := &definition.Steps[i], &s.Steps[i]
		texts = append(texts, new(string(step.With)), new(string(progress.Result)), &progress.Error)
		step.With, progress.Result = nil, nil
	}
	for i := range s.Story {
		texts = append(texts, &s.Story[i].Text)
	}
	f := finding{text: r.scrub(texts...), busy: !s.Finished()}
	for i := range definition.Steps {
		if r.scrub(&definition.Steps[i].URL) != "" {
			f.kind = "saga" // without the text, because a URL may hold a secret
		}
	}
	if f.kind != "" || f.text != "" {
		text, _ := json.Marshal(&definition) // it was decoded from JSON
		s.Definition, _ = saga.Stored(string(text))
		s.Input = nil
	}
	return f
}

// anonymizeTask drops the payload of a task that mentions the subject.
func (r *run) anonymizeTask(j *queue.Task) finding {
	found := r.scrub(new(string(j.Payload)), &j.LastError, &j.Reason)
	if found == "" {
		return finding{}
	}
	j.Payload = nil
	return finding{kind: "task", text: found, busy: j.State != queue.Done && j.State != queue.Discarded}
}
