package limits

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// checkPortableZone rejects time zones whose meaning depends on the host: the local zone, and names that only some hosts
// have. Only new limits are checked, so existing ones can still be updated.
func checkPortableZone(zone string) *ledger.Rejection {
	first, _, _ := strings.Cut(zone, "/")
	switch first {
	case "Local", "localtime", "posixrules", "posix", "right", ".":
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "time_zone", Value: zone, Limit: "an IANA time zone name, such as America/Sao_Paulo",
			Message: "depends on the host, so nodes could disagree on when a period begins",
		}
	}
	return nil
}
