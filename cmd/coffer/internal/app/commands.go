package app

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/benchcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/codecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/eventcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/fundscmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/importcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/nodecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ordercmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/paymentcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/queuecmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/reportcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/reviewcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecmd"
)

// command is a top-level command or command group.
type command struct {
	name, group string
	grammar     any // a pointer to the struct that kong fills
	help        string
}

// apiNames has what the API calls the subject of a top-level command, where that differs.
var apiNames = map[string]string{"campaign": "budget", "charge": "job"}

// everydayCommands returns the commands of "coffer --help" in order, each with a new, zeroed flag struct. They must fit
// one screen.
func everydayCommands() []command {
	return []command{
		{"dev", "Get started", new(nodecmd.Dev), "Run a local development node."},
		{"demo", "Get started", new(nodecmd.Demo), "Simulate a promotion on three nodes, with failures, and audit it."},
		{"serve", "Get started", new(nodecmd.Serve), "Run a production node."},

		{"campaign", "Promotions, checkout and credits", new(fundscmd.Budget), "Launch, fund and inspect campaigns."},
		{"code", "Promotions, checkout and credits", new(codecmd.Code), "Create, assign and revoke coupon codes."},
		{"limit", "Promotions, checkout and credits", new(fundscmd.Limit), "Limit usage per customer, per code or globally."},
		{"card", "Promotions, checkout and credits", new(fundscmd.Card), "Sell, extend and replace gift cards."},
		{"order", "Promotions, checkout and credits", new(ordercmd.Order), "Price carts, commit payments, and enter returns and payouts."},
		{"wallet", "Promotions, checkout and credits", new(fundscmd.Wallet), "Create wallets, grant credits and read statements."},
		{"charge", "Promotions, checkout and credits", new(ordercmd.Charge), "Charge usage to a wallet, at once or after a hold."},

		{"report", "Finance and review", new(reportcmd.Report), "Show the monthly figures of campaigns, wallets and gift cards."},
		{"export", "Finance and review", new(reportcmd.Export), "Export orders, wallets, reports and more as CSV or Parquet."},
		{"reconcile", "Finance and review", new(importcmd.Reconcile), "Check balances, and compare orders with payments and your records."},
		{"case", "Finance and review", new(reviewcmd.Case), "Review discrepancies and work that has failed."},
		{"approval", "Finance and review", new(reviewcmd.Approval), "Manage approval requests and rules."},
		{"audit", "Finance and review", new(storecmd.Audit), "Check every invariant of a server or a store."},
	}
}

// otherCommands returns the commands that "coffer help all" adds.
func otherCommands() []command {
	return []command{
		{"events", "Events and data", new(eventcmd.Events), "Stream ledger events, deliver them to sinks and handle failed deliveries."},
		{"import", "Events and data", new(importcmd.Import), "Import reservations from a CSV file."},
		{"usage", "Events and data", new(importcmd.Usage), "Import past uses of codes and limits."},
		{"statement", "Events and data", new(importcmd.Statement), "Reconcile payments against channel statements."},
		{"customer", "Events and data", new(reviewcmd.Customer), "Export or erase a customer's personal data."},
		{"ledger", "Events and data", new(storecmd.Ledger), "Read, replay and verify the ledger."},

		{"token", "Access", new(nodecmd.Token), "Create and list access tokens."},
		{"key", "Access", new(nodecmd.Key), "Create, rotate and revoke API keys."},
		{"login", "Access", new(nodecmd.Login), "Log in to a server through its identity provider."},
		{"logout", "Access", new(nodecmd.Logout), "End the login to a server."},

		{"health", "Operations", new(nodecmd.Health), "Check whether the local node is ready."},
		{"cluster", "Operations", new(nodecmd.Cluster), "Show the leader and nodes, or drain a node."},
		{"store", "Operations", new(storecmd.Store), "Check, snapshot, restore, copy and recount a store."},
		{"archive", "Operations", new(storecmd.Archive), "Inspect and verify archived orders."},
		{"expiry", "Operations", new(storecmd.Expiry), "Repair the expiry index."},
		{"region", "Operations", new(fundscmd.Region), "Manage regions and the campaigns they share."},

		{"payment", "Payments and workflows", new(paymentcmd.Payment), "Register payments, and track those with unknown outcomes."},
		{"fact", "Payments and workflows", new(paymentcmd.Fact), "Submit and inspect external events: payments, refunds, results of charges."},
		{"saga", "Payments and workflows", new(queuecmd.Saga), "Run multi-step workflows that roll back when a step fails."},
		{"queue", "Payments and workflows", new(queuecmd.Queue), "Manage task queues and dead letters."},

		{"clock", "Tools", new(nodecmd.Clock), "Advance a development node's time, to test expiry and renewals."},
		{"bench", "Tools", new(benchcmd.Bench), "Run benchmarks, with an audit after each run."},
		{"version", "Tools", new(versionCmd), "Print the version."},
		{"completion", "Tools", new(completionCmd), "Print a shell completion script."},
	}
}
