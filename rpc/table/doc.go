// Package table reads tabular files exported by banks, payment providers, shops and spreadsheets. It is not public API.
//
// A file passes through these stages:
//
//   - Spool copies piped input to a temporary file.
//   - Unpack decompresses gzip and zip files, and turns a workbook into lines of typed cells.
//   - Decode converts the text to UTF-8.
//   - Reader finds the header and the separator, skips non-data rows, and returns each data Row.
//   - Numbers, Dates and CheckID parse and check the cells.
//
// A file with common formatting quirks yields the same result as a clean one. If a value is ambiguous and the rest of
// the file does not resolve it, the error names the value and the command-line flag to use. Non-data rows are
// counted, and every read has a size limit.
//
// The package has its own record parser because encoding/csv does not limit line length, does not end lines at a lone
// CR, and cannot resume after an unclosed quote.
package table
