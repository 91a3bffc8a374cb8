// Package convert converts between API messages and domain types.
// Its error table (errors.go) is the only place that assigns status codes to rejections.
//
// Conversions are pure. A value that the domain cannot represent, such as a time before 1970, is rejected with the
// field's name. Package ledger does all other validation.
//
// Most functions are named XOf, where X is the value being converted: ReserveOf converts a ReserveRequest to a command,
// and BudgetOf converts a budget to a message. Each enum has one table for both directions (enums.go).
package convert
