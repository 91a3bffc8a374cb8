package embedded

import (
	"bytes"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// keysEnd is the end of the keys that users may have. The engine keeps its
// own rows beyond it.
var keysEnd = []byte{0xFF}

// stampLen is how much of a stamp the engine fills in: eight bytes for the version and
// two for the place in its group. The last two are the caller's.
const stampLen = kv.StampBytes - 2

// What FoundationDB 7.3 counts against a transaction's size besides keys and values:
// its client's sizeof(MutationRef) and sizeof(KeyRangeRef). It merges what repeats or
// overlaps before it counts, which this engine does not.
const (
	mutationBytes = 44
	conflictBytes = 24
)

func checkReadKey(op string, key []byte) error {
	if len(key) > kv.MaxKeyBytes {
		return keyTooLarge(op, len(key))
	}
	if bytes.Compare(key, keysEnd) >= 0 {
		return &kv.Error{Code: kv.CodeKeyOutside, Op: op, Detail: "keys that start with 0xff belong to the system"}
	}
	return nil
}

func checkWrite(op string, key, value []byte) error {
	if err := checkReadKey(op, key); err != nil {
		return err
	}
	if len(value) > kv.MaxValueBytes {
		return valueTooLarge(op, len(value))
	}
	return nil
}

// checkStampedKey and checkStampedValue leave room for the offset of the stamp.
func checkStampedKey(op string, key, value []byte) error {
	if len(key)+kv.StampOffsetBytes > kv.MaxKeyBytes {
		return keyTooLarge(op, len(key)+kv.StampOffsetBytes)
	}
	return checkWrite(op, key, value)
}

func checkStampedValue(op string, key, value []byte) error {
	if len(value)+kv.StampOffsetBytes > kv.MaxValueBytes {
		return valueTooLarge(op, len(value)+kv.StampOffsetBytes)
	}
	return checkWrite(op, key, value)
}

func valueTooLarge(op string, n int) error {
	return &kv.Error{
		Code: kv.CodeValueTooLarge, Op: op,
		Detail: fmt.Sprintf("value of %d bytes, at most %d allowed", n, kv.MaxValueBytes),
	}
}

func keyTooLarge(op string, n int) error {
	return &kv.Error{
		Code: kv.CodeKeyTooLarge, Op: op,
		Detail: fmt.Sprintf("key of %d bytes, at most %d allowed", n, kv.MaxKeyBytes),
	}
}

// checkRange allows ends one byte longer than a key, since the range of one
// key ends there, and the very end of the users' keys.
func checkRange(op string, r kv.Range) error {
	if len(r.Begin) > kv.MaxKeyBytes+1 {
		return keyTooLarge(op, len(r.Begin))
	}
	if len(r.End) > kv.MaxKeyBytes+1 {
		return keyTooLarge(op, len(r.End))
	}
	if bytes.Compare(r.Begin, keysEnd) > 0 || bytes.Compare(r.End, keysEnd) > 0 {
		return &kv.Error{Code: kv.CodeKeyOutside, Op: op, Detail: "ranges end at 0xff at the latest"}
	}
	if bytes.Compare(r.Begin, r.End) > 0 {
		return &kv.Error{
			Code: kv.CodeInvertedRange, Op: op,
			Detail: fmt.Sprintf("begin %q is after end %q", clip(r.Begin), clip(r.End)),
		}
	}
	return nil
}

// clip shortens a key for a message.
func clip(key []byte) []byte { return key[:min(len(key), 64)] }

// checkOffset wants room for the ten bytes that the engine fills in. The
// caller's user version behind them is the caller's affair.
func checkOffset(op string, offset, length int) error {
	if offset < 0 || offset > length-stampLen {
		return &kv.Error{
			Code: kv.CodeBadStampOffset, Op: op,
			Detail: fmt.Sprintf("offset %d leaves no room for %d bytes in %d", offset, stampLen, length),
		}
	}
	return nil
}
