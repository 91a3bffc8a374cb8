// Package reviewcmd implements the commands for manual review: approval and case.
package reviewcmd
