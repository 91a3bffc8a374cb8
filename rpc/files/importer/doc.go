// Package importer reads another system's export of codes, balances or past usage, and sends it to ImportService. The
// command line and the console share it.
//
// A file is read anew in each step, and never held in memory:
//
//   - [Open] maps its columns, learns its formats of amounts and dates, and finds repeated rows by their hashes.
//   - [File.Check] lists the problems of all rows, including those that the server's dry run finds.
//   - [File.Compare] finds what the store has and the file lacks, and stops an update until [Options.Missing] explains that.
//   - [File.Import] sends the rows. The server recognizes each by its content, so an import that stopped is repeated.
//
// Headings are data: layouts/default.yaml has the common ones, and the other layouts add those of one product.
//
// NULL and \N are empty cells. Masked codes, IDs such as 17.0, lists of customers, and e-mail addresses as wallets need
// --keep-ids. An end that a workbook shows as a month, such as 06/33, is the end of that month, unless the cell stores
// another day than the first. The cart rules in a product's export become a JSON payload of texts, unless
// [Options.Translate] can make a discount of them.
package importer
