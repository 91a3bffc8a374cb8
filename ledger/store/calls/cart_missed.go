package calls

import (
	"iter"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Most carts miss some automatic campaign. So an order has one row for all of them, which each later cart replaces. Its
// detail has a sentence on each line.

// UnmetTerms is the cause of the [CartRefusal] whose row lists the campaigns that a cart has missed.
const UnmetTerms ledger.CodeReason = "UNMET_TERMS"

const (
	// maxMissedBytes bounds the detail of that row, and has room for about 25 sentences.
	maxMissedBytes = 2000
	didNotApply    = " did not apply, because "
)

// DescribeMissed returns a sentence without its period, such as "POST did not apply, because the cart has no shipping".
func DescribeMissed(subject, why string) string { return subject + didNotApply + why }

// MissedRow returns the key and the detail of the row for some campaigns, each with its reason. It keeps the first that fit.
func MissedRow(order ledger.OrderKey, missed iter.Seq2[string, string]) schema.Calls {
	var lines []string
	size := 0
	for campaign, why := range missed {
		line := DescribeMissed(campaign, why)
		if size += len(line) + 1; size > maxMissedBytes {
			break
		}
		lines = append(lines, line)
	}

	refusal := CartRefusal{Order: order, Reason: ledger.CodeRefused, Cause: UnmetTerms}
	return schema.Calls{CallKey: refusal.Key(), Detail: strings.Join(lines, "\n")}
}

// MissedIn yields each campaign of such a row with its sentence. Release 0.10.0 wrote one sentence for all campaigns, which
// comes without a campaign.
func MissedIn(row *schema.Calls) iter.Seq2[string, string] {
	return func(yield func(campaign, sentence string) bool) {
		for line := range strings.Lines(row.Detail) {
			campaign, _, isNamed := strings.Cut(line, didNotApply)
			if !isNamed {
				campaign = ""
			}

			if !yield(campaign, strings.TrimSuffix(line, "\n")) {
				return
			}
		}
	}
}
