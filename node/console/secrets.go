package console

import (
	"net/http"
	"net/url"

	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// maxTypedFields bounds the fields of a filter or preview. The refund of an order has one for each of its lines.
const maxTypedFields = 128

// masked returns text without the secret codes in it.
func (v *visit) masked(text string) string {
	return v.server.CodeMasker(v.ctx, v.person, v.Tenant, text)(text)
}

// showForm receives filters and the forms that lead to a preview, and redirects to the page with their values. Such a
// form cannot use GET, because a code that was typed into it would reach the browser's history and the logs of proxies.
func (v *visit) showForm() {
	name, form := v.r.URL.Query().Get("view"), v.r.PostForm
	if name != "" && views[name] == nil && actions[name].confirm == nil || len(form) > maxTypedFields {
		v.renderError(formError("The form was modified. Go back and submit it again."))
		return
	}
	form.Del("form") // the Edit button also sends the preview's token

	fingerprint := form.Get(fingerprintField) // it is not typed, and may look like a code
	form.Del(fingerprintField)

	var before url.Values
	if from, err := url.Parse(v.r.Referer()); err == nil {
		before = from.Query()
	}
	var typed []string
	for field := range form {
		if form.Get(field) != before.Get(field) { // a campaign's ID may equal one of its codes
			typed = append(typed, form.Get(field))
		}
	}
	mask := v.server.CodeMasker(v.ctx, v.person, v.Tenant, typed...)
	for field, values := range form {
		if values[0] != before.Get(field) {
			values[0] = mask(values[0])
		}
	}
	v.Tenant = coupon.MaskLikely(v.Tenant) // a mistyped tenant has no codes to look up

	if fingerprint != "" {
		form.Set(fingerprintField, fingerprint)
	}

	if a, ok := actions[name]; ok && form.Has("reason") {
		v.confirmInPlace(a, name, form)
		return
	}
	seeOther(v.w, v.pageURL(name, form))
}

// confirmInPlace serves an action's page as if it had been requested with the form's values. A reason may name a person,
// and no erasure reaches a URL in a log.
func (v *visit) confirmInPlace(a action, path string, form url.Values) {
	v.r = v.r.Clone(v.r.Context())
	v.r.Method, v.r.URL, v.r.Form = http.MethodGet, &url.URL{Path: "/" + path}, form
	permitted(a, (*visit).confirm)(v)
}
