package audit

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxCodeCounters is the number of counters that one recount of codes holds.
const maxCodeCounters = 1 << 16

// codeSums compares codes with their indexes and counters in one scan. Codes have random keys, so looking up each one
// would take longer than the rest of the audit. Only those in shards that differ are looked up.
type codeSums struct {
	*audit
	table tableAudit[coupon.Code]

	// entries is sharded by code, and counters by budget. Codes add what the stored entries and counters take away.
	entries, counters [matchShards]fingerprint
	// counted estimates the counters in each shard.
	counted [matchShards]int
	// anyLookups is set if a row needsLookup.
	anyLookups bool
	// ofMarked holds the keys of codes whose wallets say that they have no valid one, until there is a page of them.
	ofMarked [][]byte
}

// parseCodeRow decodes a code, or the key of an entry or counter with its index. c is nil if the row is unreadable.
func (s *Auditor) parseCodeRow(row kv.KeyValue) (c *coupon.Code, x *schema.Index[coupon.Code]) {
	if _, err := schema.Codes.Parse(s.keys, row.Key); err == nil {
		c, _ = schema.Codes.Decode(s.keys, row)
		return c, nil
	}

	for _, x := range codeIndexes {
		if c, err := x.Target(s.keys, row); err == nil {
			return c, x
		}
	}
	return nil, nil
}

var codeIndexes = slices.Concat(schema.Codes.Indexes, schema.Codes.Counters)

func isCodeCounter(x *schema.Index[coupon.Code]) bool {
	return slices.Contains(schema.Codes.Counters, x)
}

// needsLookup reports whether sums cannot vouch for a result of parseCodeRow.
func needsLookup(c *coupon.Code, x *schema.Index[coupon.Code]) bool {
	if c == nil {
		return true
	}
	return x == nil && (c.Successor != "" || c.Claim.Key != "" || c.Check() != nil)
}

func (s *codeSums) codeShard(c *coupon.Code) int {
	return s.fp.start('k').str(c.Budget.Tenant).str(c.ID).sum().shard()
}

func (s *codeSums) budgetShard(c *coupon.Code) int {
	return int(s.bucketHash(ledger.BucketID{Budget: c.Budget}) % matchShards)
}

