package cli

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// CodeType converts "coupon" or "gift-card". It returns zero for any other text.
func CodeType(name string) cofferv1.CodeType {
	return cofferv1.CodeType(cofferv1.CodeType_value["CODE_TYPE_"+EnumName(name)])
}
