package client

import (
	"context"
	"errors"
	"io"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// GetReport returns the monthly roll-forward (opening balance, movements and closing balance) of the selected budgets,
// and the liability of wallets and gift cards. Funders' shares and the origins of credits can make the server read every
// order, so only ctx limits the time of an attempt.
func (c *Client) GetReport(ctx context.Context, req *cofferv1.GetReportRequest) (*cofferv1.GetReportResponse, error) {
	res, _, err := callWithAttempts(ctx, c, kindRead, c.reports.GetReport, req, new(int))
	return res, err
}

// Export writes a CSV or Parquet file to w and returns the last response, which has the cutoff and the number of
// rows. It is not retried. After an error, the bytes written so far are an incomplete file.
func (c *Client) Export(ctx context.Context, req *cofferv1.ExportRequest, w io.Writer) (*cofferv1.ExportResponse, error) {
	stream, err := c.reports.Export(ctx, req)
	if err != nil {
		return nil, streamError(err)
	}
	defer func() { _ = stream.Close() }()
	var last *cofferv1.ExportResponse
	for {
		part, err := stream.Receive()
		switch {
		case errors.Is(err, io.EOF) && last.GetDone():
			return last, nil
		case errors.Is(err, io.EOF):
			return nil, ErrNoReport
		case err != nil:
			return nil, streamError(err)
		}
		if _, err := w.Write(part.GetData()); err != nil {
			return nil, err
		}
		last = part
	}
}

// GetSales returns what campaigns have sold and cost, by day.
func (c *Client) GetSales(ctx context.Context, req *cofferv1.GetSalesRequest) (*cofferv1.GetSalesResponse, error) {
	return call(ctx, c, kindRead, c.reports.GetSales, req)
}

// GetCodeSales divides what one campaign has sold and cost by code. Only the context limits an attempt.
func (c *Client) GetCodeSales(ctx context.Context, req *cofferv1.GetCodeSalesRequest) (*cofferv1.GetCodeSalesResponse, error) {
	res, _, err := callWithAttempts(ctx, c, kindRead, c.reports.GetCodeSales, req, new(int))
	return res, err
}
