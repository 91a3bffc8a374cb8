package importer

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	recordsPerCall = 250
	// walletCalls is the number of concurrent calls with balances. Other records often share a row in the store.
	walletCalls = 3
)

// Send calls ImportService.ImportRecords. It must be safe for concurrent use.
type Send func(context.Context, *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error)

// Check reports what Import would do, and writes nothing. If send is nil, it checks only the file, and counts each
// valid record as created.
func (f *File) Check(ctx context.Context, send Send) (*Report, error) { return f.send(ctx, send, true) }

// Import sends the records of a file in which Check has found no problem. After an error, some may be stored.
func (f *File) Import(ctx context.Context, send Send) (*Report, error) {
	report, err := f.send(ctx, send, false)
	if err == nil {
		err = f.emptySpent(ctx, send, report)
	}

	report.setComparison(f.comparison)
	return report, err
}

func (f *File) send(ctx context.Context, send Send, dryRun bool) (*Report, error) {
	report := f.newReport()
	report.DryRun = dryRun
	if send == nil {
		return report, f.eachItem(ctx, report, func(*item) error { report.Created++; return nil })
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(1)
	if f.opt.Kind == Wallets {
		g.SetLimit(walletCalls)
	}

	var sentMu sync.Mutex
	f.sent = newSentRecords()

	// Translated records have calls of their own, because a call says how all of its payloads are merged.
	pending := map[bool][]*item{}
	flush := func(translated bool) {
		items := pending[translated]
		if len(items) == 0 {
			return
		}

		delete(pending, translated)
		req := &cofferv1.ImportRecordsRequest{
			Update: f.opt.Update, DryRun: dryRun, Keep: f.unstated(), PayloadKeys: f.payloadKeys(translated),
			SkipUnknownCodes: f.opt.Kind == Usage, Claimable: f.opt.Claimable,
		}
		for _, it := range items {
			req.Records = append(req.Records, it.ImportRecord)
		}
		g.Go(func() error {
			res, err := send(ctx, req)
			if err == nil && dryRun && f.mayEndDiscounts() {
				err = f.protectDiscounts(ctx, send, items, res.GetResults(), report)
			}

			sentMu.Lock()
			defer sentMu.Unlock()
			for i, result := range res.GetResults() {
				f.noteResult(report, items[i], result)
			}
			return err
		})
	}
	readErr := f.eachItem(ctx, report, func(it *item) error {
		pending[it.translated] = append(pending[it.translated], it)
		if len(pending[it.translated]) == recordsPerCall {
			flush(it.translated)
		}
		return nil
	})
	if readErr == nil {
		flush(false)
		flush(true)
	}
	if err := g.Wait(); err != nil {
		return report, err
	}

	report.judgeUnknownCodes()
	return report, readErr
}

func (f *File) noteResult(report *Report, it *item, result *cofferv1.ImportResult) {
	if report.DryRun {
		f.sent.add(it, result)
	}
	if report.DryRun && f.opt.Update {
		f.sent.addRespellings(it, result)
	}

	problem := report.count(it, result)
	if result.GetCustomerLostZeros() && !f.opt.KeepIDs {
		problem = "the customer has lost the leading zeros of the earlier import; export the column as text, or pass --keep-ids if the checkout has none"
	}
	if f.onlyNew && result.GetOutcome() == cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED {
		problem = it.label + " exists already; remove the row, or pass --update"
	}
	if problem != "" {
		report.problem(it.line, problem)
	}
}
