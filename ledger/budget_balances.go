package ledger

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Balances holds the five balances of a bucket in minor units, or a change to them. A bucket's invariant is Available
// + Reserved + Committed − Reversed = Funded.
type Balances struct {
	Funded, Available, Reserved, Committed, Reversed int64
}

// Add returns b + d. It returns false if any balance overflows.
func (b Balances) Add(d Balances) (Balances, bool) {
	var s Balances
	var ok [5]bool
	s.Funded, ok[0] = add(b.Funded, d.Funded)
	s.Available, ok[1] = add(b.Available, d.Available)
	s.Reserved, ok[2] = add(b.Reserved, d.Reserved)
	s.Committed, ok[3] = add(b.Committed, d.Committed)
	s.Reversed, ok[4] = add(b.Reversed, d.Reversed)
	return s, ok == [5]bool{true, true, true, true, true}
}

// Check returns an error if a balance is negative, Reversed exceeds Committed, or the balances do not add up to Funded.
// As an exception, Available may be as low as floor, which is negative for a wallet that allows debt; see
// [Policy.Floor]. So may Funded, because a wallet can owe for the charges of one that was merged into it.
func (b Balances) Check(floor int64) error {
	switch {
	case b.Funded < min(0, floor) || b.Reserved < 0 || b.Committed < 0 || b.Reversed < 0:
		return fmt.Errorf("a balance is negative: %+v", b)
	case b.Available < floor:
		return fmt.Errorf("available %d is below %d", b.Available, floor)
	case b.Reversed > b.Committed:
		return fmt.Errorf("reversed %d exceeds committed %d", b.Reversed, b.Committed)
	}
	// Committed − Reversed cannot overflow. If one of the other sums overflows, the invariant is broken.
	s, ok := add(b.Available, b.Reserved)
	if ok {
		s, ok = add(s, b.Committed-b.Reversed)
	}
	if !ok || s != b.Funded {
		return fmt.Errorf("available %d + reserved %d + committed %d - reversed %d is not funded %d",
			b.Available, b.Reserved, b.Committed, b.Reversed, b.Funded)
	}
	return nil
}

// Bucket is the stored state of a bucket: its balances and the head of its hash chain.
type Bucket struct {
	ID BucketID
	Balances
	// Seq is the number of the bucket's last entry; entries count from 1.
	Seq uint64
	// Hash is the hash of the last block, zero before the first.
	Hash [32]byte
	// Time is the timestamp of the last block, and the lower bound for the next one.
	Time time.Time
	// Grants lists a wallet's grants in spending order. Their amounts are included in Available. It is nil if the
	// wallet never had a grant.
	Grants []Grant
	// Lapsed lists grant credits that expired unspent before the wallet had lots, oldest first. They are not part of any
	// balance, but they can still pay for a charge that was refunded and later succeeds. Only Seq, Expires and Amount are
	// always set. An element without an expiry records credits that were defunded instead.
	Lapsed []Grant
	// Wallet is nil until the wallet has lots, a scheduled grant, an alert or an update of its debt limits.
	Wallet *WalletState
	// Lots is nil until a wallet's credits first change. From then on, Grants is derived by [Bucket.SetLots]. The migration
	// gives lots to the wallets from before store format 5.
	Lots *lots.Wallet
}
