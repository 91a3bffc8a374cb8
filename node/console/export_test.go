package console

import "maps"

// Actions exposes the paths of all actions to tests.
func Actions() map[string]string {
	out := map[string]string{}
	for at, a := range maps.All(actions) {
		out[at] = a.procedure
	}
	return out
}
