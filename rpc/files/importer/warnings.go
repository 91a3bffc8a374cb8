package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// maxTotalWarnings is the number of totals that the warnings name.
const maxTotalWarnings = 20

const payloadAdvice = "import the column code with percent, amount_off or free_shipping, and pass --update"

var codeWord = regexp.MustCompile(`codes?\b`)

// isLabelColumn reports whether a heading, in separate lower-case words, is suspect only for the word "code". A column
// such as "campaign code" says nothing about a code's worth, so the import leaves it out and warns.
func (f *File) isLabelColumn(words string) bool {
	if restrictionWords.MatchString(words) && !f.opt.Translate { // as "product code" does
		return false
	}
	return f.opt.Kind == Codes && !f.opt.NoHeader && !valueWords.MatchString(codeWord.ReplaceAllString(words, ""))
}

func (r *row) noteUnpriced(c *cofferv1.CodeRecord) {
	payload := c.GetTerms().GetPayload()
	keepsPayload := payload == "" && r.opt.Update && !r.has("payload")
	if r.unpriced != "" || keepsPayload || r.opt.Translate || c.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
		return
	}

	own, err := coupon.ParseDiscount(cmp.Or(payload, "{}"))
	needsCampaign := payload == "" || err == nil && !own.HasBenefit()
	switch {
	case needsCampaign && !r.hasDiscount(c.GetBudget()):
		err = coupon.ErrNoBenefit
	case needsCampaign, err == nil:
		return
	}

	advice := "to set their terms, " + payloadAdvice
	if r.translator() != nil {
		advice = "pass --translate to convert percentages and amounts off an order, and free shipping"
	}
	r.unpriced = fmt.Sprintf("HoldCart refuses codes without a discount that it understands (first on line %d: %v); %s", r.in.Line, err, advice)
}

// hasDiscount reports whether a campaign is known to give a discount to its codes without a payload.
func (f *File) hasDiscount(budget string) bool {
	campaign, _ := f.campaign(budget) // the check of the records reports a missing budget
	return campaign.GetDiscount() != nil
}

func (r *row) noteUntranslated() {
	if r.obstacle == nil || len(r.problems) > 0 {
		return
	}

	if r.untranslated.Count == 0 {
		r.firstObstacle = r.obstacle
	}
	r.untranslated.add(r.in.Line)
}

func (f *File) warnings() (warnings []string) {
	for _, s := range f.suspects {
		if s.matters && s.label {
			warnings = append(warnings, fmt.Sprintf("column %q is left out; the codes are read from column %q",
				f.Mapping[s.index].Name, f.Mapping[f.fields["code"]].Name))
		}
	}
	if f.mayHaveTitles() {
		warnings = append(warnings, "this export does not mark automatic discounts; remove any whose title looks like a code, or it becomes one")
	}
	if f.unpriced != "" {
		warnings = append(warnings, f.unpriced)
	}
	if lines := &f.untranslated; lines.Count > 0 {
		warnings = append(warnings, fmt.Sprintf("HoldCart refuses the codes on %s, which cannot be translated (line %d: %v); to set their terms, %s",
			lines, lines.First[0], f.firstObstacle, payloadAdvice))
	}
	return slices.Concat(warnings, f.judgeUnread(suspicious), f.totalWarnings(), f.cancellationWarnings())
}

// mayHaveTitles reports whether the file may list automatic discounts that no column filters out.
func (f *File) mayHaveTitles() bool {
	isFilter := func(i int) bool { return f.layout.Only[table.Fold(f.Mapping[i].Name)] != nil }
	return f.layout.Titles && !slices.ContainsFunc(f.filters, isFilter)
}

// isTitle reports whether a row's code reads like a phrase, and lacks the maximum that only codes have.
func (r *row) isTitle() bool {
	name := r.text("code")
	isPhrase := strings.Contains(name, " ") && (name != strings.ToUpper(name) || strings.Contains(name, "%"))
	return isPhrase && r.text("max_uses") == "" && !r.opt.KeepIDs && r.mayHaveTitles()
}
