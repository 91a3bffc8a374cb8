package ingest

import "regexp"

var (
	// placeHeading is also a part of an address, and looseHeading does not say whose status it is.
	placeHeading = regexp.MustCompile(`^(state|état|estado|stato)(code|text|description)?$`)
	looseHeading = regexp.MustCompile(`^(status|result|outcome)(code)?$`)

	// statusOrPlace shows nothing about its column: NO is also Norway, and OK is Oklahoma.
	statusOrPlace = regexp.MustCompile(`^(|no|ok|s[iíì]|[yn01])$`)
	openStatus    = regexp.MustCompile(`pend|process|authori|open|wait|hold|held|review|created|offen|ausstehend|attente`)
)

// statusSurvey counts the values of a column whose heading suggests statuses.
type statusSurvey struct {
	successes, otherStatuses, unrelated int
}

func (s *statusSurvey) add(status string) {
	switch {
	case statusOrPlace.MatchString(status):
	case bookedStatus.MatchString(status):
		s.successes++
	case failedStatus.MatchString(status), openStatus.MatchString(status):
		s.otherStatuses++
	default:
		s.unrelated++
	}
}

// holdsPlaces reports whether the column is no status at all.
func (s *statusSurvey) holdsPlaces(heading string) bool {
	return placeHeading.MatchString(heading) && s.successes+s.otherStatuses == 0
}

// failsWithNo reports whether "no" means that a row has failed, as it does beside "yes", but not beside "SE" and "DK".
func (s *statusSurvey) failsWithNo(heading string) bool {
	if placeHeading.MatchString(heading) {
		return s.successes > s.unrelated
	}
	return !looseHeading.MatchString(heading) || s.successes+s.otherStatuses >= s.unrelated
}
