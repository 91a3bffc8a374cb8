// Package commandline parses command lines with kong and adds error reporting and shell completion. A Reader reports
// all mistakes at once, each with a suggested fix. Next returns completions.
//
// If kong fails to parse a line, the Reader fixes or removes one word at a time until the rest parses, and then
// validates the flag values. Mistakes are derived from the grammar and the position of the failure, never from kong's
// error messages. The package defines no commands.
package commandline
