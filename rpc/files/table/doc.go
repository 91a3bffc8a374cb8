// Package table reads tabular files exported by banks, payment providers, shops and spreadsheets.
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
//
// PDF, MT940, OFX, ods and xls files are rejected. A file may have 99 lines above its header, and compressed content
// beyond 16 MiB may expand 250-fold. A workbook may unpack to 512 MiB, or to 16 MiB in the console, and may have
// 262,144 styles and 96 MiB of distinct text.
//
// In a workbook, the date order and the decimal mark apply only to cells that hold text. A cell merged over several
// rows is the value of each row, and a cell merged over several columns is the value of the first column. An amount is
// rejected if it is merged over several rows, or shown as a date, a percentage or another currency.
package table
