package privacy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// walletNameRemains is what an erasure lists if a wallet is named after the customer. It is stored.
const walletNameRemains = "the name of a wallet, which is the customer's ID"

// AssignWallet returns the random name of a customer's first wallet, which it chooses on the first call. It does not
// create the wallet.
func (s *Store) AssignWallet(ctx context.Context, tenant, customer string) (string, error) {
	return s.assignName(ctx, customer, s.keys.GoodwillWallet(tenant, customer))
}

// AssignWalletIn is like AssignWallet for a further wallet of the customer.
func (s *Store) AssignWalletIn(ctx context.Context, tenant, customer, currency string) (string, error) {
	if r := ledger.CheckUnit("currency", currency); r != nil {
		return "", r
	}
	return s.assignName(ctx, customer, s.keys.GoodwillWalletIn(tenant, customer, currency))
}

func (s *Store) assignName(ctx context.Context, customer string, key schema.Key) (name string, err error) {
	if r := ledger.CheckID("customer", customer); r != nil {
		return "", r
	}

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		stored, exists, err := tx.Get(key).Wait()
		name = string(stored)
		if err == nil && !exists {
			name = "goodwill-" + strings.ToLower(rand.Text()[:16])
			tx.Set(key, []byte(name))
		}
		return err
	})
	return name, err
}

// AssignedWallets returns the names that AssignWallet and AssignWalletIn have chosen, in that order.
func (s *Store) AssignedWallets(ctx context.Context, tenant, customer string) (names []string, err error) {
	links, err := s.readLinks(ctx, tenant, customer)
	for _, link := range links {
		names = append(names, string(link.Value))
	}
	return names, err
}

func (s *Store) readLinks(ctx context.Context, tenant, customer string) (links []kv.KeyValue, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		rows, _, err := r.Range(s.keys.GoodwillWallets(tenant, customer), kv.RangeOptions{}).Wait()
		links = nil
		for _, row := range rows {
			links = append(links, kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)})
		}
		return err
	})
	return links, err
}

// PredatesAssignedWallets reports whether the store was raised from a format in which goodwill wallets had their
// customer's ID as their name.
func (s *Store) PredatesAssignedWallets(ctx context.Context) (raised bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		_, raised, err = r.Get(s.keys.Meta(schema.MetaRaised)).Wait()
		return err
	})
	return raised, err
}

// unassignWallets deletes what ties goodwill wallets to the subject.
func (r *run) unassignWallets(ctx context.Context) error {
	if !r.erases() {
		return nil
	}

	var keys [][]byte
	for _, id := range r.customers() {
		links, err := r.readLinks(ctx, r.task.Tenant, id)
		if err != nil {
			return err
		}
		for _, link := range links {
			keys = append(keys, link.Key)
		}
	}
	return r.apply(ctx, stage{visit: func(_ *run, row kv.KeyValue) (*change, error) {
		return &change{write: func(tx kv.Tx) { tx.Clear(row.Key) }}, nil
	}}, keys)
}

// checkWallets looks for money in the subject's wallets: the one with the customer's ID, those with random names, the gift
// cards that the customer holds, and those that paid for an order.
func (r *run) checkWallets(ctx context.Context) error {
	for _, id := range r.customers() {
		assigned, err := r.AssignedWallets(ctx, r.task.Tenant, id)
		if err != nil {
			return err
		}
		r.learnWallet(id)
		for _, name := range assigned {
			r.learnWallet(name)
		}
	}
	if err := r.eachHeldCode(ctx, func(c *coupon.Code) { r.learnWallet(c.Budget.String()) }); err != nil {
		return err
	}
	if err := r.loadWallets(ctx); err != nil {
		return err
	}

	for _, name := range r.task.Wallets {
		w := r.wallets[name]
		if w == nil {
			continue
		}

		if balance := w.Total.Available + w.Total.Reserved; balance != 0 && !r.task.IgnoreBalances {
			r.wait("wallet %s has %s", w.ID, money.Text(balance, w.Currency))
		}
		if r.erases() && r.isCustomer(name) {
			note(&r.task.Remaining, walletNameRemains)
		}
		if err := r.show(Record{Kind: KindWallet, ID: w.ID.String()}); err != nil {
			return err
		}
	}
	return nil
}

// pendingMoneyStage waits for the requests that would change one of the subject's wallets, as checkWallets does for money.
func pendingMoneyStage() stage {
	s := tableStage("requests for wallets", schema.Approvals, (*run).findPendingMoney, nil)
	s.begin = (*run).loadWallets
	return s
}

func (r *run) findPendingMoney(request *approval.Request) finding {
	isOpen := request.IsWaiting(r.db.Now())
	if !r.erases() || r.task.IgnoreBalances || !isOpen {
		return finding{}
	}

	wallet := cmp.Or(request.Command.Recipient(), request.Budget).String()
	if r.wallets[wallet] == nil {
		return finding{}
	}
	return finding{text: wallet, busy: true}
}

// loadWallets reads the wallets among the task's budgets.
func (r *run) loadWallets(ctx context.Context) error {
	wallets, err := db.ReadEach(ctx, r.db, r.task.Wallets, walletsPerTx, r.readWallet)
	if err != nil {
		return err
	}

	r.wallets = map[string]*views.Budget{}
	for i, w := range wallets {
		r.wallets[r.task.Wallets[i]] = w
	}
	return nil
}

// readWallet returns nil unless the name is a wallet's.
func (r *run) readWallet(rd kv.Reader, name string) (*views.Budget, error) {
	id := ledger.ParseBudget(r.task.Tenant, name)
	raw, ok, err := rd.Get(r.keys.Budget(id)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	b, err := schema.DecodeBudget(id, raw)
	if err != nil || b.Kind != ledger.KindWallet {
		return nil, schema.CorruptIf("budget "+name, err)
	}
	return r.views.View(b, rd.Range(r.keys.BucketsOf(id), kv.RangeOptions{}))
}
