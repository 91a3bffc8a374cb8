package store

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/vault"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Options configures a Store.
type Options struct {
	// Prefix is prepended to every key. The default is "coffer".
	Prefix []byte
	// Writer is the node ID recorded in every block that this Store writes.
	Writer string
	// Now returns the current time. The default uses a new db.Clock.
	Now func() time.Time
	// Tx sets the limits of each transaction.
	Tx kv.Options
	// ReadOnly opens an existing store without writing to it.
	ReadOnly bool
	// EventSource is the Source of returned events. The default is event.DefaultSource.
	EventSource string
	// Work limits each tenant's queues. Zero fields take their defaults.
	Work queues.Limits
	// Guesses limits the guessing of coupon codes. The default is coupon.DefaultGuessPolicy.
	Guesses coupon.GuessPolicy
	// Archive provides the archive files. If nil, archived data cannot be read.
	Archive archive.Files
	// MaxFormat is the format of a new store and the highest format that this process allows an existing store to be
	// raised to. The default is schema.MaxFormat. Open never raises a store above schema.OldestFormat.
	MaxFormat uint64
	// Migration says how Open migrates the rows of older releases.
	Migration migrate.Options
	// KeyFile, if set, is the path of the file with the keys that encrypt codes and secrets; see [Store.ProposeKey].
	KeyFile string
	// RequireKeys makes Open fail, before it migrates anything, if KeyFile lacks a key that the store needs.
	RequireKeys bool
	// KeepAttributes names the attributes that are not personal data.
	KeepAttributes []string
}

// Store runs commands on a kv.Store and reads the results. It is safe for concurrent use. Stores in other processes
// may share the same data, because correctness relies only on transactions.
type Store struct {
	// Views provides the read methods.
	*views.Views
	// The following components each manage their own tables.
	Cluster   *cluster.Cluster
	Cases     *cases.Cases
	Due       *due.Store
	Outbox    *outbox.Outbox
	Calls     *calls.Calls
	Lists     *lists.Lists
	Limits    *limits.Limits
	Approvals *approvals.Approvals
	Regions   *regions.Regions
	Coupons   *coupons.Store
	// Reconciler compares orders with external records.
	Reconciler *reconciler.Reconciler
	// Privacy exports and erases personal data.
	Privacy *privacy.Store
	// Migration has the steps that run while nodes serve. Open has taken the others.
	Migration *migrate.Migration

	vault *vault.Vault
	keep  []string // see Options.KeepAttributes

	db            *db.DB
	keys          *schema.Keys
	writer        string
	retries       atomic.Uint64
	hints         hints
	guesses       coupon.GuessPolicy
	sharedCodes   redeem.SharedCodes
	codeResults   codeResults
	codeLookups   atomic.Uint64
	checks        checkQueues
	tenantChanges tenantChanges
	// liveIncarnation is the last incarnation that a batch has found to be live.
	liveIncarnation atomic.Uint64
	// backup caches the result of batch.backupEnd.
	backup atomic.Pointer[restoredBackup]

	testHooks //nolint:unused // hooks.Of reaches it
}

// testHooks is an alias so that the embedded field has an unexported name.
type testHooks = hooks.Holder //nolint:unused // Store embeds it

// Retries returns the number of command transaction retries, caused by conflicts or other retryable engine errors.
func (s *Store) Retries() uint64 { return s.retries.Load() }

