package exports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

// walletName holds the columns that name the wallet of a row as the console does, such as "Gift card …K7PA". Customer is the
// holder of a personal gift card.
type walletName struct {
	Name     string `parquet:"name"`
	Customer string `parquet:"customer,optional"`
}

// namedRow is a pointer to a row with those columns.
type namedRow[T any] interface {
	*T
	wallet() (id string, name *walletName)
}

func (r *balanceRow) wallet() (string, *walletName)       { return r.Wallet, &r.walletName }
func (r *statementRow) wallet() (string, *walletName)     { return r.Wallet, &r.walletName }
func (r *spendingRow) wallet() (string, *walletName)      { return r.Wallet, &r.walletName }
func (r *creditSaleRow) wallet() (string, *walletName)    { return r.Wallet, &r.walletName }
func (r *walletRevenueRow) wallet() (string, *walletName) { return r.Wallet, &r.walletName }

// exportNamed is like export, and fills in each row's walletName. Rows wait, so that their wallets are read together.
func exportNamed[T any, P namedRow[T]](
	ctx context.Context, s *Exporter, f *exportFile, dataset string, forEachRow func(context.Context, reports.Query, func(*T) error) error,
) error {
	return export(ctx, f, dataset, func(ctx context.Context, q reports.Query, write func(*T) error) error {
		var waiting []T
		flush := func() error {
			defer func() { waiting = waiting[:0] }()
			return writeNamed[T, P](ctx, s, q, waiting, write)
		}

		err := forEachRow(ctx, q, func(row *T) error {
			waiting = append(waiting, *row)
			if len(waiting) < maxWaitingRows {
				return nil
			}
			return flush()
		})
		if err != nil {
			return err
		}
		return flush()
	})
}

func writeNamed[T any, P namedRow[T]](ctx context.Context, s *Exporter, q reports.Query, rows []T, write func(*T) error) error {
	var wallets []ledger.BudgetID
	positions := map[string]int{}
	for i := range rows {
		id, _ := P(&rows[i]).wallet()
		if _, known := positions[id]; !known {
			positions[id] = len(wallets)
			wallets = append(wallets, ledger.ParseBudget(q.Tenant, id))
		}
	}

	cards, err := s.reports.Cards(ctx, q, wallets)
	if err != nil {
		return err
	}

	// A restricted key sees no customers.
	showsCustomers := !s.caller.Key.Restricted()

	for i := range rows {
		id, name := P(&rows[i]).wallet()
		*name = walletName{Name: id}

		if card := cards[positions[id]]; card != nil {
			name.Name = "Gift card " + card.Masked()
			if showsCustomers {
				name.Customer = card.Holder
			}
		}

		if err := write(&rows[i]); err != nil {
			return err
		}
	}
	return nil
}
