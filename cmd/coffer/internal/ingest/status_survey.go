package ingest

import "regexp"

var (
	// placeHeading is also a part of an address.
	placeHeading = regexp.MustCompile(`^(state|état|estado|stato)(code|text|description)?$`)

	// statusOrPlace shows nothing about its column: NO is also Norway, and OK is Oklahoma.
	statusOrPlace = regexp.MustCompile(`^(|no|ok|s[iíì]|[yn01])$`)
	openStatus    = regexp.MustCompile(`pend|process|progress|authori|open|wait|hold|held|review|created|initiat|submit|schedul|unsettled|^new$|` +
		`offen|ausstehend|vorgemerkt|bearbeitung|attente|encours|attesa|sospeso|espera|proceso|aguardando`)
)

// namesStatus reports whether a value shows that its column holds statuses, and not places.
func namesStatus(status string) bool {
	isKnown := bookedStatus.MatchString(status) || failedStatus.MatchString(status) || openStatus.MatchString(status)
	return isKnown && !statusOrPlace.MatchString(status)
}