// Open opens the ledger under opt.Prefix, creating an empty one if necessary. It returns
// [schema.ErrUnmigrated] if the store needs a migration that the options do not allow. The caller remains responsible
// for closing engine.
func Open(ctx context.Context, engine kv.Store, opt Options) (*Store, error) {
	if opt.Prefix == nil {
		opt.Prefix = []byte(schema.DefaultPrefix)
	}
	if opt.Now == nil {
		opt.Now = db.NewClock().Now
	}
	if opt.Writer == "" {
		opt.Writer = "node"
	}
	if len(opt.Writer) > ledger.MaxIDBytes || len(opt.Prefix) > 64 {
		return nil, fmt.Errorf("open ledger store: writer is %d bytes (maximum %d), prefix is %d bytes (maximum 64)",
			len(opt.Writer), ledger.MaxIDBytes, len(opt.Prefix))
	}
	def := queues.DefaultLimits()
	if opt.Work.OpenTasks <= 0 {
		opt.Work.OpenTasks = def.OpenTasks
	}
	if opt.Work.Leases <= 0 {
		opt.Work.Leases = def.Leases
	}
	database := &db.DB{KV: engine, Keys: schema.Keys{Prefix: opt.Prefix}, Tx: opt.Tx, ReadOnly: opt.ReadOnly, MaxFormat: opt.MaxFormat}
	database.Clock = func() time.Time { return opt.Now().Add(time.Duration(database.Ahead.Load())) }
	callLog, caseStore := calls.New(database), cases.New(database)
	approvalStore := approvals.New(database, caseStore)
	jobStore := due.New(database, caseStore, approvalStore, opt.Work)
	s := &Store{
		Views: views.New(database, callLog, caseStore, jobStore, opt.Archive), Calls: callLog, Cases: caseStore, Cluster: cluster.New(database), Due: jobStore,
		Outbox: outbox.New(database, caseStore, opt.EventSource),
		db:     database, keys: &database.Keys, writer: opt.Writer, guesses: cmp.Or(opt.Guesses, coupon.DefaultGuessPolicy()),
	}
	s.IsNear = s.hints.isNear
	s.checks.byTenant = map[string]*checkQueue{}
	s.Reconciler = reconciler.New(database, s.Cases, s.Outbox)
	s.Reconciler.UseArchive(s.Views)
	s.Due.UseArchive(s.Views)
	s.Lists, s.Limits, s.Approvals = lists.New(database, s.Views, s.Outbox, s.Calls), limits.New(database, approvalStore), approvalStore
	s.Approvals.OnEnd(s.returnRedemptions)
	hooks.Of(s).ReturnRedemptions = s.returnRedemptions
	s.Coupons = coupons.New(database, s.Limits, func() (bool, time.Duration) { return false, s.RoundTrip() })
	s.Coupons.UseApprovals(approvalStore)
	s.Regions = regions.New(database, caseStore, s.Views, s.Limits, s.Coupons)
	s.Privacy, s.keep = privacy.New(database, s.Views, s.Lists, opt.KeepAttributes), opt.KeepAttributes
	s.Migration = migrate.New(database, s.Views, caseStore, s.endRevokedHolds)
	var err error
	if s.vault, err = vault.Install(database, opt.KeyFile); err != nil {
		return nil, err
	}
	var in cluster.Info
	err = database.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		clock := tx.Get(s.keys.Meta(schema.MetaClock))
		if in, err = s.Cluster.Prepare(tx); err != nil {
			return err
		}
		ahead, err := awaitDuration(clock)
		s.SetClockAhead(ahead)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open ledger store: %w", err)
	}
	database.ObserveFormat(in.Format)

	if opt.RequireKeys {
		if err := s.CheckKeys(ctx); err != nil {
			return nil, fmt.Errorf("privacy.key_file is %q: %w", opt.KeyFile, err)
		}
	}
	if err := s.Migration.Prepare(ctx, opt.Migration); err != nil {
		return nil, fmt.Errorf("open ledger store: %w", err)
	}
	return s, nil
}

// Archiver returns an archiver that moves old data out of the store.
func (s *Store) Archiver() *archiver.Archiver {
	return archiver.New(s.db, s.Views, s.Due, s.Outbox, s.Lists, s.Auditor()).Keeping(s.keep)
}

// Auditor returns an auditor that verifies the stored data.
func (s *Store) Auditor() *audit.Auditor { return audit.New(s.db, s.Views, s.Cases, s.Due, s.Outbox) }

// DB returns the database, for tables that no command reads, such as the API keys.
func (s *Store) DB() *db.DB { return s.db }
