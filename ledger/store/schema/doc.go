// Package schema defines the storage layout: the keys of all tables, the encodings of their values, and the row types
// that have no domain type. No other package depends on the byte layout.
//
// The files keys*.go describe the tables and build their keys; codec*.go encode and decode values. Every value starts
// with its encoding version, and every version ever written stays readable.
//
// # New fields
//
// The fields of formats 1 to 3 are positional. Later ones are optional and follow the last positional field as a tag,
// a length and that many bytes, so a row without them keeps its version and its bytes. See codec_tagged.go. Earlier
// releases reject a row that has one, so set such a field only behind the gate db.DB.AtLeast.
package schema
