// Package bench benchmarks Coffer against baselines, with workloads, an open-loop load generator, targets, checks and
// reports. The caller supplies storage engines and nodes through
// [Deps].
//
//   - Load is open loop. Arrival times do not depend on responses, and latency counts from the intended start, so a
//     stall affects every request that was due during it. This avoids what Gil Tene calls "coordinated omission". The
//     exception is the rate "max", a closed loop that finds the capacity.
//   - A workload is a pure function of seed and index, so all targets get the same orders, however many callers run.
//   - Every run ends with an audit of its data. If the audit or a check fails, [Run] returns a *[VoidError] and no
//     [Result].
//   - Machines differ and are noisy, so only ratios within one run are meaningful. [Compare] alternates its sides (A
//     B A B …) and reports each ratio with its spread.
package bench
