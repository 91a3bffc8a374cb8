package console

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A form applies only to its subject as the user saw it. An order owes 8.00, and two people each prepare a payout of 4.00
// for the same refund. Without this check, the order would count as settled.

// fingerprintField is the hidden field that holds the fingerprint of the subject that a form shows.
const fingerprintField = "subject"

// errSubjectChanged reports that the subject has changed between the console's check and the API's.
const errSubjectChanged = formError("The subject of this form has changed.")

// subject is what a form is about, as one request has read it. It is empty for an action without a subject.
type subject struct {
	// noun names the subject in messages, as in "The order has changed".
	noun string
	// facts lists what the user's decision rests on. It omits what moves by itself, such as a balance.
	facts []fact

	// repeated is true if the subject already has this form's effect, as after a double click or a lost response. The form
	// is then sent again, and reports that it is done.
	repeated bool
	// unchanged is true if the form would leave the subject as it is.
	unchanged bool
	// reopens is true if a stale form starts again from today's values. Its old values would undo the newer change.
	reopens bool

	// A request takes its version or expected value from these, so that the API rejects any change after the check.
	budget *cofferv1.Budget
	limit  *cofferv1.Limit
	card   *cofferv1.WalletCard
	code   *cofferv1.Coupon
	batch  *cofferv1.CodeBatch
	order  orderSummary
	repair *cofferv1.Command
}

// fact is one value of a subject. A message can name a fact with a label, but not one without, such as a version.
type fact struct{ label, value string }

func opaque(values ...any) fact { return fact{value: fmt.Sprintln(values...)} }

func opaqueMessage(m proto.Message) fact {
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	return opaque(raw, err)
}

func (f fact) hash() string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(f.value))) }

// withSetting returns s for a form that sets values. isSet says whether the subject has the form's values already.
func (s subject) withSetting(isSet bool) subject {
	s.repeated, s.unchanged, s.reopens = isSet, isSet, true
	return s
}

// fingerprint has a hash for each fact, so that a message can say which have changed.
func (s subject) fingerprint() string {
	hashes := make([]string, len(s.facts))
	for i, f := range s.facts {
		hashes[i] = f.hash()
	}
	return strings.Join(hashes, ".")
}

// changesSince describes how s differs from the subject with a fingerprint.
func (s subject) changesSince(fingerprint string) string {
	text := "The " + s.noun + " has changed since you opened this form."

	seen := strings.Split(fingerprint, ".")
	for i, f := range s.facts {
		isSame := i < len(seen) && seen[i] == f.hash()
		if f.label != "" && !isSame {
			text += " " + f.label + " is now " + f.value + "."
		}
	}
	return text
}

func (s subject) unchangedError() error {
	return formError("This form would leave the " + s.noun + " as it is.")
}

// readSubject reads the subject of the request's action. It runs before the form is built, so that a fingerprint is
// never newer than what its form shows.
func (v *visit) readSubject() (err error) {
	if read := subjectReaders[v.Path()]; read != nil {
		v.subject, err = read(v)
	}
	return err
}

// isStale reports whether the request comes from a form that has shown another state of its subject.
func (v *visit) isStale() bool {
	seen := v.arg(fingerprintField)
	return seen != "" && seen != v.subject.fingerprint()
}

// checkSubject returns an error if the submitted form must not be sent.
func (v *visit) checkSubject() error {
	if err := v.readSubject(); err != nil {
		return err
	}

	switch stale := v.isStale(); {
	case stale && !v.subject.repeated:
		return errSubjectChanged
	case !stale && v.subject.unchanged:
		return v.subject.unchangedError()
	}
	return nil
}

// renderStale says what has changed, and shows the form for today's subject.
func (v *visit) renderStale(a action, status int) {
	problem := userError{
		Title: "This form was out of date, and did nothing", Text: v.subject.changesSince(v.arg(fingerprintField)),
		Next: "Check whether it is still needed.",
	}

	form, err := a.confirm(v)
	if err == nil && v.subject.reopens {
		v.forgetValues(form)
		problem.Next = "It now shows the current values."
		form, err = a.confirm(v)
	}
	if err != nil {
		problem.Next, problem.status = userErrorOf(err).Text, status
		v.renderUserError(problem)
		return
	}

	if form.Error != nil {
		problem.Next = form.Error.Text
	}
	form.Error, form.Fingerprint = &problem, v.subject.fingerprint()
	v.renderConfirmation(form, status)
}

// forgetValues removes the form's values from the request, except for the reason, and leaves its preview.
func (v *visit) forgetValues(form *confirmation) {
	for _, f := range form.Fields {
		if f.Name != "reason" {
			v.r.Form.Del(f.Name)
		}
	}
	v.r.Form.Set("edit", "1")
}
