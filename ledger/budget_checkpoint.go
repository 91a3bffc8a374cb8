package ledger

import (
	"encoding/hex"
	"fmt"
	"strings"
)

// Checkpoint returns the command that records the number, name and digest of an archive file in the ledger of budget
// b. The idempotency key is derived from the number and the digest, so the command takes effect once.
func Checkpoint(b BudgetID, fileNumber uint64, name string, digest [32]byte) Command {
	return Command{
		Op: OpCheckpoint, Budget: b, Correlation: Truncate(name, MaxIDBytes),
		ID: fmt.Sprintf(KeyArchive+"%d:%s", fileNumber, hex.EncodeToString(digest[:])),
	}
}

// CheckpointOf parses the file number and digest from the cause of a CHECKPOINT entry.
func CheckpointOf(cause string) (fileNumber uint64, digest [32]byte, ok bool) {
	number, digestHex, _ := strings.Cut(strings.TrimPrefix(cause, KeyArchive), ":")
	raw, err := hex.DecodeString(digestHex)
	if _, scanErr := fmt.Sscanf(number, "%d", &fileNumber); scanErr != nil || err != nil || len(raw) != len(digest) {
		return 0, digest, false
	}
	return fileNumber, [32]byte(raw), true
}

// archivedAdvice explains how to refund an archived order or charge.
func archivedAdvice(isCharge bool) string {
	if isCharge {
		return "read it from the archive (coffer archive read); to refund it, grant credits with a key that names the job (coffer wallet grant)"
	}
	return "read it from the archive (coffer archive read); to refund it, fund its budget with a key that names the order (coffer campaign fund)"
}

// Archived returns the rejection for any command on an archived reservation, which is immutable.
func (r *Reservation) Archived() *Rejection {
	return &Rejection{
		Code: Gone, Field: r.Key.field(), Value: Excerpt(r.Key.Order),
		Message: fmt.Sprintf("was settled and moved to archive file %d", r.Archive),
		Instead: archivedAdvice(r.Key.IsCharge()),
	}
}
