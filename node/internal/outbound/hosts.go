package outbound

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// hostPattern matches a host name or *.DOMAIN. Its last label has a letter, so that no pattern matches an IP address.
var hostPattern = regexp.MustCompile(`^(\*\.)?([a-z0-9_-]+\.)*[0-9_-]*[a-z][a-z0-9_-]*$`)

// CheckHosts returns an error if a value for Deps.PrivateHosts has an invalid entry.
func CheckHosts(setting, list string) error {
	for _, entry := range entriesOf(list) {
		if !networkOf(entry).IsValid() && !hostPattern.MatchString(entry) {
			return fmt.Errorf("%s has %q (allowed: host names without a port, *.DOMAIN, IP addresses, and networks such as 10.1.0.0/16)", setting, entry)
		}
	}
	return nil
}

func entriesOf(list string) []string {
	return strings.FieldsFunc(strings.ToLower(list), func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// networkOf returns the zero value, which contains no address, if the entry is a name.
func networkOf(entry string) netip.Prefix {
	if a, err := netip.ParseAddr(entry); err == nil {
		return netip.PrefixFrom(a, a.BitLen())
	}
	network, _ := netip.ParsePrefix(entry)
	return network
}

// allowsName reports whether a host may be called, whatever it resolves to.
func (d Deps) allowsName(host string) bool {
	if d.Private {
		return true
	}

	// An IPv6 address can end in any text, as ::1%.shop.svc does.
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	if !hostPattern.MatchString(host) {
		return false
	}

	return slices.ContainsFunc(entriesOf(d.PrivateHosts), func(entry string) bool {
		domain, isWildcard := strings.CutPrefix(entry, "*")
		return entry == host || isWildcard && strings.HasSuffix(host, domain)
	})
}

func (d Deps) allowsAddress(a netip.Addr) bool {
	isListed := func(entry string) bool { return networkOf(entry).Contains(a.Unmap()) }
	return IsPublic(a) || slices.ContainsFunc(entriesOf(d.PrivateHosts), isListed)
}

// Refuses reports whether d allows none of a host's current addresses. It is false if those are unknown.
func Refuses(ctx context.Context, d Deps, host string) bool {
	if d.Lookup == nil || d.allowsName(host) {
		return false
	}

	addrs, err := d.Lookup(ctx, "ip", host)
	return err == nil && !slices.ContainsFunc(addrs, d.allowsAddress)
}
