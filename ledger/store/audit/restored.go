package audit

import "github.com/coffer-ledger/coffer/ledger/kv"

// checkRestored reports a restore that a witness has noticed, and no operator has accepted. No other check can find it,
// because a ledger without its latest commits is consistent. row is a read of schema.MetaRestored.
func checkRestored(row kv.Value, f *findings) error {
	evidence, restored, err := row.Wait()
	if restored {
		f.add(checkNoGaps, "acknowledged commands may be missing: %s. Once the store has them again, run coffer cluster live", evidence)
	}
	return err
}
