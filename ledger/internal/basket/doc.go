// Package basket divides the priced lines of an order among those who pay for them. It is pure, and imports ledger.
//
// The examples use an order of 100:
//
//	line  price  money  coupon  gift card
//	a        60     24       6         30
//	b        40     16       4         20
//
// [Divide] computes that table when the cart is held. A return takes its rows out of the table, and so needs no quotes.
// Separate quotes would each round a unit by themselves, and could return more than its price together.
//
// # Rules
//
// Each rule has a script of its name in testdata. Package revision applies the returns to the table, and package account
// says what is owed.
//
//   - division: Discounts pay for the goods or the lines that they name, and wallets for what is left (Divide).
//   - up-to-lines: An up-to benefit takes at most what the others leave of the lines that it names (Excess).
//   - return: A return lowers the total by its price, gives each benefit its share, and owes the rest (Table.Part).
//   - fee: A fee stays in the total, and comes from the money before the wallets (Table.DivideFee).
//   - payout: A payout moves neither a benefit nor the total, and a failed one is owed again (package account).
//   - goodwill: Goodwill and an accepted difference lower the money shares (Table.ScalePrice).
//   - goodwill-line: Goodwill that names a line lowers only the money share of that line (Table.LowerMoney).
//   - chargeback: A chargeback pays what is owed, and no benefit returns twice (package revision).
//   - debt: An order that owes money is listed, and gets a case at the deadline (package fact).
//   - store-credit: A grant can pay what is owed, and its void makes that owed again (package store).
//   - exchange: An edit uses what is owed, and leaves the paid lines their shares (Divide).
//   - replaces: An edit names the paid lines that lose units, whose shares and tax their heirs get (placeInherited).
//   - abandoned-edit: An edit that is no longer on offer blocks no return (package revision).
//   - reconciled-return: A refund in a statement is a payout, and an order file is compared with the payouts (package difference).
//   - many-returns: Returns, payouts and reversals each have their own limit, which fits every line (package order).
//   - many-payouts: Returns use up no room for payouts and chargebacks (package order).
//   - waiver-approval: A write-off and the acceptance of a shortfall need the approvals of a refund (package facts).
//   - expired-card: Money that returns to an expired card or store credit is spendable for 30 days (package lots).
//   - returned-card: A return takes back the gift cards that its lines have bought, or is refused (package revision).
//   - sold-card: A gift card whose price has gone back all the same gets a case (package revision).
//   - bought-card: A sale may name its order, which freezes the card while a reversal leaves it unpaid (package revision).
//   - provisional-return: The shop's report of a return that a person has entered counts as its repeat (package revision).
//   - sold-card-format-8: An order from before store format 9 does not remember which lines are gift cards (package order).
package basket
