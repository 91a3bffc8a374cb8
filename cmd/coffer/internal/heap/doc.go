// Package heap tunes Go's garbage collector and memory limit for the coffer process.
package heap
