package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// StartSaga starts a saga, whose steps then run in the background. Repeating the request returns the saga's current
// state.
func (c *Client) StartSaga(ctx context.Context, req *cofferv1.StartSagaRequest) (*cofferv1.StartSagaResponse, error) {
	return call(ctx, c, kindCommand, c.sagas.StartSaga, req)
}

// GetSaga returns a saga and its history.
func (c *Client) GetSaga(ctx context.Context, saga string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindRead, c.sagas.GetSaga, &cofferv1.GetSagaRequest{SagaId: saga})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}

// ListSagas returns one page of sagas.
func (c *Client) ListSagas(ctx context.Context, req *cofferv1.ListSagasRequest) (*cofferv1.ListSagasResponse, error) {
	return call(ctx, c, kindRead, c.sagas.ListSagas, req)
}

// CompensateSaga rolls back a saga that has not completed.
func (c *Client) CompensateSaga(ctx context.Context, saga, reason string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindCommand, c.sagas.CompensateSaga, &cofferv1.CompensateSagaRequest{SagaId: saga, Reason: reason})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}

// RetrySaga immediately retries a saga's steps that are stuck or waiting for their next attempt.
func (c *Client) RetrySaga(ctx context.Context, saga string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindCommand, c.sagas.RetrySaga, &cofferv1.RetrySagaRequest{SagaId: saga})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}

// StopSaga pauses a saga. No messages are sent until it is resumed.
func (c *Client) StopSaga(ctx context.Context, saga, reason string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindCommand, c.sagas.StopSaga, &cofferv1.StopSagaRequest{SagaId: saga, Reason: reason})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}

// ResumeSaga resumes a stopped saga.
func (c *Client) ResumeSaga(ctx context.Context, saga string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindCommand, c.sagas.ResumeSaga, &cofferv1.ResumeSagaRequest{SagaId: saga})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}

// SettleSagaStep marks a stuck saga step as finished after an operator has performed it manually.
func (c *Client) SettleSagaStep(ctx context.Context, saga, step, reason string) (*cofferv1.Saga, error) {
	res, err := call(ctx, c, kindCommand, c.sagas.SettleSagaStep, &cofferv1.SettleSagaStepRequest{SagaId: saga, Step: step, Reason: reason})
	if err != nil {
		return nil, err
	}
	return res.GetSaga(), nil
}
