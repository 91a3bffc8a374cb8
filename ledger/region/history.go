package region

// History is one region's share of a budget at each of several times. The shares have only Region, Balances, Sent and
// Received.
type History []Share

// Histories holds the histories of all regions of a budget at the same times.
type Histories struct {
	// Reported starts with the local region.
	Reported []History
	// Missing holds the last known share of each region that did not report. It has only Region if none is known.
	Missing []Share
}

// SumAt returns the total at the time with index i. It lacks the funds of missing regions, except those that are not
// known to have reached them.
func (h *Histories) SumAt(i int) Sum {
	var shares []Share
	for _, history := range h.Reported {
		shares = append(shares, history[i])
	}

	reported := len(shares)
	for _, last := range h.Missing {
		empty := Share{Region: last.Region, Sent: map[string]int64{}, Received: map[string]int64{}}
		for _, s := range shares[:reported] {
			empty.Sent[s.Region] = s.Received[last.Region]
			empty.Received[s.Region] = min(last.Received[s.Region], s.Sent[last.Region])
		}
		shares = append(shares, empty)
	}
	return Add(shares)
}
