package region

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// TermsName stands for a campaign's own terms in [Differences]. No limit or code can have this name.
const TermsName = "campaign,terms"

// Parts of a campaign's terms. A region adopts each by itself, so that a schedule that it must reject holds up no discount.
const (
	Schedule = ledger.ChangeStarts | ledger.ChangeEnds
	Discount = ledger.ChangeDiscount
)

// Terms is what all regions of a campaign have in common: its discount and its schedule.
type Terms struct {
	Discount     string
	Automatic    bool
	Starts, Ends time.Time
}

// TermsOf returns the terms in a campaign's policy.
func TermsOf(p *ledger.Policy) *Terms {
	return &Terms{Discount: p.Discount, Automatic: p.Automatic, Starts: p.Starts, Ends: p.Ends}
}

// SharesTerms reports whether c is an update that applies to all regions of a shared campaign.
func SharesTerms(c *ledger.Command) bool {
	return c.Op == ledger.OpUpdate && c.Changes&(Schedule|Discount) != 0
}

// term is one of the terms, as a setting and as the fields of an update.
type term struct {
	name    SettingName
	label   string
	changes ledger.Changes
	get     func(*Terms) Setting
	set     func(*ledger.Policy, *Setting)
}

var allTerms = []term{
	{
		SettingDiscount, "discount", ledger.ChangeDiscount,
		func(t *Terms) Setting {
			return Setting{Name: SettingDiscount, Text: t.Discount, Value: flagValue(t.Automatic)}
		},
		func(p *ledger.Policy, s *Setting) { p.Discount, p.Automatic = s.Text, s.Value != 0 },
	},
	{
		SettingStarts, "start", ledger.ChangeStarts,
		func(t *Terms) Setting { return Setting{Name: SettingStarts, Value: t.Starts.UnixMilli()} },
		func(p *ledger.Policy, s *Setting) { p.Starts = time.UnixMilli(s.Value).UTC() },
	},
	{
		SettingEnds, "end", ledger.ChangeEnds,
		func(t *Terms) Setting { return Setting{Name: SettingEnds, Value: t.Ends.UnixMilli()} },
		func(p *ledger.Policy, s *Setting) { p.Ends = time.UnixMilli(s.Value).UTC() },
	},
}

func flagValue(set bool) int64 {
	if set {
		return 1
	}
	return 0
}

func sameValue(a, b Setting) bool { return a.Value == b.Value && a.Text == b.Text }

func (t *term) agrees(a, b *Terms) bool { return sameValue(t.get(a), t.get(b)) }

// ChangesFrom returns a setting for each term that differs from the old one. A form that sends the schedule with every
// new name must not overwrite that of another region.
func (t *Terms) ChangesFrom(old *Terms) (changes Settings) {
	for _, term := range allTerms {
		if !term.agrees(t, old) {
			changes = append(changes, term.get(t))
		}
	}
	return changes
}

// Follow returns the fields and values of the update that brings a part of t to the campaign's shared settings. There
// are no fields if t has those values already.
func (t *Terms) Follow(settings Settings, part ledger.Changes) (changes ledger.Changes, p ledger.Policy) {
	settings = settings.Terms()
	for _, term := range allTerms {
		wanted := settings.Find(term.name)
		if wanted != nil && part&term.changes != 0 && !sameValue(*wanted, term.get(t)) {
			changes |= term.changes
			term.set(&p, wanted)
		}
	}
	return changes, p
}

// Terms returns the settings that are terms of the campaign itself.
func (settings Settings) Terms() Settings {
	return slices.DeleteFunc(settings.Of(""), func(s Setting) bool { return s.Name == SettingState })
}

// terms returns the region's terms, or nil if it does not share them.
func (s *Share) terms() *Terms {
	if s.Definitions == nil {
		return nil
	}
	return s.Definitions.Terms
}

// LacksTerms reports whether the region knows of a change of the terms that it has yet to apply.
func (s *Share) LacksTerms() bool {
	if s.terms() == nil || s.State == ledger.BudgetClosed {
		return false
	}
	changes, _ := s.terms().Follow(s.Settings, Schedule|Discount)
	return changes != 0
}

// HasTerms reports whether the other region is known to have the named terms of the local region, whose share is s.
func (s *Share) HasTerms(named ledger.Changes, other *Share) bool {
	if s.terms() == nil || other.terms() == nil {
		return false
	}

	differs := func(t term) bool { return named&t.changes != 0 && !t.agrees(s.terms(), other.terms()) }
	return !slices.ContainsFunc(allTerms, differs)
}

// addTerms records how the terms of the campaign differ from those of another region. A term that anyone has changed is
// left out: every region adopts that change, and opens its own case if it cannot.
func (d Differences) addTerms(own, other *Share) {
	reported := other.Definitions != nil
	ended := own.State == ledger.BudgetClosed || other.State == ledger.BudgetClosed
	if own.terms() == nil || !reported || ended {
		return
	}

	changed := own.Settings.Terms().Merge(other.Settings.Terms())
	if other.terms() == nil {
		if len(changed) > 0 {
			d[TermsName] = fmt.Sprintf("has changed, and region %s cannot follow before its upgrade is finished; repeat the change there", other.Region)
		}
		return
	}

	var fields []string
	for _, term := range allTerms {
		if changed.Find(term.name) == nil && !term.agrees(own.terms(), other.terms()) {
			fields = append(fields, term.label)
		}
	}
	if len(fields) > 0 && d[TermsName] == "" {
		d[TermsName] = fmt.Sprintf("differs between regions %s and %s in %s; update the campaign in a region that has the wrong value",
			own.Region, other.Region, strings.Join(fields, ", "))
	}
}
