package region

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// MaxRegions is the maximum number of registered peer regions. MaxMoved is the maximum number of distinct regions that
// this region may exchange funds with over its lifetime.
const (
	MaxRegions = 32
	MaxMoved   = 1024
)

// Region is this region's record of a peer region.
type Region struct {
	Name string
	// Address is the base URL of the region's nodes.
	Address string
	// Drained is set if the region must receive no more funds.
	Drained bool
	// Seen is the time of the last successful contact, or zero. Error is the current connection error, if any.
	Seen  time.Time
	Error string
}

// Missing returns the sorted names of the regions that did not respond to the last call.
func Missing(all map[string]Region) (names []string) {
	for name, r := range all {
		if r.Error != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Check validates the region's name and address.
func (r *Region) Check() *ledger.Rejection {
	if rej := ledger.CheckRegion("region", r.Name); rej != nil {
		return rej
	}
	u, err := url.Parse(r.Address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || len(r.Address) > 256 {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "address", Value: fmt.Sprintf("%.80q", r.Address),
			Limit: "up to 256 bytes such as https://eu.ledger.example:7420", Message: "is not a base URL",
		}
	}
	return nil
}

// The backoff for resending a transfer, and the time after which an unconfirmed transfer opens a case.
const (
	initialBackoff = time.Second
	maxBackoff     = time.Minute
	LateAfter      = 10 * time.Minute
)

// Pending is an outgoing transfer that the destination has not confirmed.
type Pending struct {
	Budget ledger.BudgetID
	ledger.Transfer
	Amount   int64
	Currency string
	// Sent is when the funds left, and Due is the time of the next try. Tries counts the failed tries, and Error is
	// the last error.
	Sent, Due time.Time
	Tries     uint32
	Error     string
}

// MaxError is the length in bytes to which a stored error is truncated.
const MaxError = 256

// Failed returns the transfer updated after a failed try.
func (s Pending) Failed(now time.Time, reason string) Pending {
	s.Due = now.Add(pause.Ceiling(initialBackoff, maxBackoff, int(s.Tries)))
	s.Tries++
	s.Error = ledger.Truncate(reason, MaxError)
	return s
}

// Cases returns a case if the transfer is overdue.
func (s *Pending) Cases(now time.Time) []casefile.Case {
	if now.Sub(s.Sent) < LateAfter || s.Tries == 0 {
		return nil
	}
	return []casefile.Case{{
		Tenant: s.Budget.Tenant, Kind: casefile.TransferLate, Subject: s.Key(), Budget: s.Budget, Amount: s.Amount, Currency: s.Currency,
		Evidence: fmt.Sprintf("%s was sent from region %s to %s at %s and is still unconfirmed; if the destination is lost, take over its share (coffer region recover)",
			money.Text(s.Amount, s.Currency), s.From, s.To, s.Sent.UTC().Format(time.RFC3339)),
	}}
}
