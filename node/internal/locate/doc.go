// Package locate finds the region that has an order, a wallet or a code which a call has missed.
//
// Every call first runs here as if there were no other regions, so a rightly routed one costs nothing more, and a
// misdirected payment is recorded before anyone is asked:
//
//	reply ──▶ miss ──▶ what this region has ──▶ question to all others ──▶ amended reply
//
// A question has a short deadline, and the reply stays as it is without an answer. [FollowUp] repeats the questions on
// which money depends: about facts that are still open, and about sales and fundings.
//
// Only those two are asked about before they run, because a retry in another region misses nothing and would create the
// money again.
//
// # Design decisions
//
//   - Calls are not forwarded. A region's token could then spend in every other region.
//   - A new order asks nobody, because most orders are new.
//   - An order that belongs here is never sent after a wallet or card of another region. Its benefits would be in two
//     regions, and its payment would reach only one. The rejection keeps its reason, and says where the card is.
//   - Each region derives the IDs of codes from a secret of its own, so a question has the code's text. An answer has none.
//   - Open facts are their own queue, whichever call or payment has led to them.
package locate
