package saga

import _ "embed"

// Schema is the JSON Schema of a Definition, for use in editors and client-side validation.
//
//go:embed schema.json
var Schema []byte
