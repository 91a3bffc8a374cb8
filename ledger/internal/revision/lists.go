package revision

import "iter"

// each yields a pointer to each element of a list.
func each[T any](list []T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}

// first returns the first element of a list that satisfies match, or nil.
func first[T any](list []T, match func(*T) bool) *T {
	for i := range list {
		if match(&list[i]) {
			return &list[i]
		}
	}
	return nil
}

// filter returns the elements of a list that satisfy match.
func filter[T any](list []T, match func(*T) bool) (found []*T) {
	for element := range each(list) {
		if match(element) {
			found = append(found, element)
		}
	}
	return found
}
