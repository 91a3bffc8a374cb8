package limits

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Definition returns what a region reports of a limit that was just decoded. Only a limit that other regions copy has
// exceptions, as for [Limits.Get].
func (s *Limits) Definition(r kv.Reader, l *ledger.Limit) (*ledger.Limit, error) {
	reported := *l
	if !region.IsOriginal(l) {
		reported.Exceptions = nil
		return &reported, nil
	}
	return &reported, s.addFirstExceptions(r, &reported)
}

// Approvals returns the number of approvals that the caller needs in this region to change a limit or code.
func (s *Limits) Approvals(r kv.Reader, tenant string, by ledger.Caller) (int, error) {
	policy, err := approvals.AwaitPolicy(r.Get(s.keys.ApprovalPolicy(tenant)), tenant)
	if err != nil {
		return 0, err
	}
	return policy.Approvals(approval.NewAdministrative(ledger.OpLimit, tenant, "", "", by, 0, nil)), nil
}

// CheckOtherRegions rejects the change of a limit or code for all regions if another region requires more approvals than
// this one. That region would adopt the change without asking anyone.
func (s *Limits) CheckOtherRegions(r kv.Reader, tenant string) error {
	othersRead := r.Range(s.keys.RegionApprovals(tenant).All(), kv.RangeOptions{})
	own, err := s.Approvals(r, tenant, ledger.Caller{})
	if err != nil {
		return err
	}
	others, _, err := othersRead.Wait()
	if err != nil {
		return err
	}

	for _, row := range others {
		if schema.DecodeCount(row.Value) <= int64(own) {
			continue
		}

		k := s.keys.Read(row.Key, schema.TableRegion)
		k.Uint() // sub-table
		k.Str()  // tenant
		name := k.Str()
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Message: "the change would also apply in region " + name + ", which requires more approvals for it",
			Instead: "make it in region " + name + ", or set the same rule here (coffer approval policy set limit)",
		}
	}
	return nil
}
