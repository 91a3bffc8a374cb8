package rpc

import "github.com/coffer-ledger/coffer/rpc/client"

// This file keeps the names that the Go client had in this package in release 0.1.0.

// Types of the client.
//
// Deprecated: use package rpc/client, which does not link the server.
//
//nolint:revive // the aliases are documented in rpc/client
type (
	Client       = client.Client
	Error        = client.Error
	Handler      = client.Handler
	Option       = client.Option
	Protocol     = client.Protocol
	Worker       = client.Worker
	WorkerConfig = client.WorkerConfig
)

// Constants of the client.
//
// Deprecated: use package rpc/client, which does not link the server.
const (
	DefaultAttemptTimeout = client.DefaultAttemptTimeout
	DefaultMaxAttempts    = client.DefaultMaxAttempts
	MaxBatch              = client.MaxBatch
	ProtocolConnect       = client.ProtocolConnect
	ProtocolGRPC          = client.ProtocolGRPC
	ProtocolGRPCWeb       = client.ProtocolGRPCWeb
	TenantHeader          = client.TenantHeader
)

// Errors of the client.
//
// Deprecated: use package rpc/client, which does not link the server.
var (
	ErrJobTime        = client.ErrJobTime
	ErrLeaseLost      = client.ErrLeaseLost
	ErrNoReport       = client.ErrNoReport
	ErrOutcomeUnknown = client.ErrOutcomeUnknown
	ErrPlainToken     = client.ErrPlainToken
	ErrStopping       = client.ErrStopping
)

// Functions of the client; NewClient is client.New.
//
// Deprecated: use package rpc/client, which does not link the server.
var (
	DefaultWorkerConfig = client.DefaultWorkerConfig
	NewClient           = client.New
	NewWorker           = client.NewWorker
	Permanent           = client.Permanent
	PlainToken          = client.PlainToken
	ReasonOf            = client.ReasonOf
	WithAttemptTimeout  = client.WithAttemptTimeout
	WithHTTPClient      = client.WithHTTPClient
	WithMaxAttempts     = client.WithMaxAttempts
	WithPlainToken      = client.WithPlainToken
	WithProtocol        = client.WithProtocol
	WithTLS             = client.WithTLS
	WithTenant          = client.WithTenant
	WithToken           = client.WithToken
	WithoutBatching     = client.WithoutBatching
)
