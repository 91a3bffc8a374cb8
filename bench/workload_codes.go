package bench

import (
	"context"
	"fmt"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// importBatch is the number of codes per import call.
const importBatch = 1000

// codeTarget is a target that redeems coupon codes.
type codeTarget interface {
	// createShared creates a shared code with more uses than any run needs.
	createShared(ctx context.Context, budget ledger.BudgetID, text string) error
	// upload sends one chunk of an import of unique codes. count is the size of the whole import, and offset is the
	// index of the chunk's first code. After the last chunk, upload waits until all codes are usable.
	upload(ctx context.Context, budget ledger.BudgetID, count, offset int, texts []string) error
}

// redemptions is like the hot workload, but each reserve names a coupon code instead of a budget.
type redemptions struct {
	hot
	// unique gives each order its own code. The run then ends when the Preload codes are used or its time is up.
	unique bool
}

func newSharedCode(cfg Config, round int) (workload, error) {
	return &redemptions{hot: hot{newBaseWorkload(cfg, round, 1, ledger.Policy{})}}, nil
}

func newUniqueCodes(cfg Config, round int) (workload, error) {
	if cfg.Preload < 1 {
		return nil, fmt.Errorf("workload %s requires codes: set preload to their number", cfg.Workload)
	}
	return &redemptions{hot{newBaseWorkload(cfg, round, 1, ledger.Policy{})}, true}, nil
}

func (w *redemptions) tasks() uint64 {
	switch {
	case !w.unique:
		return 0
	case w.cfg.Tasks > 0:
		return uint64(min(w.cfg.Tasks, w.cfg.Preload))
	}
	return uint64(w.cfg.Preload)
}

// code returns the code of task i. A dot separates the round from the index, because dashes in a code are ignored.
func (w *redemptions) code(i uint64) string {
	if w.unique {
		return w.names.prefix + "." + strconv.FormatUint(i, 10)
	}
	return w.names.prefix + ".SHARED"
}

func (w *redemptions) task(i uint64) task {
	t := w.hot.task(i)
	c := &t[0].commands[0]
	c.Budget, c.Code, c.CodeType = ledger.BudgetID{}, w.code(i), ledger.CodeTypeCoupon
	return t
}

func (w *redemptions) preload(ctx context.Context, t Target, progress func(done, total int)) error {
	target, ok := t.(codeTarget)
	if !ok {
		return fmt.Errorf("workload %s does not run on the target %s (allowed: node, server, executor)", w.cfg.Workload, w.cfg.Target)
	}
	if !w.unique {
		return target.createShared(ctx, w.specs[0].id, w.code(0))
	}
	count := int(w.tasks())
	for offset := 0; offset < count; offset += importBatch {
		progress(offset, count)
		texts := make([]string, min(importBatch, count-offset))
		for i := range texts {
			texts[i] = w.code(uint64(offset + i))
		}
		if err := target.upload(ctx, w.specs[0].id, count, offset, texts); err != nil {
			return fmt.Errorf("import codes: %w", err)
		}
	}
	return nil
}

// sharedUses is the maximum number of uses of the shared code.
const sharedUses = 1_000_000_000

func (r *remote) createShared(ctx context.Context, budget ledger.BudgetID, text string) error {
	_, err := r.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget.String(), Code: text, Terms: &cofferv1.CodeTerms{Uses: new(int64(sharedUses))}})
	return err
}

func (r *remote) upload(ctx context.Context, budget ledger.BudgetID, count, offset int, texts []string) error {
	req := &cofferv1.ImportCodesRequest{Budget: budget.String(), BatchId: budget.Key, Count: int64(count), Offset: int64(offset)}
	for _, text := range texts {
		req.Rows = append(req.Rows, &cofferv1.CodeRow{Code: text})
	}
	_, err := r.client.ImportCodes(ctx, req)
	if err == nil && offset+len(texts) == count {
		_, err = r.client.WaitCodeBatch(ctx, budget.Key, func(*cofferv1.CodeBatch) {})
	}
	return err
}

func (e *executor) createShared(ctx context.Context, budget ledger.BudgetID, text string) error {
	_, _, err := e.store.Coupons.Create(ctx, coupon.Request{Budget: budget, Text: text, Terms: coupon.Terms{Uses: sharedUses}})
	return err
}

func (e *executor) upload(ctx context.Context, budget ledger.BudgetID, count, offset int, texts []string) error {
	rows := make([]coupon.Row, len(texts))
	for i, text := range texts {
		rows[i] = coupon.Row{Text: text, Line: uint32(offset + i + 1)}
	}
	_, _, err := e.store.Coupons.Submit(ctx, coupon.BatchSpec{Budget: budget, ID: budget.Key, Kind: coupon.Import, Count: int64(count)}, int64(offset), rows)
	for steps := 1; steps > 0 && err == nil && offset+len(texts) == count; {
		steps, err = e.store.Coupons.Advance(ctx, tenant, 1)
	}
	return err
}
