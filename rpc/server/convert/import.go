package convert

import (
	"cmp"
	"math"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ImportRecordOf converts a record of an import.
func ImportRecordOf(tenant string, m *cofferv1.ImportRecord) (record store.ImportRecord, r *ledger.Rejection) {
	switch {
	case m.GetBalance() != nil:
		record.Balance, r = openingBalanceOf(tenant, m.GetBalance())
	case m.GetUsage() != nil:
		record.Usage, r = pastUsageOf(m.GetUsage())
	case m.GetCode() == nil:
		r = ledger.Invalid("record", "", "code, balance or usage", "is empty")
	}
	if code := cmp.Or(m.GetCode(), m.GetBalance().GetCode()); code != nil && r == nil {
		record.Code, r = codeRecordOf(tenant, code)
	}
	return record, r
}

func codeRecordOf(tenant string, m *cofferv1.CodeRecord) (*coupon.Record, *ledger.Rejection) {
	if cofferv1.CodeState_name[int32(m.GetState())] == "" {
		return nil, ledger.Invalid("state", m.GetState().String(), "a CodeState", "is unknown")
	}
	if cofferv1.CodeKind_name[int32(m.GetKind())] == "" {
		return nil, ledger.Invalid("kind", m.GetKind().String(), "a CodeKind", "is unknown")
	}
	terms, r := CodeTermsOf(m.GetTerms())
	record := &coupon.Record{
		Budget: ledger.ParseBudget(tenant, m.GetBudget()), Text: m.GetCode(), Kind: codeKinds.From(m.GetKind()),
		Terms: terms, Used: m.GetUsed(), UsedUp: m.GetState() == cofferv1.CodeState_CODE_STATE_USED,
		Holder: m.GetCustomer(), ClaimKey: m.GetClaimKey(), Batch: m.GetBatchId(),
		Paused: m.GetState() == cofferv1.CodeState_CODE_STATE_PAUSED,
	}
	if !record.UsedUp && !record.Paused {
		record.State = codeStates.From(m.GetState())
	}
	return record, r
}

func openingBalanceOf(tenant string, m *cofferv1.BalanceRecord) (*store.OpeningBalance, *ledger.Rejection) {
	starts, badStart := TimeOf("start_time", m.GetStartTime())
	expires, badExpiry := TimeOf("expire_time", m.GetExpireTime())
	price, badPrice := priceOf(m.PriceMinor, m.GetPriceCurrency(), m.GetCurrency())
	o := &store.OpeningBalance{
		Wallet: ledger.ParseBudget(tenant, m.GetWallet()), Grant: m.GetGrant(), Amount: m.GetBalanceMinor(),
		Currency: m.GetCurrency(), Starts: starts, Expires: expires, Frozen: m.GetFrozen(),
		Priority: uint16(min(m.GetPriority(), math.MaxUint16)), Kinds: sortedNames(m.GetKinds()), Free: m.GetFree(),
		Disabled: m.GetDisabled(), Expired: m.GetExpired(), Price: price, OfCard: m.GetGiftCard(),
	}
	if m.Priority == nil && expires.IsZero() {
		o.Priority = ledger.MaxPriority
	}
	return o, cmp.Or(badStart, badExpiry, badPrice)
}

func pastUsageOf(m *cofferv1.UsageRecord) (*store.PastUsage, *ledger.Rejection) {
	at, r := TimeOf("use_time", m.GetUseTime())
	u := &store.PastUsage{
		ID: m.GetUsageId(), Code: m.GetCode(), Limits: m.GetLimits(), Attributes: AttributesOf(m.GetAttributes()),
		Time: at, Uses: m.GetUses(), Amount: m.GetAmountMinor(), Currency: m.GetCurrency(),
	}
	if m.Uses == nil {
		u.Uses = 1
	}
	return u, r
}

// ImportResultMessage converts the result of a record to a message.
func ImportResultMessage(v *store.Imported) *cofferv1.ImportResult {
	m := &cofferv1.ImportResult{
		Wallet: v.Wallet.String(), Ended: v.Ended, DebtMinor: v.Debt, RecordId: v.RecordID, Likeness: v.Likeness,
		Kept: strings.Fields(v.Kept), ChangeMinor: v.Change, Warning: v.Warning,
		UnknownCode: v.UnknownCode, CustomerLostZeros: v.CustomerLostZeros,
	}
	if v.Code != nil {
		m.CodeState = CodeState(v.Code)
	}
	switch {
	case v.Rejection != nil:
		m.Error = DetailOf(v.Rejection)
		if v.Rejection.Code == ledger.ApprovalRequired {
			m.Outcome = cofferv1.ImportOutcome_IMPORT_OUTCOME_PENDING
		}
	case v.Replaced:
		m.Outcome = cofferv1.ImportOutcome_IMPORT_OUTCOME_UPDATED
	case v.Changed:
		m.Outcome = cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED
	default:
		m.Outcome = cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED
	}
	return m
}
