package console

import (
	"fmt"
	"slices"
	"strconv"
)

// field is a form input. A Hidden field carries a value from an earlier step.
type field struct {
	Name, Label, Hint, Value string
	Kind                     string   // input type; empty for text
	Group                    string   // if set, the field starts a new group with this heading
	Fold                     string   // if set, the field is folded away under this heading
	Options                  []string // the only values allowed
	Choices                  []choice // likewise, but all are shown and explained
	Suggestions              []string
	Hidden, Optional         bool
	Wide                     bool // spans both columns of a grouped form
	Max                      int  // maximum length
	isUnit                   bool // a unit that is not among the Suggestions needs a confirmation
}

// choice is a radio button.
type choice struct{ Value, Label, Hint string }

func hasChoice(choices []choice, value string) bool { return choiceLabel(choices, value) != "" }

// choiceLabel returns the label of a value, or "" if it is not among the choices.
func choiceLabel(choices []choice, value string) string {
	if i := slices.IndexFunc(choices, func(c choice) bool { return c.Value == value }); i >= 0 {
		return choices[i].Label
	}
	return ""
}

// restoreValues fills fields with the values in the request, where present.
func (v *visit) restoreValues(fields []field) {
	for i := range fields {
		if f := &fields[i]; v.r.Form.Has(f.Name) {
			f.Value = v.arg(f.Name)
		}
	}
}

// valuesOf returns the values of fields by name.
func valuesOf(fields []field) map[string]string {
	values := map[string]string{}
	for _, f := range fields {
		values[f.Name] = f.Value
	}
	return values
}

// edited reports whether the request has another value for a field than the one that the form opens with.
func (v *visit) edited(name, shown string) bool { return v.r.Form.Has(name) && v.arg(name) != shown }

// checkedValue is the value of a checked checkbox. The value of any other is empty.
const checkedValue = "yes"

func checkbox(name, label, hint string, checked bool) field {
	f := field{Name: name, Label: label, Hint: hint, Kind: "checkbox"}
	if checked {
		f.Value = checkedValue
	}
	return f
}

func (v *visit) checked(name string) bool { return v.arg(name) == checkedValue }

// amountInput returns an optional field for an amount, which is empty for 0.
func amountInput(name, label, hint string, minor int64, currency string) field {
	f := field{Name: name, Label: label, Hint: hint, Optional: true, Max: 30}
	if minor > 0 {
		f.Value = inputAmount(minor, currency)
	}
	return f
}

// numberInput returns the value of a field for a number, which is empty for 0.
func numberInput[T uint32 | int64 | float64](n T) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

// countArg parses an optional whole number from 1 to maximum. It returns 0 if the field is empty.
func (v *visit) countArg(name, label string, maximum int64) (int64, error) {
	s := v.arg(name)
	if s == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 1 || n > maximum {
		return 0, formError(fmt.Sprintf("%s is %q (allowed: a whole number from 1 to %d).", label, s, maximum))
	}
	return n, nil
}

// folded folds fields away under a heading.
func folded(heading string, fields ...field) []field {
	for i := range fields {
		fields[i].Fold = heading
	}
	return fields
}

// section is a run of fields that are folded under one heading, or not folded.
type section struct {
	Fold   string
	Open   bool // a fold hides no value but a default
	Fields []field
}

// Sections divides the form's fields by their folds.
func (c *confirmation) Sections() (sections []section) {
	for _, f := range c.Fields {
		if f.Hidden {
			f.Fold = ""
		}
		if len(sections) == 0 || sections[len(sections)-1].Fold != f.Fold {
			sections = append(sections, section{Fold: f.Fold})
		}

		last := &sections[len(sections)-1]
		last.Fields = append(last.Fields, f)
		last.Open = last.Open || !slices.Contains([]string{"", shippingLabels[false], namedAtRandom}, f.Value)
	}
	return sections
}

// asFirstStep makes form ask only for the choices that decide its other fields.
func asFirstStep(form *confirmation, choices ...field) *confirmation {
	form.NeedsPreview, form.Continues = true, true
	form.Fields = slices.Concat(choices, []field{{Name: "edit", Value: "1", Hidden: true}})
	return form
}
