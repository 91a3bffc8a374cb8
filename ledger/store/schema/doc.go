// Package schema defines the storage layout: the keys of all tables, the encodings of their values, and the row types
// that have no domain type. No other package depends on the byte layout. This package is not public API.
//
// The files keys*.go describe the tables and build their keys; codec*.go encode and decode values. Every value starts
// with its encoding version, and every version ever written stays readable.
package schema
