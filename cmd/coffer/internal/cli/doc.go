// Package cli has what all commands share: the Context that they run with, common flags, the server connection,
// input files, errors and exit codes.
package cli
