package app

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/auditcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/benchcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/budgetcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/codecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/eventcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/importcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/nodecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ordercmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/paymentcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/queuecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/reportcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/reviewcmd"
)

// command is a top-level command or command group.
type command struct {
	name, group string
	grammar     any // a pointer to the struct that kong fills
	help        string
}

// aliases has the other name of a top-level command.
var aliases = map[string]string{"campaign": "budget"}

// commands returns the top-level commands in help order, each with a new, zeroed flag struct. The groups that a
// new user needs come first.
func commands() []command {
	return []command{
		{"dev", "Get started", new(nodecmd.Dev), "Run a local development node."},
		{"demo", "Get started", new(nodecmd.Demo), "Simulate a promotion on three in-process nodes, pause one, kill one, and audit."},
		{"clock", "Get started", new(nodecmd.Clock), "Advance a development node's time, to test expiry and renewals."},

		{"campaign", "Promotions and checkout", new(budgetcmd.Budget), "Launch, fund and inspect campaigns, which the API calls budgets."},
		{"code", "Promotions and checkout", new(codecmd.Code), "Create, assign and revoke coupon codes and gift cards."},
		{"limit", "Promotions and checkout", new(budgetcmd.Limit), "Limit usage per customer, per code or globally."},
		{"wallet", "Promotions and checkout", new(budgetcmd.Wallet), "Create wallets, grant credits and read statements."},
		{"card", "Promotions and checkout", new(budgetcmd.Card), "Sell, extend and replace gift cards."},
		{"order", "Promotions and checkout", new(ordercmd.Order), "Hold, commit, release and refund orders."},

		{"job", "Usage billing", new(ordercmd.Job), "Charge, refund and settle jobs: usage billing with wallets."},
		{"queue", "Usage billing", new(queuecmd.Queue), "Manage task queues and dead letters."},

		{"events", "Other systems", new(eventcmd.Events), "Stream ledger events, deliver them to sinks and handle failed deliveries."},
		{"import", "Other systems", new(importcmd.Import), "Import benefits from a CSV file."},
		{"usage", "Other systems", new(importcmd.Usage), "Import past uses of codes and limits."},
		{"payment", "Other systems", new(paymentcmd.Payment), "Track payments with unknown outcomes, refunds and channels."},
		{"fact", "Other systems", new(paymentcmd.Fact), "Submit and inspect external events: payments, refunds, job results."},
		{"saga", "Other systems", new(queuecmd.Saga), "Run multi-step workflows that roll back when a step fails."},

		{"report", "Finance and review", new(reportcmd.Report), "Show the monthly roll-forward of budgets, and the balances of wallets and gift cards."},
		{"export", "Finance and review", new(reportcmd.Export), "Export entries, orders, codes, wallets, usage, statements or a report as CSV or Parquet."},
		{"case", "Finance and review", new(reviewcmd.Case), "Review discrepancies in orders, payments and ledgers, and work that failed permanently."},
		{"approval", "Finance and review", new(reviewcmd.Approval), "Manage approval requests and rules."},
		{"customer", "Finance and review", new(reviewcmd.Customer), "Export or erase a customer's personal data."},
		{"reconcile", "Finance and review", new(importcmd.Reconcile), "Check ledger balances, and compare orders with payments and external records."},
		{"statement", "Finance and review", new(importcmd.Statement), "Reconcile payments against channel statements."},
		{"ledger", "Finance and review", new(auditcmd.Ledger), "Read, replay and verify the ledger."},
		{"audit", "Finance and review", new(auditcmd.Audit), "Check every invariant of a server or a store."},

		{"serve", "Run a server", new(nodecmd.Serve), "Run a node."},
		{"health", "Run a server", new(nodecmd.Health), "Check whether the local node is ready."},
		{"token", "Run a server", new(nodecmd.Token), "Create and list access tokens."},
		{"key", "Run a server", new(nodecmd.Key), "Create, rotate and revoke API keys."},
		{"cluster", "Run a server", new(nodecmd.Cluster), "Show the leader and nodes, or drain a node."},
		{"region", "Run a server", new(budgetcmd.Region), "Manage regions and the budgets they share."},
		{"store", "Run a server", new(auditcmd.Store), "Check, snapshot, restore, copy and recount a store."},
		{"archive", "Run a server", new(auditcmd.Archive), "Inspect and verify archived orders."},
		{"expiry", "Run a server", new(auditcmd.Expiry), "Repair the expiry index."},

		{"login", "Tools", new(nodecmd.Login), "Log in to a server through its identity provider."},
		{"logout", "Tools", new(nodecmd.Logout), "End the login to a server."},
		{"bench", "Tools", new(benchcmd.Bench), "Run benchmarks, with an audit after each run."},
		{"version", "Tools", new(versionCmd), "Print the version."},
		{"completion", "Tools", new(completionCmd), "Print a shell completion script."},
	}
}
