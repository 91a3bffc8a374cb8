// Package launch launches a campaign through the API, for the console's form and for "coffer campaign create".
//
// A launch creates the limits, the budget and the codes, and then funds the budget. Each step is idempotent, so a repeat
// completes an interrupted launch. Funding comes last, so an incomplete campaign cannot spend anything.
package launch
