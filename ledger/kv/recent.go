package kv

import "context"

// offer is a recent read version that [Transact] passes to Store.Begin. It is carried in the context so that it passes
// through any wrapper of a Store.
type offer struct {
	version  Version
	accepted bool
	upgraded bool // the engine reads at the latest version instead
}

type offerKey struct{}

// AcceptReadVersion returns the recent read version offered in ctx, if any. An engine that needs a round trip to obtain
// a read version calls it in Store.Begin. If ok is true, the transaction must read at v, and its commit must check for
// conflicts since v. If the engine cannot serve v, reads and the commit fail with CodeTooOld or CodeFutureVersion.
//
// Other engines never call it, and their transactions are never stale. See Options.Recent.
func AcceptReadVersion(ctx context.Context) (v Version, ok bool) {
	o, ok := ctx.Value(offerKey{}).(*offer)
	if !ok || o.accepted {
		return 0, false
	}
	o.accepted = true
	return o.version, true
}

// UpgradeReadVersion is the alternative to [AcceptReadVersion] for a remote engine that obtains the latest version in the
// same round trip as its first reads. The attempt counts as stale, so that its caller prefetches, but it needs no
// validation.
func UpgradeReadVersion(ctx context.Context) {
	if o, ok := ctx.Value(offerKey{}).(*offer); ok && !o.accepted {
		o.accepted, o.upgraded = true, true
	}
}

// begin starts a transaction. If the version recent is not 0, begin offers it to the engine as the read version. The
// result answer holds what the engine did with the offer.
func begin(ctx context.Context, s Store, recent Version) (tx Tx, answer offer, err error) {
	if recent == 0 {
		tx, err = s.Begin(ctx)
		return tx, answer, err
	}
	o := &offer{version: recent}
	tx, err = s.Begin(context.WithValue(ctx, offerKey{}, o))
	return tx, *o, err
}

// validationKey is never read or stored. Adding a write conflict on it forces the engine to check a read-only
// transaction for conflicts.
var validationKey = []byte("\xfe\xffvalidation")

// validatedTx is a transaction with a stale read version. All its reads add read conflicts, and its commit always
// checks them. A successful commit therefore proves that the data it read was still current.
type validatedTx struct{ Tx }

func (t validatedTx) Snapshot() Reader { return t.Tx }

func (t validatedTx) Commit(ctx context.Context) (Stamp, error) {
	t.AddWriteConflict(KeyRange(validationKey))
	return t.Tx.Commit(ctx)
}

// ReadAt is like [Read], but its first attempt may read at the given version, if that is not 0. Such reads are not
// validated, so they may miss later commits. The result stale reports whether the data was read at that version.
func ReadAt(ctx context.Context, s Store, opt Options, version Version, fn func(Reader) error) (stale bool, err error) {
	opt.Recent, opt.Unvalidated = version, true
	_, err = Transact(ctx, s, opt, func(tx Tx, a Attempt) error {
		stale = a.Stale
		return fn(tx.Snapshot())
	})
	return stale, err
}
