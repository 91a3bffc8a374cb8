// Package app assembles the command tree, parses a command line and runs it. Main is the whole program, and
// Model returns the grammar for tools.
package app
