package event

import "time"

// LimitAlert says that a subject has reached a percentage of its maximum. The subject may be personal data, so it is
// only among the attributes of the event's order.
type LimitAlert struct {
	Limit   string `json:"limit"`
	Percent int    `json:"percent"`
	// Used and Max are in uses, or in minor units if Currency is set.
	Used     int64  `json:"used,string"`
	Max      int64  `json:"max,string"`
	Currency string `json:"currency,omitempty"`
	// Renews is the end of the period, or zero if the limit never resets.
	Renews time.Time `json:"renew_time,omitzero"`
}
