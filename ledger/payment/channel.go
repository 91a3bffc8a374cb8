package payment

import (
	"fmt"
	"net/url"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds and defaults of channels.
const (
	// MaxRungs is the maximum length of a status query schedule (Channel.Ladder).
	MaxRungs = 16
	// MaxURL and MaxSecret are the maximum lengths in bytes of Channel.URL and Channel.Secret.
	MaxURL    = 2048
	MaxSecret = 512
	// DefaultRate is the default number of status queries per second.
	DefaultRate = 10
	MaxRate     = 1000
	// MaxWait is the upper bound of a channel's durations.
	MaxWait = 400 * 24 * time.Hour
	oneDay  = 24 * time.Hour
)

// DefaultLadder returns the default schedule of status queries, as offsets from the time the payment was sent or became
// unknown. After the last offset, the channel is queried daily.
func DefaultLadder() []time.Duration {
	return []time.Duration{30 * time.Second, time.Minute, 5 * time.Minute, 30 * time.Minute, 4 * time.Hour}
}

// Channel holds the settings of a payment channel. An unconfigured channel has the defaults and cannot be queried.
type Channel struct {
	Tenant, Name string
	// Idempotent is set if the channel charges the customer only once when a payment is resent with the same ID.
	Idempotent bool
	// Statements is set if the channel sends statements.
	Statements bool
	// Ladder is the schedule of status queries, as increasing offsets from the time a payment was sent or became
	// unknown.
	Ladder []time.Duration
	// Window is the grace period after a payment's start during which a "not found" response is inconclusive. Zero
	// means that such a response is always inconclusive.
	Window time.Duration
	// NotPaidAfter is the age at which an unknown payment is shown to customers as not paid. Zero means never.
	NotPaidAfter time.Duration
	// Within is the booking window: the maximum delay from a payment's start to its booking in a statement.
	Within time.Duration
	// TakeLate, if set, accepts a success that is reported after a failure, without manual review.
	TakeLate bool
	// Paused suspends status queries, such as during maintenance.
	Paused bool
	// URL is the endpoint for status queries, which are signed with KeyID and Secret. Insecure allows http.
	URL, KeyID, Secret string
	Insecure           bool
	// Queue is the name of a work queue that receives the status queries as tasks. It is an alternative to URL.
	Queue string
	// Rate is the maximum number of status queries per second.
	Rate    uint32
	Version uint32
}

// Normalize fills in defaults.
func (c Channel) Normalize() Channel {
	if len(c.Ladder) == 0 {
		c.Ladder = DefaultLadder()
	}
	if c.Rate == 0 {
		c.Rate = DefaultRate
	}
	if c.Within == 0 {
		c.Within = DefaultWithin
	}
	return c
}

func (c *Channel) querySchedule() []time.Duration {
	if len(c.Ladder) == 0 {
		return DefaultLadder()
	}
	return c.Ladder
}

// due returns the time of the query with index step, counted from 0, in a schedule that started at the given time.
// Queries past the end of the schedule are daily.
func (c *Channel) due(since time.Time, step uint32) time.Time {
	schedule := c.querySchedule()
	if int(step) < len(schedule) {
		return since.Add(schedule[step])
	}
	return since.Add(schedule[len(schedule)-1] + time.Duration(int(step)-len(schedule)+1)*oneDay)
}

// Validate checks the settings of a normalized channel.
func (c *Channel) Validate() *ledger.Rejection {
	for _, f := range [][2]string{{"tenant", c.Tenant}, {"channel", c.Name}} {
		if rej := ledger.CheckID(f[0], f[1]); rej != nil {
			return rej
		}
	}
	if rej := ledger.CheckOptionalID("queue", c.Queue); rej != nil {
		return rej
	}
	if rej := c.validateSchedule(); rej != nil {
		return rej
	}
	for _, f := range []struct {
		name string
		d    time.Duration
	}{{"not_found_window", c.Window}, {"not_paid_after", c.NotPaidAfter}, {"in_statements_within", c.Within}} {
		if f.d < 0 || f.d > MaxWait {
			return invalid(f.name, f.d.String(), "0s to "+MaxWait.String(), "is out of range")
		}
	}
	if c.Rate > MaxRate {
		return invalid("questions_per_second", fmt.Sprint(c.Rate), fmt.Sprintf("1 to %d", MaxRate), "is out of range")
	}
	return c.validateEndpoint()
}

func (c *Channel) validateSchedule() *ledger.Rejection {
	previous := time.Second - 1 // so that the first offset must be at least 1 s
	for i, d := range c.Ladder {
		if d <= previous || d > MaxWait || i == MaxRungs {
			allowed := fmt.Sprintf("up to %d times from 1s to %s, each later than the one before", MaxRungs, MaxWait)
			return invalid("ladder", fmt.Sprint(c.Ladder), allowed, "is not a valid query schedule")
		}
		previous = d
	}
	return nil
}

func (c *Channel) validateEndpoint() *ledger.Rejection {
	if c.URL == "" {
		if c.KeyID != "" || c.Secret != "" {
			return invalid("key_id", excerpt(c.KeyID), "a key with a url", "requires a url")
		}
		return nil
	}

	switch {
	case c.Queue != "":
		return invalid("queue", excerpt(c.Queue), "a url or a queue", "cannot be combined with url")
	case !c.hasValidURL():
		return invalid("url", excerpt(redact.Endpoint(c.URL)), "https://…, or with insecure also http://…", "is not a valid endpoint")
	case c.KeyID == "" || c.Secret == "" || len(c.Secret) > MaxSecret:
		return invalid("secret", "***", "a key_id and a secret, which sign status queries", "is missing or too long")
	}
	return nil
}

func (c *Channel) hasValidURL() bool {
	u, err := url.Parse(c.URL)
	if err != nil || u.Host == "" || len(c.URL) > MaxURL {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http" && c.Insecure
}
