package console

import (
	"slices"
	"time"
)

// closingFiles lists the exports with which a month is closed, each with its purpose.
var closingFiles = []option[string]{
	{"postings", "Postings", "The journal entries for your accounting program."},
	{"balances", "Balances", "Each wallet on the last day. Adds up to the closing figure."},
	{"revenue-details", "Credits sold and taken back", "Each sale and void with its price, to match with your payments."},
	{revenueByWallet, "Revenue by wallet", "The revenue figures of each customer."},
}

// monthClose is what the report page says about closing its months.
type monthClose struct {
	// Final is set if the last month has ended. Month names it, and Other leads to the current or the last closed one.
	Final bool
	Month string
	Other link

	Files, MoreFiles []closingFile
}

type closingFile struct{ To, Name, Purpose string }

// lastClosedMonth returns the month before that of now.
func lastClosedMonth(now time.Time) string {
	return time.Date(now.Year(), now.Month(), 0, 0, 0, 0, 0, time.UTC).Format(monthLayout)
}

func closeOf(v *visit, d *reportData) (c monthClose) {
	now, cutoff := v.now.In(v.zone), d.GetCutoffTime().AsTime().In(v.zone)
	c.Final, c.Month = cutoff.Add(time.Millisecond).Month() != cutoff.Month(), cutoff.Format("January 2006")

	name, month := "Last closed month", "" // the default
	if c.Final {
		name, month = "This month so far", now.Format(monthLayout)
	}
	c.Other = link{To: v.To("report", "kind", v.arg("kind"), "from", month, "funder", d.Funder), Name: name}

	download := func(dataset string) string {
		return v.To("download", "dataset", dataset, "from", d.From, "to", d.Cutoff, "zone", d.GetTimeZone(), "funder", d.Funder)
	}
	for _, f := range closingFiles {
		c.Files = append(c.Files, closingFile{download(f.Key), f.Name, f.value})
	}
	for _, o := range offeredDatasets(v) {
		if !slices.ContainsFunc(closingFiles, func(f option[string]) bool { return f.Key == o.Key }) {
			c.MoreFiles = append(c.MoreFiles, closingFile{To: download(o.Key), Name: o.Name})
		}
	}
	return c
}
