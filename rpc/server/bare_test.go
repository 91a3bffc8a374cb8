package server_test

import (
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
)

func init() { server.BareDeps = bare.Deps }
