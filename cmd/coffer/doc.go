// Command coffer is the server, operator CLI, importer and demo of Coffer, a ledger for promotion budgets.
//
// Results go to stdout and everything else to stderr; with --json, errors go to both. The exit code is 0 on success,
// 1 if the command was rejected or failed, and 2 for a usage error. Tables are limited in width only on a terminal.
// Suggested command lines must use the name that the binary was invoked with, so print them with Hintf, Notef or an
// error. Printf carries user data and does not substitute the name.
//
// A command's flags, calls and output are in a file named after it, or in several if it is large (order_refund.go).
// The end-to-end tests of all commands share one package, because each test binary that links the server takes
// seconds to build.
//
//	internal/app       the program and its command tree; parses a command line and runs it
//	internal/…cmd      the commands, one package per feature group; they do not import each other
//	internal/display   tables that several groups print
//	internal/history   the sample businesses of "coffer demo --console"
//	internal/cli       the command context, common flags, the server connection and errors
//	internal/blackbox  the end-to-end tests
//
// Supporting code is in these packages:
//
//	commandline  parses, validates and completes command lines
//	demo         runs and checks the scenario of "coffer demo"
//	ingest       reads input files, batches rows and records rejects
//	storage      locates, opens and diagnoses stores; the only package that links storage engines
//	terminal     formats tables, amounts, times, JSON and progress
package main
