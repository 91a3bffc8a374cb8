// Package benchcmd implements "coffer bench", which connects package bench to engines and nodes.
package benchcmd
