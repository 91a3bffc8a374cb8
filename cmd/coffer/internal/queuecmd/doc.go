// Package queuecmd implements the commands for background work: queue and saga.
package queuecmd
