// Package eventcmd implements "coffer events": the event stream, sinks and parked keys.
package eventcmd
