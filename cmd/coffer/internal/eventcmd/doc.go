// Package eventcmd implements "coffer events": the event stream, sinks (delivery destinations) and parked keys (event
// keys whose delivery is suspended because the receiver rejected an event).
package eventcmd
