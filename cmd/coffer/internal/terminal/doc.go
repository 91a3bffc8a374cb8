// Package terminal formats the CLI's output: tables that fit the screen, amounts in major units, times, colours, JSON
// and progress bars.
//
// It depends on the ledger only for currency precision and error details, and not at all on servers or commands.
// Commands write through a Screen, whose writers tests can replace.
package terminal
