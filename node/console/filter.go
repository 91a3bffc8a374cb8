package console

import (
	"net/http"
	"net/url"
	"slices"
)

// filteredPages has the paths that a filter leads to, each with the parameters that are not part of the filter.
var filteredPages = map[string][]string{
	"budgets":  nil,
	"cards":    nil,
	"cases":    {"state"},
	"customer": nil,
	"erasure":  nil,
	"limit":    {"id"},
	"orders":   {"tab"},
	"wallet":   {"id", "rows"},
}

// refusedFilter is a filter that could not be applied.
type refusedFilter struct {
	userError
	typed url.Values
}

// showFailure shows the page without its filter if err is a mistake in that filter, and otherwise the error page.
func (v *visit) showFailure(err error) {
	problem, typed := userErrorOf(err), v.r.Form

	p := v.unfilteredPage(problem)
	if p == nil {
		v.renderUserError(problem)
		return
	}

	p.Status, p.RefusedFilter = problem.status, &refusedFilter{problem, typed}
	v.render(p)
}

// unfilteredPage returns nil unless the page works without its filter.
func (v *visit) unfilteredPage(problem userError) *page {
	kept, hasFilter := filteredPages[v.Path()]
	isMistake := problem.status == http.StatusBadRequest || problem.status == http.StatusNotFound
	if !hasFilter || !isMistake {
		return nil
	}

	query := url.Values{}
	for name, values := range v.r.Form {
		if name == "tenant" || slices.Contains(kept, name) {
			query[name] = values
		}
	}
	if len(query) == len(v.r.Form) {
		return nil
	}

	path := v.Path()
	if path == "erasure" { // its filter is on the page of customers
		path = "customer"
	}

	v.r = v.r.Clone(v.r.Context())
	v.r.URL, v.r.Form = &url.URL{Path: "/" + path, RawQuery: query.Encode()}, query

	p, err := views[path](v)
	if err != nil {
		return nil
	}
	return p
}

// Typed returns the value of a filter's input: what the user has typed if the filter was refused, and otherwise applied.
func (f frame) Typed(name, applied string) string {
	if f.RefusedFilter == nil {
		return applied
	}
	return f.RefusedFilter.typed.Get(name)
}
