// Package cli provides the code that all commands share: the Context, common flags, the server connection, input
// files, errors and exit codes.
package cli
