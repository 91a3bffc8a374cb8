package schema

import "github.com/coffer-ledger/coffer/ledger"

// redeemedGrant appends the grant that a redemption has paid for. Only a first attempt can have one.
func (e *enc) redeemedGrant(r *ledger.Reservation) {
	a := r.Attempt(1)
	e.tagged(reservationGrant, a != nil && a.Grant != nil, func() {
		e.str(a.Grant.Wallet.Funder)
		e.str(a.Grant.Wallet.Key)
		e.str(a.Grant.Key)
		e.flag(a.Grant.Abandoned)
		e.str(a.Grant.Return)
	})
}

func (d *dec) redeemedGrant(r *ledger.Reservation) {
	d.tagged(reservationGrant, func() {
		a := r.Attempt(1)
		if a == nil {
			d.fail(ErrValue)
			return
		}

		wallet := ledger.BudgetID{Tenant: r.Key.Tenant, Funder: d.str(), Key: d.str()}
		a.Grant = &ledger.RedeemedGrant{Wallet: wallet, Key: d.str(), Abandoned: d.flag(), Return: d.str()}
	})
}

func (e *enc) grantRefunds(r *ledger.GrantRefunds) {
	e.tagged(receiptRefunds, *r != ledger.GrantRefunds{}, func() {
		e.svarint(r.Refunded)
		e.svarint(r.Taken)
	})
}

func (d *dec) grantRefunds(r *ledger.GrantRefunds) {
	d.tagged(receiptRefunds, func() { r.Refunded, r.Taken = d.svarint(), d.svarint() })
}
