package ledger

import (
	"fmt"
	"slices"
	"strconv"
)

// Change describes a command that changed a budget's definition or state.
type Change struct {
	// Key is the command's idempotency key.
	Key string
	BudgetReceipt
	Fields []FieldChange
}

// FieldChange holds the old and new value of a field.
type FieldChange struct{ Field, From, To string }

// ChangeOf returns the change that a command made to the budget, given the command's idempotency key and its receipt r.
// prevReceipt is the receipt of the previous change, or nil if there was none.
func (b *Budget) ChangeOf(key string, r, prevReceipt *BudgetReceipt) Change {
	c := Change{Key: key, BudgetReceipt: *r}
	prev := BudgetReceipt{State: BudgetOpen, Epoch: Epoch{Buckets: uint16(b.FirstBuckets())}}
	prevTexts := b.FirstTexts()
	if prevReceipt != nil {
		prev, prevTexts = *prevReceipt, prevReceipt.Texts()
	}
	addChange := func(field, from, to string) {
		if from != to {
			c.Fields = append(c.Fields, FieldChange{field, from, to})
		}
	}
	addChange("state", prev.State.String(), r.State.String())
	addChange("buckets", itoa(int64(prev.Epoch.Buckets)), itoa(int64(r.Epoch.Buckets)))
	for i, text := range r.Texts() {
		if i < len(prevTexts) {
			addChange(budgetFields[i].name, prevTexts[i], text)
		}
	}
	return c
}

// Texts returns the budget's updatable fields after the receipt's command; see [Budget.Texts].
func (r *BudgetReceipt) Texts() []string {
	b := Budget{Policy: r.Policy, Limits: r.Limits}
	return b.Texts()
}

// FirstTexts returns the budget's updatable fields at creation (see [Budget.Texts]), or nil if they cannot be
// decoded.
func (b *Budget) FirstTexts() []string {
	values, ok := decodeFields(OpCreate, b.Definition)
	names := fieldNames(OpCreate)
	if !ok || len(values) != len(names) {
		return nil
	}
	texts := make([]string, len(budgetFields))
	for i := range budgetFields {
		texts[i] = values[slices.Index(names, budgetFields[i].name)]
	}
	return texts
}

// RequestedTexts applies the receipt's request to the given field values of a budget, and returns the new values. Both
// lists are in the form of [Budget.Texts]. Only an UPDATE changes the values. RequestedTexts returns false if the
// request cannot be decoded.
func (r *BudgetReceipt) RequestedTexts(before []string) ([]string, bool) {
	if r.Op != OpUpdate {
		return before, true
	}
	values, ok := decodeFields(OpUpdate, r.Request)
	if !ok || len(values) != len(fieldNames(OpUpdate)) || len(before) != len(budgetFields) {
		return nil, false
	}
	after := slices.Clone(before)
	for i, text := range values[len(values)-len(budgetFields):] {
		if text == "" {
			continue // unchanged
		}
		var err error
		if after[i], err = strconv.Unquote(text); err != nil {
			return nil, false
		}
	}
	return after, true
}

// CheckDefinition returns an error if the budget differs from what its Create request and later updates imply.
// updatedTexts holds the field values after those updates, in the form of [Budget.Texts].
func (b *Budget) CheckDefinition(updatedTexts []string) error {
	c := Command{Op: OpCreate, Budget: b.ID, Kind: b.Kind, Currency: b.Currency, Buckets: b.FirstBuckets(), Policy: b.Policy, Limits: b.Limits}
	actual, _ := decodeFields(OpCreate, c.Canonical())
	created, ok := decodeFields(OpCreate, b.Definition)
	if !ok || len(created) != len(actual) {
		return fmt.Errorf("it was created by a request that cannot be read: %q", b.Definition)
	}
	for i, name := range fieldNames(OpCreate) {
		want := created[i]
		if index := slices.Index(budgetFieldNames(), name); index >= 0 && index < len(updatedTexts) {
			want = updatedTexts[index]
		}
		if actual[i] != want {
			return fmt.Errorf("its %s is %q, but its receipts imply %q", name, actual[i], want)
		}
	}
	return nil
}
