// Package display prints the API messages that several command groups show: budgets, orders, payments, cases,
// audit reports and the previews of --dry-run.
package display
