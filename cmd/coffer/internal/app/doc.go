// Package app assembles the command tree, parses a command line and runs it. Model returns the grammar for tools.
package app
