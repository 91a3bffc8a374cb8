package ledger

import "strings"

const allowedZones = "an IANA time zone name, such as America/Sao_Paulo"

// checkZone rejects a time zone that cannot be loaded.
func checkZone(name string) *Rejection {
	if _, err := zone(name); err != nil {
		return Invalid("time_zone", Excerpt(name), allowedZones, "is unknown")
	}
	return nil
}

// CheckPortableZone rejects time zones whose meaning depends on the host: the local zone, and names that only some hosts
// have. It applies to plans and to new limits. An existing limit may have such a zone, and can still be updated.
func CheckPortableZone(zone string) *Rejection {
	first, _, _ := strings.Cut(zone, "/")
	switch first {
	case "Local", "localtime", "posixrules", "posix", "right", ".":
		return &Rejection{
			Code: InvalidArgument, Field: "time_zone", Value: zone, Limit: allowedZones,
			Message: "depends on the host, so nodes could disagree on when a period begins",
		}
	}
	return nil
}
