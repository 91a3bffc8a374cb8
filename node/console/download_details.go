package console

import (
	"cmp"
	"fmt"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds the downloads about one wallet or one batch.

// maxTotals bounds the totals of a download, which are added up in memory.
const maxTotals = 100_000

type totalRecord struct {
	Wallet     string `parquet:"wallet"`
	Attribute  string `parquet:"attribute"`
	Value      string `parquet:"value"`
	Filter     string `parquet:"only_for"`
	Charges    int64  `parquet:"charges"`
	Currency   string `parquet:"currency"`
	Decimals   int32  `parquet:"decimals"`
	Spent      int64  `parquet:"spent_minor"`
	Input      int64  `parquet:"input_tokens"`
	Output     int64  `parquet:"output_tokens"`
	CacheRead  int64  `parquet:"cache_read_tokens"`
	CacheWrite int64  `parquet:"cache_write_tokens"`
	Cost       int64  `parquet:"cost_micros"`
}

func (r *totalRecord) add(t *cofferv1.StatementTotal) {
	r.Charges += t.GetCount()
	r.Spent += t.GetSpentMinor()

	u := t.GetUsage()
	r.Input += u.GetInputTokens()
	r.Output += u.GetOutputTokens()
	r.CacheRead += u.GetCacheReadTokens()
	r.CacheWrite += u.GetCacheWriteTokens()
	r.Cost += u.GetCostMicros()
}

// totalRecords returns a wallet's totals by an attribute as one page, the largest first. Each page of the statement has a
// part of each total.
func (v *visit) totalRecords(string) (rows []totalRecord, next string, _ error) {
	w, err := v.namedWallet()
	if err != nil {
		return nil, "", err
	}

	req, err := v.statementPeriod(&walletData{Wallet: w, From: v.arg("from"), To: v.arg("to")})
	if err != nil {
		return nil, "", err
	}
	if req.TotalBy, req.Where = v.totalsArgs(); req.GetTotalBy() == "" {
		return nil, "", formError("Enter the attribute to total by on the wallet's page.")
	}

	blank := totalRecord{
		Wallet: v.Label(w.GetWallet()), Attribute: req.GetTotalBy(), Filter: v.arg("where"), Currency: w.GetCurrency(), Decimals: decimals(w.GetCurrency()),
	}
	positions := map[string]int{}
	for more := true; more; more = req.GetPageToken() != "" {
		res, err := v.credits.Statement(v.ctx, req)
		if err != nil {
			return nil, "", err
		}

		for _, total := range res.GetTotals() {
			i, known := positions[total.GetValue()]
			if !known {
				i, rows = len(rows), append(rows, blank)
				positions[total.GetValue()], rows[i].Value = i, total.GetValue()
			}
			rows[i].add(total)
		}
		if len(rows) > maxTotals {
			return nil, "", formError(fmt.Sprintf("The attribute has more than %d values. Choose a shorter period.", maxTotals))
		}
		req.PageToken = res.GetNextPageToken()
	}

	slices.SortFunc(rows, func(a, b totalRecord) int {
		return cmp.Or(cmp.Compare(b.Spent, a.Spent), cmp.Compare(a.Value, b.Value))
	})
	return rows, "", nil
}

type batchCodeRecord struct {
	Code     string `parquet:"code"`
	Campaign string `parquet:"campaign"`
	Batch    string `parquet:"batch_id"`
	State    string `parquet:"state"`
	Used     int64  `parquet:"used"`
	Customer string `parquet:"customer"`
	End      int64  `parquet:"end_time,optional,timestamp(millisecond)"`
}

// batchCodeRecords returns a page of the codes of a batch.
func (v *visit) batchCodeRecords(token string) (rows []batchCodeRecord, next string, _ error) {
	got, err := v.coupons.GetCodeBatch(v.ctx, &cofferv1.GetCodeBatchRequest{BatchId: v.arg("batch")})
	if err != nil {
		return nil, "", err
	}

	return v.readCodeRecords(got.GetBatch().GetBudget(), got.GetBatch().GetBatchId(), token)
}

func (v *visit) codeRecords(token string) (rows []batchCodeRecord, next string, _ error) {
	return v.readCodeRecords(v.arg("budget"), "", token)
}

// readCodeRecords returns a page of a campaign's codes. They are whole only for the roles that may read them.
func (v *visit) readCodeRecords(budget, batch, token string) (rows []batchCodeRecord, next string, _ error) {
	res, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{
		Budget: budget, BatchId: batch, PageSize: downloadPageSize, PageToken: token, Complete: true,
	})
	for _, c := range res.GetCoupons() {
		rows = append(rows, batchCodeRecord{
			c.GetCode(), c.GetBudget(), c.GetBatchId(), enumLabel(c.GetAvailability()), c.GetUsed(), c.GetCustomer(), millis(c.GetExpireTime()),
		})
	}
	return rows, res.GetNextPageToken(), err
}
