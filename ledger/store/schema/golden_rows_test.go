package schema

import (
	"cmp"
	"reflect"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// rowType is one type of stored value, with its Go type erased.
type rowType struct {
	// generate encodes an arbitrary value. The bytes may be invalid.
	generate func(filler) []byte
	decode   func([]byte) (any, error)
	encode   func(any) []byte
}

// row builds a rowType from an encoder and decoder. adjust fixes fields that random values would rarely make valid.
func row[T any](encode func(T) []byte, decode func([]byte) (T, error), adjust ...func(T, filler)) rowType {
	return rowType{
		generate: func(f filler) []byte {
			var v T
			f.fill(reflect.ValueOf(&v).Elem(), "")
			for _, a := range adjust {
				a(v, f)
			}
			return encode(v)
		},
		decode: func(b []byte) (any, error) { return decode(b) },
		encode: func(v any) []byte { return encode(v.(T)) },
	}
}

func ref[T any](v T, err error) (*T, error) { return &v, err }

// Fixed key fields passed to the decoders.
var (
	goldenKeys   = &Keys{}
	goldenBudget = ledger.BudgetID{Tenant: "t", Key: "b"}
	goldenBucket = ledger.BucketID{Budget: goldenBudget}
	goldenOrder  = ledger.OrderKey{Tenant: "t", Order: "o", Benefit: "c"}
	goldenCase   = &casefile.Case{Tenant: "t", Kind: casefile.HeldTwice, Subject: "s", Opened: time.UnixMilli(1)}
	goldenLines  = &ledger.Allocation{Quote: ledger.Quote{Funders: make([]ledger.Funder, 1)}, Lines: make([]ledger.LineAllocation, 9)}
)

func at(k Key, v []byte) kv.KeyValue { return kv.KeyValue{Key: k, Value: v} }

// rowTypes lists every type of stored value, by encoder name.
var rowTypes = map[string]rowType{
	"EncodeAPIKey":         row(EncodeAPIKey, func(v []byte) (*APIKey, error) { return decodeAPIKey(APIKey{}, v) }),
	"EncodeActivity":       row(EncodeActivity, func(v []byte) (*report.Activity, error) { return DecodeActivity(report.Activity{}, v) }),
	"EncodeAllocation":     row(EncodeAllocation, DecodeAllocation, withEarlierRefunds),
	"EncodeApproval":       row(EncodeApproval, func(v []byte) (*approval.Request, error) { return DecodeApproval("t", "a", v) }, withRequestKind),
	"EncodeApprovalPolicy": row(EncodeApprovalPolicy, func(v []byte) (*approval.Policy, error) { return DecodeApprovalPolicy("t", v) }),
	"EncodeArchiveFile":    row(EncodeArchiveFile, func(v []byte) (*ArchiveFile, error) { return DecodeArchiveFile(1, v) }),
	"EncodeOrderRow":       row(EncodeOrderRow, func(v []byte) (*order.Row, error) { return DecodeOrderRow("t", "o", v) }, withCart),
	"EncodeArchived":       row(EncodeArchived, archiveOf),
	"EncodeOrderLog":       row(EncodeOrderLog, func(v []byte) (*order.LogEntry, error) { return decodeOrderLog(order.LogEntry{}, v) }),
	"EncodeCodeLog":        row(EncodeCodeLog, func(v []byte) (*coupon.Act, error) { return decodeCodeLog(coupon.Act{}, v) }),
	"EncodeSale":           row(EncodeSale, func(v []byte) (*order.Sale, error) { return SaleInStub(append(EncodeArchived(1), v...)) }),
	"EncodeOrderStays": row(
		func(stays bool) []byte { return append(EncodeArchived(1), EncodeOrderStays(stays)...) },
		func(v []byte) (bool, error) {
			r, err := DecodeReservation(goldenOrder, v)
			return r.OrderStays, err
		}),
	"EncodeBacklog": row(EncodeBacklog, func(v []byte) (*payment.Backlog, error) {
		return ref(goldenKeys.DecodeBacklogRow(at(goldenKeys.PaymentBacklog("t", "p"), v)))
	}),
	"EncodeBundle":        bundleRow(),
	"EncodeBegin":         row(EncodeBegin, func(v []byte) (*Begin, error) { return ref(DecodeBegin(v)) }),
	"EncodeBindings":      row(EncodeBindings, func(v []byte) (*revision.Bindings, error) { return ref(DecodeBindings(v)) }),
	"EncodeRevision":      row(EncodeRevision, func(v []byte) (*revision.Revision, error) { return ref(DecodeRevision(1, v)) }),
	"EncodeBucket":        row(EncodeBucket, func(v []byte) (*ledger.Bucket, error) { return ref(DecodeBucket(goldenBucket, v)) }),
	"EncodeLot":           row(EncodeLot, DecodeLot),
	"EncodeLotLink":       row(EncodeLotLink, DecodeLotLink),
	"EncodeDebtPage":      row(EncodeDebtPage, DecodeDebtPage),
	"EncodeBudget":        row(EncodeBudget, func(v []byte) (*ledger.Budget, error) { return DecodeBudget(goldenBudget, v) }, withBuckets),
	"EncodeBudgetReceipt": row(EncodeBudgetReceipt, func(v []byte) (*ledger.BudgetReceipt, error) { return DecodeBudgetReceipt("t", v) }),
	"EncodeCallRing":      row(EncodeCallRing, DecodeCallRing),
	"EncodeCalls":         row(EncodeCalls, func(v []byte) (*Calls, error) { return ref(DecodeCalls(CallKey{}, v)) }),
	"EncodeCart":          row(EncodeCart, DecodeCart),
	"EncodeCaseFile": row(EncodeCaseFile,
		func(v []byte) (*casefile.Case, error) {
			return ref(goldenKeys.DecodeCaseFile(at(goldenKeys.CaseFile(goldenCase), v)))
		},
		func(c *casefile.Case, _ filler) { c.Kind, c.Subject = goldenCase.Kind, goldenCase.Subject }),
	"EncodeChannel":    row(EncodeChannel, func(v []byte) (*payment.Channel, error) { return ref(DecodeChannel("t", "c", v)) }),
	"EncodeCode":       row(EncodeCode, func(v []byte) (*coupon.Code, error) { return DecodeCode("t", "c", v) }),
	"EncodeCodeBatch":  row(EncodeCodeBatch, func(v []byte) (*coupon.Batch, error) { return DecodeCodeBatch("t", "b", v) }),
	"EncodeCursor":     row(EncodeCursor, func(v []byte) (*Cursor, error) { return ref(DecodeCursor(0, v)) }),
	"EncodeExpiry":     row(EncodeExpiry, DecodeExpiry),
	"EncodeEncryption": row(EncodeEncryption, func(v []byte) (Encryption, error) { return AwaitEncryption(present(v)) }),
	"EncodeErasure":    row(EncodeErasure, func(v []byte) (*Erasure, error) { return decodeErasure("t", "e", v) }),
	"EncodeReason":     row(EncodeReason, func(v []byte) (*Reason, error) { return decodeReason("t", "r", v) }),
	"EncodeGuesses":    row(EncodeGuesses, DecodeGuesses),
	"EncodeFact":       row(EncodeFact, func(v []byte) (*fact.Row, error) { return ref(DecodeFact("o", fact.ID{Tenant: "t"}, v)) }),
	"EncodeFormat": row(func(m *meta) []byte { return EncodeFormat(m.Format) }, func(v []byte) (*meta, error) {
		format, err := DecodeFormat(v)
		return &meta{Format: format}, err
	}, withFormat),
	"EncodeIncarnation": row(func(m *meta) []byte { return EncodeIncarnation(m.Incarnation, m.Format) }, func(v []byte) (*meta, error) {
		incarnation, format, err := DecodeIncarnation(v)
		return &meta{incarnation, format}, err
	}, withFormat),
	"EncodeInbox":            row(EncodeInbox, DecodeInbox),
	"EncodeTask":             row(EncodeTask, func(v []byte) (*queue.Task, error) { return ref(DecodeTask(queue.Key{}, v)) }),
	"EncodeLeader":           row(EncodeLeader, DecodeLeader),
	"EncodeLimit":            row(EncodeLimit, func(v []byte) (*ledger.Limit, error) { return DecodeLimit("t", "l", v) }),
	"EncodeException":        row(EncodeException, DecodeException),
	"EncodeLimitMoved":       row(EncodeLimitMoved, func(v []byte) (*LimitMoved, error) { return ref(decodeLimitMoved(v)) }),
	"EncodeMember":           row(EncodeMember, func(v []byte) (*Member, error) { return ref(DecodeMember("n", v)) }),
	"EncodeNodeFormat":       row(EncodeNodeFormat, func(v []byte) (NodeFormat, error) { return DecodeNodeFormat("n", v) }),
	"EncodeOpened":           row(EncodeOpened, DecodeOpened),
	"EncodeOrderFile":        row(EncodeOrderFile, DecodeOrderFile),
	"EncodeParkedEvent":      pointerRow(EncodeParkedEvent),
	"EncodeParkedKey":        row(EncodeParkedKey, func(v []byte) (*ParkedKey, error) { return ref(DecodeParkedKey(0, "k", v)) }),
	"EncodeMilestones":       milestonesRow(),
	"EncodeOrderRefund":      row(EncodeOrderRefund, func(v []byte) (*revision.Refund, error) { return ref(DecodeOrderRefund("t", v)) }),
	"EncodePast":             row(EncodePast, DecodePast),
	"EncodePurchase":         row(EncodePurchase, func(v []byte) (*purchase.Purchase, error) { return DecodePurchase("t", "payment/p", v) }),
	"EncodeOpening":          row(EncodeOpening, DecodeOpening),
	"EncodePastUse":          row(EncodePastUse, DecodePastUse),
	"EncodePause":            row(EncodePause, DecodePause),
	"EncodePayment":          row(EncodePayment, func(v []byte) (*payment.Payment, error) { return ref(DecodePayment("t", "o", "p", v)) }),
	"EncodeAttributePointer": attributePointerRow(),
	"EncodePlainPointer":     pointerRow(EncodePlainPointer),
	"EncodePointer":          pointerRow(EncodePointer),
	"EncodePosition":         row(EncodePosition, func(v []byte) (event.Position, error) { return goldenKeys.AwaitPosition(present(v), 0) }),
	"EncodeRecent":           row(EncodeRecent, DecodeRecent),
	"EncodeRefusedAmount":    row(EncodeRefusedAmount, func(v []byte) (*region.Refusal, error) { return ref(decodeRefusedAmount(v)) }),
	"EncodeFunding": row(EncodeFunding, func(v []byte) (*region.Funding, error) {
		return ref(goldenKeys.DecodeFunding(at(goldenKeys.UnconfirmedFunding(goldenBudget, "k"), v)))
	}),
	"EncodeRegion": row(EncodeRegion, func(v []byte) (*region.Region, error) {
		return ref(goldenKeys.DecodeRegion(at(goldenKeys.Region("r"), v)))
	}),
	"EncodeRegionShare": row(EncodeRegionShare, func(v []byte) (*region.Share, error) {
		return ref(goldenKeys.DecodeRegionShare(at(goldenKeys.SharesOf(goldenBudget).Str("r"), v)))
	}),
	"EncodeRelayLease":  row(EncodeRelayLease, func(v []byte) (*RelayLease, error) { return ref(DecodeRelayLease(0, v)) }),
	"EncodeRelayMember": row(EncodeRelayMember, func(v []byte) (*RelayMember, error) { return ref(DecodeRelayMember("r", v)) }),
	"EncodeSaga":        row(EncodeSaga, func(v []byte) (*saga.Saga, error) { return DecodeSaga(saga.Key{}, v) }, withDefinition),
	"EncodeSeen":        row(EncodeSeen, DecodeSeen),
	"EncodeAliases":     row(EncodeAliases, DecodeAliases),
	"EncodeSession":     row(EncodeSession, func(v []byte) (*Session, error) { return ref(DecodeSession(v)) }),
	"EncodeSettings":    row(EncodeSettings, func(v []byte) (region.Settings, error) { return AwaitSettings(present(v), "l") }, withEndingException),
	"EncodeShare":       row(EncodeShare, func(v []byte) (*Share, error) { return ref(DecodeShare(v)) }),
	"EncodeSink":        row(EncodeSink, func(v []byte) (*Sink, error) { return DecodeSink(SinkID{Tenant: "t"}, v) }),
	"EncodeSkip":        row(EncodeSkip, func(v []byte) (*SkippedEvent, error) { return ref(DecodeSkip(event.Position{}, v)) }),
	"EncodeSplit":       row(EncodeSplit, func(v []byte) (*ledger.Split, error) { return DecodeSplit(v, goldenLines) }),
	"EncodeStatement": row(EncodeStatement, func(v []byte) (*payment.Statement, error) {
		return ref(goldenKeys.DecodeStatement(at(goldenKeys.Statement(&payment.Statement{Tenant: "t", From: time.UnixMilli(1)}), v)))
	}),
	"EncodeSteady": row(EncodeSteady, func(v []byte) (*Steady, error) { return ref(DecodeSteady(v)) }),
	"EncodeTransfer": row(EncodeTransfer, func(v []byte) (*region.Pending, error) {
		k := goldenKeys.Transfers("t").Uint(1).Str("transfer:eu>us:1")
		return ref(goldenKeys.DecodeTransfer(at(k, v)))
	}),
	"EncodeTrimmedBlock": row(EncodeTrimmedBlock, DecodeTrimmedBlock),
	"EncodeVerdict":      row(EncodeVerdict, func(v []byte) (*payment.Report, error) { return ref(DecodeVerdict(v)) }),
	"EncodeVerified":     row(EncodeVerified, func(v []byte) (*Verified, error) { return ref(DecodeVerified(v)) }),
	"AppendReservation": row(
		func(r *ledger.Reservation) []byte { return AppendReservation(nil, r) },
		func(v []byte) (*ledger.Reservation, error) { return DecodeReservation(goldenOrder, v) }, withUsualReceipts),
	"Plus": row(Plus, func(v []byte) (int64, error) { return DecodeCount(v), nil }),
	"Seal": row(sealed, func(v []byte) (*ledger.Block, error) {
		return goldenKeys.DecodeBlock(goldenKeys.Block(goldenBucket, 1), v)
	}, withEntries),
}

// meta holds the values of the metadata rows.
type meta struct{ Incarnation, Format uint64 }

// withFormat alternates between format 2 and the current one, which are stored differently.
func withFormat(m *meta, f filler) { m.Format = []uint64{MaxFormat, 2}[f.seed%2] }

// present is a kv.Value that has already been read.
type present []byte

func (v present) Wait() ([]byte, bool, error) { return v, true, nil }

func pointerRow(encode func(ledger.BucketID, uint64) []byte) rowType {
	type pointer struct {
		Bucket ledger.BucketID
		First  uint64
	}
	return row(func(p pointer) []byte { return encode(p.Bucket, p.First) }, func(v []byte) (p pointer, err error) {
		p.Bucket, p.First, err = DecodePointer(v)
		return p, err
	})
}

func attributePointerRow() rowType {
	type pointer struct {
		Bucket  ledger.BucketID
		First   uint64
		Entries []EntryAttributes
	}
	return row(func(p *pointer) []byte { return EncodeAttributePointer(p.Bucket, p.First, p.Entries) }, func(v []byte) (p *pointer, err error) {
		p = &pointer{}
		if p.Bucket, p.First, err = DecodePointer(v); err == nil {
			p.Entries, err = DecodePointerAttributes(v)
		}
		return p, err
	}, func(p *pointer, _ filler) {
		for i := range p.Entries {
			p.Entries[i].Seq = p.First + 2*uint64(i)
		}
	})
}

func bundleRow() rowType {
	const partition = 5
	return row(EncodeBundle, func(v []byte) (*Bundle, error) { return ref(DecodeBundle(partition, v)) }, func(b *Bundle, _ filler) {
		for i := range b.Pointers {
			b.Pointers[i].Partition = partition
		}
	})
}

func archiveOf(v []byte) (uint64, error) {
	r, err := DecodeReservation(goldenOrder, v)
	return r.Archive, err
}

func sealed(b *ledger.Block) []byte {
	var w BlockWriter
	for i := range b.Entries {
		w.Add(&b.Entries[i])
	}
	w.AddWalletTotals(b.Wallet)
	return w.Seal(b.Prev, b.Time, b.Writer)
}

// withEntries numbers the entries from 1. In every other block they share a benefit and have consistent balances,
// which triggers the compact encoding.
func withEntries(b *ledger.Block, f filler) {
	if !b.Wallet.Known {
		b.Wallet = ledger.WalletTotals{}
	}
	var after ledger.Balances
	for i := range b.Entries {
		e := &b.Entries[i]
		if e.Seq = uint64(i + 1); f.seed%2 == 1 {
			after, _ = after.Add(e.Delta)
			e.After, e.Benefit = after, b.Entries[0].Benefit
		}
	}
}

func withBuckets(b *ledger.Budget, _ filler) { b.Epoch.Buckets = max(1, b.Epoch.Buckets) }

// withRequestKind splits requests evenly among policy changes, commands and other changes.
func withRequestKind(r *approval.Request, f filler) {
	if f.seed%3 != 0 {
		r.Policy = nil
	}
	for op := ledger.Op(255); f.seed%3 == 2 && op > 0; op-- {
		if op.Administrative() {
			r.Command.Op = op
		}
	}
}

// withUsualReceipts gives some receipts their attempt's request and bucket, and others a limit rejection. Each has a
// special encoding.
func withUsualReceipts(r *ledger.Reservation, f filler) {
	for i := range r.Attempts {
		a := &r.Attempts[i]
		for j := range a.Receipts {
			switch rc := &a.Receipts[j]; f.seed % 3 {
			case 1:
				rc.Outcome.Bucket = a.Leg.Bucket
				rc.Request = rc.ImpliedRequest(a)
			case 2:
				rc.Rejection = ledger.LimitReachedCode
				if f.seed%2 == 1 {
					rc.Rejection = ledger.CodeRefused
				}
			}
		}
	}
}

func withEndingException(settings region.Settings, f filler) {
	if len(settings) > 0 && f.seed%3 == 1 {
		settings[0].Name = region.SettingEndingException
	}
}

func withDefinition(s *saga.Saga, _ filler) {
	s.Definition, _ = saga.Stored(`{"name":"checkout","timeout":"1h","steps":[{"name":"ship","queue":"shipments","confirm":true,"with":{"order":"${id}"}}]}`)
	for i := range s.Story {
		s.Story[i].Step = "ship"
	}
}

// withEarlierRefunds gives the earlier refunds of an allocation the shape of its lines.
func withEarlierRefunds(a *ledger.Allocation, _ filler) {
	a.Earlier = a.Earlier[:min(len(a.Earlier), len(a.Lines))]
	for i := range a.Earlier {
		a.Earlier[i].Cells = a.Lines[len(a.Lines)-1-i].Cells
	}
}

// withCart gives a pending change the cart that every stored one has.
func withCart(o *order.Row, _ filler) {
	for i := range o.Refusals {
		o.Refusals[i].Rejection = cmp.Or(o.Refusals[i].Rejection, &ledger.Rejection{})
	}
	if p := o.Pending; p != nil {
		p.Refusals, p.Command.Order = o.Refusals, cmp.Or(p.Command.Order, &ledger.OrderCommand{})
		p.Before = p.Before[:min(len(p.Before), len(p.Command.Order.Benefits))]
	}
}

func milestonesRow() rowType {
	type milestones struct {
		At            time.Time
		First, Second event.Milestone
	}
	return row(func(m *milestones) []byte {
		v, _ := EncodeMilestones("t", m.At, []event.Milestone{m.First, m.Second})
		return v
	}, func(v []byte) (*milestones, error) {
		all, at, err := DecodeMilestones(v)
		if err != nil {
			return nil, err
		}
		return &milestones{at, all[0], all[len(all)-1]}, nil
	}, func(m *milestones, f filler) {
		if f.seed%3 == 1 {
			m.Second.Kind = event.LimitThresholdReached
		}
	})
}
