// Package region defines budgets that are shared by several regions. Each region has its own cluster and a budget of
// the same name with separate funds, called its share. Transfers move funds between shares. The package is pure.
//
//	region eu                                                   region us
//	share 700 ── DEFUND transfer:eu>us:k, and a row ──▶ FUND transfer:eu>us:k ──▶ share 300
//	                                       │                     │
//	                        in transit: the row is resent        │
//	                        until it is confirmed  ◀─────────────┘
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
//   - A budget's state and the changes to its limits are last-writer-wins registers ([Settings]). Each region pulls
//     them along with the other shares, so it trusts only configured addresses.
//   - Each order names its home region, where the customer's limits are counted. The caller chooses it because the
//     caller routes the requests, whereas two regions could guess differently.
package region
