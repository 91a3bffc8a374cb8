// Package relay delivers the ledger's events to sinks, at least once and in order per key.
//
//	sink changes ──▶ Run ──┬── sends heartbeats; acquires and releases partition leases
//	                       └── runs one pump per leased partition and running sink
//
//	watch or poll ─▶ pump: read a page into the window ─▶ send ready events ─▶ advance the cursor
//
// # Keys
//
// A key identifies the events of one reservation or charge. A pump has at most one event per key in flight and sends
// different keys concurrently, so a failing event blocks only its own key:
//
//	FLOWING ─▶ HELD      a delivery fails
//	HELD    ─▶ FLOWING   the whole sink is failing; the key is retried after the sink's backoff
//	HELD    ─▶ PARKED    the sink accepts other events, or stays healthy for a second
//	PARKED  ─▶ FLOWING   all parked events are delivered or skipped
//
// HELD exists only in memory. PARKED is stored: the transaction that advances the cursor past a key's events sets them
// aside, and later events of the key queue behind them. Parked events are retried separately, with a backoff of up to
// an hour. An event that stalls while many others succeed is parked with its request still in flight. After
// Config.Tries rejections, or Config.FailingTries other failures while other keys succeed, an operator must retry or
// skip the event. See keyState for the full state machine.
//
// # Sinks
//
// A sink backs off when several keys in a row have failed and nothing has succeeded for a second. The backoff grows
// from 100 ms to Config.MaxBackoff, or longer if the receiver asks for it. Each partition then probes the sink with one
// event (see health). A probe uses a key that has not failed, if the window (the events in memory) holds one. If that
// probe succeeds, the sink works, and the earlier failures were specific to their keys. No key is parked during a
// backoff. A sink with Config.MaxParked parked events in a partition gets no more events from that partition until an
// operator retries or skips some. The sink's status reports that it is blocked, and no event is lost.
//
// A driver that has only failed for five seconds is replaced by a new one before its next call (see reopeningDriver).
//
// A relay gives up all of its partitions while its node cannot reach the store, or any one receiver, as its peers do. A lease
// covers all sinks. Package node/internal/health makes that comparison.
//
// # Guarantees
//
// Every cursor update checks the lease in the same transaction. A relay that was suspended and lost its partition can
// repeat a delivery, with the same event id, but cannot move the cursor. Leases hold no timestamps: the holder
// increments a heartbeat counter, and another relay takes over after seeing it unchanged for Config.Lease on its own
// clock. The new holder redelivers all unconfirmed events.
//
// # Cost
//
// Without a running sink, the relay watches and polls one key, and holds no lease. Otherwise its [Signals] also watch the
// signal of events, and read the heads of all its partitions in one transaction, regardless of the number of sinks. On a quiet
// store, each commit wakes its pumps at once. On a busy one, they wake at ticks of 400 ms, and share their transactions
// (outbox.WithSharing). A cursor is saved after Config.Batch deliveries or a second. A signal for each changed partition
// would cost a cluster half of its transactions. The one signal only shortens a wait.
//
// After a crash, all events beyond the stored cursor are delivered again: those delivered since it was saved, and those
// delivered while an earlier event was still in flight. The sink's limits bound the events in flight; maxWindow and
// maxEvents bound the events in memory. A slow sink does not delay other sinks.
//
// # Retention
//
// Outbox pointers are trimmed once every sink, the order index and the reconciler have passed them,
// and their blocks are older than Config.Retention. A
// subscriber may therefore lag by up to Config.Retention. A paused sink prevents trimming indefinitely: it loses
// nothing, and the outbox grows by about 60 bytes per block until the sink is resumed or deleted. Without any sink,
// only archiving (node/scan) trims the outbox. Ledger blocks stay until they are archived.
package relay
