package importer

import (
	"cmp"
	"hash/maphash"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paddedDigits is the longest number whose lost zeros are recognized in the name of a grant or an order.
const paddedDigits = 12

// sentRecords remembers a file's records by the hashes of their IDs.
type sentRecords struct {
	seed maphash.Seed
	// known has the records that the server knew, and their wallets.
	known map[uint64]struct{}
	// fresh has the line of each new code or wallet, by its likeness, and of each new grant or use, by its respellings.
	fresh map[uint64]int32
	// raised has a record that adds to each wallet that exists.
	raised map[string]raise
	// fragile is set if a new record has an ID that a spreadsheet or a new column may have changed.
	fragile bool
	// hasCards and hasCredit are set if the file is known to list gift cards and store credit.
	hasCards, hasCredit bool
}

type raise struct {
	line   int
	record string
}

func newSentRecords() sentRecords {
	return sentRecords{seed: maphash.MakeSeed(), known: map[uint64]struct{}{}, fresh: map[uint64]int32{}, raised: map[string]raise{}}
}

func (s *sentRecords) hash(id string) uint64 { return maphash.String(s.seed, id) }

func (s *sentRecords) has(id string) bool {
	_, ok := s.known[s.hash(id)]
	return ok
}

func (s *sentRecords) add(it *item, result *cofferv1.ImportResult) {
	isCard := it.GetBalance().GetCode() != nil
	s.hasCards = s.hasCards || isCard

	if result.GetLikeness() != "" {
		s.hasCredit = s.hasCredit || it.GetBalance() != nil && !isCard
		code := cmp.Or(it.GetCode(), it.GetBalance().GetCode()).GetCode()
		s.fresh[s.hash(result.GetLikeness())] = int32(it.line)
		s.fragile = s.fragile || !strings.ContainsFunc(code, unicode.IsLetter)
		return
	}

	s.known[s.hash(result.GetRecordId())] = struct{}{}
	for _, limit := range it.GetUsage().GetLimits() {
		s.known[s.hash(result.GetRecordId()+"/"+limit)] = struct{}{}
	}
	if it.GetBalance() == nil {
		return
	}

	s.known[s.hash(result.GetWallet())] = struct{}{}
	if result.GetChangeMinor() > 0 {
		s.raised[result.GetWallet()] = raise{it.line, result.GetRecordId()}
		s.fragile = true
	}
}

// addRespellings notes the IDs that a new grant or use would have with other leading zeros. The server has only hashes of
// their names, and so cannot give a likeness.
func (s *sentRecords) addRespellings(it *item, result *cofferv1.ImportResult) {
	name := it.order + it.GetBalance().GetGrant()
	isNumber := name != "" && strings.Trim(name, "0123456789") == ""
	if !isNumber || result.GetOutcome() != cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED {
		return
	}

	code, _ := coupon.Canonical("", it.GetUsage().GetCode())
	for other := strings.TrimLeft(name, "0"); len(other) <= paddedDigits; other = "0" + other {
		id := usageID(code, other)
		if it.GetBalance() != nil {
			id = ledger.OpeningKey(ledger.ParseBudget("", result.GetWallet()), other, "")
		}
		s.fresh[s.hash(id)] = int32(it.line)
	}
}
