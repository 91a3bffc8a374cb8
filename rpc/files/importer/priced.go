package importer

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const endsDiscount = "the update would write the export's columns into the code's payload as text, which carts refuse; " +
	"pass --translate or, if your own pricing engine reads the payload, name one of its columns with --payload-column"

// mayEndDiscounts reports whether an update writes text into payloads that an earlier import may have translated.
func (f *File) mayEndDiscounts() bool {
	return f.opt.Update && f.translator() != nil && !f.opt.Translate && len(f.opt.Payload) == 0
}

// protectDiscounts rejects each item that would change a code whose stored payload has no text yet. results are those of
// the items' dry run.
//
// No call returns the payloads of a list of codes. So a second dry run removes the members of a discount, and the server
// says whether it has kept others.
func (f *File) protectDiscounts(ctx context.Context, send Send, items []*item, results []*cofferv1.ImportResult, report *Report) error {
	req := &cofferv1.ImportRecordsRequest{Update: true, DryRun: true, Keep: f.unstated(), PayloadKeys: coupon.DiscountKeys}
	var lines []int
	for i, result := range results {
		isChanged := result.GetOutcome() == cofferv1.ImportOutcome_IMPORT_OUTCOME_UPDATED
		if !isChanged || items[i].GetCode().GetTerms().GetPayload() == "" {
			continue
		}

		record := proto.CloneOf(items[i].ImportRecord)
		record.GetCode().Terms.Payload = ""
		req.Records, lines = append(req.Records, record), append(lines, items[i].line)
	}
	if len(lines) == 0 {
		return nil
	}

	res, err := send(ctx, req)
	for i, result := range res.GetResults() {
		if hasText := slices.Contains(result.GetKept(), "payload"); !hasText {
			report.problem(lines[i], endsDiscount)
		}
	}
	return err
}
