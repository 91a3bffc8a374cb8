package console

import (
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
)

const (
	// zoneCookie is the cookie that holds the user's time zone.
	zoneCookie = "coffer_zone"
	// zoneCookieAge is the lifetime of that cookie, in seconds.
	zoneCookieAge = 400 * 24 * 60 * 60
)

// commonZones are suggested in time zone fields, which accept any IANA name.
var commonZones = []string{
	"UTC", "Africa/Johannesburg", "Africa/Lagos", "America/Chicago", "America/Denver", "America/Los_Angeles", "America/Mexico_City", "America/New_York",
	"America/Sao_Paulo", "Asia/Dubai", "Asia/Jakarta", "Asia/Kolkata", "Asia/Seoul", "Asia/Shanghai", "Asia/Singapore", "Asia/Tokyo", "Australia/Sydney",
	"Europe/Berlin", "Europe/Istanbul", "Europe/London", "Pacific/Auckland",
}

var (
	// zoneName matches IANA names. time.LoadLocation also accepts variants such as Europe//Berlin; these are excluded
	// so that they cannot fill the cache.
	zoneName = regexp.MustCompile(`^[A-Z][\w+-]*(/[A-Z][\w+-]*){0,2}$`)
	// zones caches locations by name.
	zones sync.Map
)

// loadZone returns the time zone with an IANA name.
func loadZone(name string) (*time.Location, error) {
	if i := slices.IndexFunc(commonZones, func(z string) bool { return strings.EqualFold(z, name) }); i >= 0 {
		name = commonZones[i]
	}
	if cached, ok := zones.Load(name); ok {
		zone, _ := cached.(*time.Location)
		return zone, nil
	}
	if zoneName.MatchString(name) && name != "Local" {
		if zone, err := time.LoadLocation(name); err == nil {
			zones.Store(name, zone)
			return zone, nil
		}
	}
	return nil, formError(fmt.Sprintf("The time zone %q is unknown (allowed: a name such as America/Sao_Paulo).", name))
}

// zoneOf returns the time zone in the request's cookie, or UTC.
func zoneOf(r *http.Request) *time.Location {
	if cookie, err := r.Cookie(zoneCookie); err == nil {
		if zone, err := loadZone(cookie.Value); err == nil {
			return zone
		}
	}
	return time.UTC
}

// Zone returns the name of the time zone that times are shown in.
func (v *visit) Zone() string { return v.zone.String() }

// End formats when a gift card ends, or returns "never" for nil. An end at midnight is the last valid day, so that a card
// which ends with 30 June does not read 1 Jul. Any other end has its time.
func (v *visit) End(t *timestamppb.Timestamp) string {
	if t == nil {
		return "never"
	}

	end := t.AsTime().In(v.zone)
	before, after := end.Add(-time.Second), end.Add(time.Second)
	if endsDay := before.Day() != after.Day(); endsDay {
		return before.Format("2 Jan 2006")
	}
	return end.Format("2 Jan 2006, 15:04")
}

// formZone returns the time zone of a form's dates. The zone is a form field, so that a shared URL keeps its meaning.
func (v *visit) formZone() (*time.Location, error) { return loadZone(v.argOr("zone", v.Zone())) }

// zoneField returns the form field for formZone.
func (v *visit) zoneField(hint string) field {
	return field{Name: "zone", Label: "Time zone", Hint: hint, Value: v.argOr("zone", v.Zone()), Suggestions: commonZones, Max: 64}
}

// zoneAction saves the user's time zone. It changes nothing on the server, so it needs no role.
var zoneAction = action{confirm: (*visit).confirmZone, submit: (*visit).setZone}

func (v *visit) confirmZone() (*confirmation, error) {
	back := v.arg("to")
	if from, err := url.Parse(v.r.Referer()); back == "" && err == nil {
		_, page := path.Split(from.Path) // drop any path prefix that a proxy added
		back = (&url.URL{Path: page, RawQuery: from.RawQuery}).String()
	}
	back = v.inTenant(safeRedirect(back))
	return &confirmation{
		Title: "Time zone", Button: "Save", Back: back, Text: "Times, days and report months are shown in this time zone. The choice is saved in this browser.",
		Fields: []field{v.zoneField("Any IANA name, such as Europe/Lisbon"), {Name: "to", Value: back, Hidden: true}},
	}, nil
}

// inTenant returns a page's URL with the request's tenant, which the URL of a posted form lacks.
func (v *visit) inTenant(target string) string {
	page, query, _ := strings.Cut(target, "?")
	q, _ := url.ParseQuery(query) // it keeps the valid parameters
	return v.pageURL(page, q)
}

func (v *visit) setZone() (string, error) {
	zone, err := v.formZone()
	if err != nil {
		return "", err
	}
	http.SetCookie(v.w, &http.Cookie{
		Name: zoneCookie, Value: zone.String(), MaxAge: zoneCookieAge, HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: isSecure(v.r),
	})
	return safeRedirect(v.arg("to")), nil
}

// utcTime matches a UTC time in text from the server.
var utcTime = regexp.MustCompile(`(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(\.\d+)?( UTC|Z)`)

// zoneFuncs returns the template functions that depend on the time zone.
func zoneFuncs(zone *time.Location) template.FuncMap {
	return template.FuncMap{
		"time": func(t *timestamppb.Timestamp) template.HTML { return timeElement(t, zone) },
		"local": func(text string) string {
			return utcTime.ReplaceAllStringFunc(text, func(s string) string {
				t, err := time.Parse(time.DateTime, utcTime.ReplaceAllString(s, "$1 $2"))
				if err != nil {
					return s
				}
				return displayTime(timestamppb.New(t), zone)
			})
		},
	}
}

// timeElement formats t as a <time> element, with full precision and the time zone in its attributes.
func timeElement(t *timestamppb.Timestamp, zone *time.Location) template.HTML {
	if t == nil {
		return "–"
	}
	local := t.AsTime().In(zone)
	layout := "2 Jan 15:04:05"
	if local.Year() != time.Now().In(zone).Year() {
		layout = "2 Jan 2006, 15:04:05"
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s" title="%s">%s</time>`, // digits and letters of a time
		local.Format(time.RFC3339Nano), local.Format("2006-01-02 15:04:05.000 MST"), local.Format(layout)))
}

// displayTime formats t with its time zone, or returns "" for nil.
func displayTime(t *timestamppb.Timestamp, zone *time.Location) string {
	if t == nil {
		return ""
	}
	return t.AsTime().In(zone).Format("2 Jan 2006, 15:04:05 MST")
}

// inputTime formats t for a datetime-local input, or returns "" for nil.
func inputTime(t *timestamppb.Timestamp, zone *time.Location) string {
	if t == nil {
		return ""
	}
	return t.AsTime().In(zone).Format("2006-01-02T15:04:05.999")
}

// timeArg parses a datetime-local field in the form's time zone. It returns nil if the field is empty.
func (v *visit) timeArg(name string) (*timestamppb.Timestamp, error) {
	zone, err := v.formZone()
	s := v.arg(name)
	if err != nil || s == "" {
		return nil, err
	}
	for _, layout := range []string{"2006-01-02T15:04", "2006-01-02T15:04:05"} { // browsers omit the seconds if they are 0
		if t, err := time.ParseInLocation(layout, s, zone); err == nil {
			return timestamppb.New(t), nil
		}
	}
	return nil, formError(fmt.Sprintf("The time is %q (allowed: a day and a time, such as 2026-11-29T16:30).", s))
}
