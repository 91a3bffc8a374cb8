package event

// Attribute is a CloudEvents attribute, for transports that carry attributes in headers.
type Attribute struct{ Name, Value string }

// attributes lists the envelope's attributes, except datacontenttype, for which each transport has its own header.
func (v *envelope) attributes() []struct {
	name  string
	value *string
} {
	return []struct {
		name  string
		value *string
	}{
		{"specversion", &v.SpecVersion},
		{"id", &v.ID},
		{"source", &v.Source},
		{"type", &v.Type},
		{"subject", &v.Subject},
		{"time", &v.Time},
		{"partitionkey", &v.PartitionKey},
		{"sequence", &v.Sequence},
		{"correlationid", &v.CorrelationID},
		{"traceparent", &v.TraceParent},
	}
}

// Attributes returns the event's non-empty attributes, in a fixed order, and its encoded data. The content type of the
// data is DataContentType.
func (e *Event) Attributes() ([]Attribute, []byte, error) {
	v, err := e.envelope()
	if err != nil {
		return nil, nil, err
	}
	var out []Attribute
	for _, a := range v.attributes() {
		if *a.value != "" {
			out = append(out, Attribute{a.name, *a.value})
		}
	}
	return out, v.Data, nil
}

// FromAttributes is the inverse of [Event.Attributes]. The function get must return an attribute's value, or "" if the
// attribute is absent. FromAttributes returns the same errors as Parse.
func FromAttributes(get func(name string) string, data []byte) (*Event, error) {
	v := envelope{Data: data}
	for _, a := range v.attributes() {
		*a.value = get(a.name)
	}
	return v.event()
}
