// Command coffer is the server, operator CLI, importer and demo of Coffer, a ledger for promotion budgets.
//
//	main ─▶ run(ctx, args, stdout, stderr, env) int
//	          ├ serve, dev   run a node in this process
//	          ├ demo         runs three nodes in this process and sends them traffic
//	          ├ bench        generates load and audits each run
//	          ├ budget, order, wallet, job, queue, fact, events, import, cluster, ledger, audit, expiry
//	          │              call a server through rpc/client
//	          ├ store, audit --store, expiry rebuild --store
//	          │              open a store that no server is using
//	          └ token        manages the token file that serve reads
//
// Results go to stdout and everything else to stderr; with --json, errors go to both. The exit code is 0 on success,
// 1 if the command was rejected or failed, and 2 for a usage error. Tables are limited in width only on a terminal.
// Suggested command lines must use the name that the binary was invoked with, so print them with Sayf, Notef or an
// error. Printf carries user data and does not substitute the name.
//
// Each command's flags, calls and output are in a file named after it, or in several if it is large
// (order_refund.go). The other files are shared: command-line handling (run.go, amounts.go, synonyms.go), --watch
// (watch.go) and the server connection (server.go, trust.go). Supporting code is in subpackages:
//
//	commandline  parses, validates and completes command lines
//	demo         runs and checks the scenario of "coffer demo"
//	ingest       reads input files, batches rows and records rejects
//	storage      locates, opens and diagnoses stores; the only package that links storage engines
//	terminal     formats tables, amounts, times, JSON and progress
package main
