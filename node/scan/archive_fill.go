package scan

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
)

// walletQueue identifies the wallets that share files.
type walletQueue struct {
	tenant    string
	retention time.Duration
}

// fillingFile is the period of a queue's next file.
type fillingFile struct{ from, until time.Time }

// fillTime returns how long old entries wait for more, since readers pay for each file. The wait is no lag.
func fillTime(retention time.Duration) time.Duration {
	const filesPerRetention = 16
	return min(retention/filesPerRetention, 24*time.Hour)
}

// isFilling reports whether the file of a single budget should wait for more entries.
func isFilling(p *archiver.Plan, cutoff time.Time, retention time.Duration) bool {
	return !p.Full && cutoff.Sub(p.Since) < fillTime(retention)
}

// next returns the period that follows f, in which some entries were archived. Counting the entries that wait would read
// every wallet in each pass, so it assumes the same rate: after 50,000 entries in one hour, the next file takes two hours.
func (f fillingFile) next(entries uint64, retention time.Duration) fillingFile {
	const (
		// wanted leaves room for a rising rate.
		wanted = archiver.MaxEntries * 3 / 4
		// maxGrowth keeps a quiet minute from holding back a busy day.
		maxGrowth = 4
	)

	growth := min(wanted/float64(entries), maxGrowth)
	length := min(growth*float64(f.until.Sub(f.from)), float64(fillTime(retention)))
	return fillingFile{f.until, f.until.Add(time.Duration(length))}
}