// each visits all codes, index entries and counters.
func (s *codeSums) each(ctx context.Context, visit func(kv.KeyValue, *coupon.Code, *schema.Index[coupon.Code]) error) error {
	for _, prefix := range s.table.prefixes() {
		var last *schema.Index[coupon.Code]
		err := s.scan(ctx, "codes", prefix.All(), func(row kv.KeyValue) error {
			if last != nil { // the rows of an index are adjacent
				if c, err := last.Target(s.s.keys, row); err == nil {
					return visit(row, c, last)
				}
			}

			c, x := s.s.parseCodeRow(row)
			last = x
			return visit(row, c, x)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *codeSums) read(ctx context.Context) error {
	budgets := s.s.newCursor(ctx, s.s.keys.Table(schema.TableBudget).All())
	defer budgets.close()

	err := s.each(ctx, func(row kv.KeyValue, c *coupon.Code, x *schema.Index[coupon.Code]) error {
		s.anyLookups = s.anyLookups || needsLookup(c, x)
		switch {
		case c == nil:
			s.count(1, checkReadable)
		case x == nil:
			s.addCode(c)
		case !isCodeCounter(x):
			return s.subtractEntry(ctx, row.Key, c, x, budgets)
		case isRecounted(c, x):
			s.count(1, checkCounters)
			s.addToCounter(c, row.Key, -schema.DecodeCount(row.Value))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.examineMarked(ctx)
}

// isRecounted reports whether the audit checks counter x of a code; see compareCodeCounters.
func isRecounted(c *coupon.Code, x *schema.Index[coupon.Code]) bool {
	return x == schema.CodesClaimed || x == schema.CodesInState && c.State != coupon.Pending
}

func (s *codeSums) addCode(c *coupon.Code) {
	s.count(1, checkCodes, checkReadable)
	for _, x := range schema.Codes.Indexes {
		if x.AllowMissing {
			continue
		}
		if key := x.Entry(s.s.keys, c); key != nil {
			s.entries[s.codeShard(c)].add(s.fp.start('x').bytes(key).sum())
		}
	}

	for _, x := range schema.Codes.Counters {
		if !isRecounted(c, x) {
			continue
		}
		if key := x.Entry(s.s.keys, c); key != nil {
			s.addToCounter(c, key, 1)
		}
	}
}

func (s *codeSums) addToCounter(c *coupon.Code, key []byte, n int64) {
	shard := s.budgetShard(c)
	s.counters[shard].addTimes(s.fp.start('n').bytes(key).sum(), n)
	s.counted[shard]++
}

// subtractEntry cancels what a code added for an index entry. If the code's budget is missing, it lets the shard differ.
func (s *codeSums) subtractEntry(ctx context.Context, key []byte, c *coupon.Code, x *schema.Index[coupon.Code], budgets *cursor) error {
	s.count(1, checkCodes)
	sum := &s.entries[s.codeShard(c)]
	sum.addTimes(s.fp.start('x').bytes(key).sum(), -1)
	if x != schema.CodesByBudget { // the one index in the order of budgets
		return nil
	}

	exists, err := budgets.seek(s.s.keys.Budget(c.Budget))
	if !exists {
		sum.add(s.fp.start('b').sum())
		return err
	}

	if deniesValidCodes(c.Budget, budgets.rows[0].Value) {
		s.ofMarked = append(s.ofMarked, schema.Codes.Key(s.s.keys, c))
	}
	if len(s.ofMarked) < maxPageRows {
		return nil
	}
	return s.examineMarked(ctx)
}

// deniesValidCodes reports whether a budget's row is that of a wallet without a code, or with only revoked ones.
func deniesValidCodes(id ledger.BudgetID, row []byte) bool {
	if schema.IsBudgetOfOtherKind(row, ledger.KindWallet) {
		return false
	}

	wallet, err := schema.DecodeBudget(id, row)
	return err == nil && (wallet.Codeless || wallet.Revoked)
}

// examineMarked looks up the codes in ofMarked, whose states their index entries lack.
func (s *codeSums) examineMarked(ctx context.Context) error {
	keys := s.ofMarked
	if len(keys) == 0 {
		return nil
	}

	s.ofMarked = nil
	return s.table.recheck(ctx, s.audit, keys)
}

func isNonzero(f fingerprint) bool { return f != fingerprint{} }

// examineCodes looks up the codes and index entries that the sums do not vouch for.
func (s *codeSums) examineCodes(ctx context.Context) error {
	if !s.anyLookups && !slices.ContainsFunc(s.entries[:], isNonzero) {
		return nil
	}

	var keys [][]byte
	err := s.each(ctx, func(row kv.KeyValue, c *coupon.Code, x *schema.Index[coupon.Code]) error {
		if needsLookup(c, x) || !isCodeCounter(x) && isNonzero(s.entries[s.codeShard(c)]) {
			keys = append(keys, bytes.Clone(row.Key))
		}
		if len(keys) < maxPageRows {
			return nil
		}

		page := keys
		keys = nil
		return s.table.recheck(ctx, s.audit, page)
	})
	if err != nil {
		return err
	}
	return s.table.recheck(ctx, s.audit, keys)
}

// examineCounters recounts the shards whose counters differ, as many at a time as fit in memory.
func (s *codeSums) examineCounters(ctx context.Context) error {
	for shard := 0; shard < matchShards; {
		picked := map[int]bool{}
		for size := 0; shard < matchShards && size < maxCodeCounters; shard++ {
			if isNonzero(s.counters[shard]) {
				picked[shard] = true
				size += s.counted[shard]
			}
		}
		if len(picked) == 0 {
			break
		}

		if err := s.checkCodeCounters(ctx, func(c *coupon.Code) bool { return picked[s.budgetShard(c)] }); err != nil {
			return err
		}
	}
	return nil
}
