// Package region defines budgets that are shared by several regions. Each region has its own cluster and a budget of
// the same name with separate funds, called its share. Transfers move funds between shares. The package is pure.
//
// A transfer with key k from region eu to region us takes three steps:
//
//  1. Region eu runs DEFUND with the key "transfer:eu>us:k", and stores a [Pending] row.
//  2. Region us receives the transfer and runs FUND with the same key.
//  3. Region eu receives the confirmation and deletes the row.
//
// The funds are in transit between steps 1 and 2. Region eu resends the transfer until it is confirmed.
//
// # Design decisions
//
//   - A region spends only its own share, without coordination. A budget is therefore never oversold during a
//     partition or outage, and orders are as fast as in a single region.
//   - A transfer is an ordinary DEFUND and FUND with one key that names both regions. The pending row is written in
//     the DEFUND's transaction, and the FUND's receipt prevents double delivery.
//   - Regions cannot be read atomically. Each reports its cumulative totals sent to and received from every other
//     region. [Add] uses these totals to reconcile snapshots from different times, so that the shares and the funds
//     in transit always add up to the funded total.
//   - A budget's state and the changes to its [Terms] and limits are last-writer-wins registers ([Settings]). Each region fetches
//     them from its peers when it fetches their shares. It therefore accepts settings only from the addresses that are
//     configured for those peers.
//   - Only a change makes a term a setting. Terms that differ without one, as after an upgrade, open a case: no region's
//     are more right than another's.
//   - A code or limit for all regions travels the same way ([Definitions]). Only the region where it was created offers
//     it, so a region that has missed a revocation cannot spread the code. A copy starts with no part of the maximum.
//   - A refused order writes one row and reads nothing ([Refusal]). Every region plans from the same reports of them, and
//     sends only its own surplus.
//   - Each order names its home region, where the customer's limits are counted. The caller chooses the home region,
//     because the caller routes the requests. If the regions had to infer it, two of them could disagree.
package region
