package importer

import (
	"strings"
	"testing"
)

func TestUnreadColumnsAreJudgedByTheirCells(t *testing.T) {
	codes, wallets, usage := Options{Kind: Codes}, Options{Kind: Wallets}, Options{Kind: Usage}
	claimable := Options{Kind: Codes, Claimable: true}

	for _, c := range []struct {
		opt  Options
		file string
		want weight
	}{
		{wallets, "code,balance,Prazo¶A,1,03/04/2093", decisive},
		{wallets, "code,balance,Vencimento¶A,1,31/12/2020", decisive},
		{wallets, "code,balance,Tag¶A,1,31/12/2020", suspicious},
		{wallets, "code,balance,Criado em¶A,1,31/12/2020", harmless},
		{wallets, "code,balance,delivery¶A,1,2093-01-01", harmless},
		{wallets, "code,balance,ref¶A,1,20930101", harmless},
		{wallets, "code,balance,Lage¶A,1,aktiv¶B,1,gesperrt", decisive},
		{wallets, "code,balance,Lage¶A,1,aktiv¶B,0,gesperrt", harmless},
		{codes, "code,Situação¶A,ativo¶B,extraviado", decisive},
		{codes, "code,flag¶A,¶B,stolen", decisive},
		{codes, "code,Estado¶A,SP¶B,RJ", harmless},
		{wallets, "code,balance,note¶A,1,cancelled", suspicious},
		{wallets, "code,balance,Gesperrt¶A,1,nein¶B,1,ja", decisive},
		{wallets, "code,balance,Gesperrt¶A,1,nein", harmless},
		{wallets, "code,balance,Next reminder¶A,1,2093-01-01", harmless},
		{wallets, "code,balance,Sicherheitsnummer¶A,1,4711", decisive},
		{wallets, "code,balance,PIN¶A,1,4711", decisive},
		{wallets, "code,balance,Moeda¶A,1,BRL", decisive},
		{wallets, "code,balance,Moeda¶A,1,EUR", harmless},
		{wallets, "code,balance,email¶A,1,a@example.com", harmless},
		{claimable, "code,email¶A,a@example.com", decisive},
		{codes, "code,status,email¶A,in_stock,a@example.com", decisive},
		{codes, "code,created by¶A,a@example.com", harmless},
		{codes, "code,email¶A,a@example.com", suspicious},
		{codes, "code,discount_pct¶A,15", decisive},
		{codes, "code,discount_rate¶A,10.0", decisive},
		{codes, "code;discount_rate¶A;12,5", decisive},
		{codes, "code,discount_rate¶A,10.0000", decisive},
		{codes, "code,discount_rate¶A,.125", decisive},
		{codes, "code,discount_rate¶A,1.0E+01", decisive},
		{codes, "code,discount_rate¶A,0.0", harmless},
		{codes, "code,Usos¶A,0.0¶B,2.0", decisive},
		{codes, "code,Usos¶A,0.0¶B,0.0", harmless},
		{wallets, "code,balance,Gesperrt¶A,1,0.0¶B,1,1.0", decisive},
		{codes, "code,Nachlass¶A,15 %¶B,€5", decisive},
		{codes, "code,Usos¶A,0¶B,1", decisive},
		{codes, "code,nr,city¶A,1,Oslo¶B,2,Rome", harmless},
		{usage, "code,customer,Situação¶A,a,pago¶A,b,estornado", decisive},
		{usage, "code,customer,Situação¶A,a,pago", harmless},
	} {
		out := outcome(t, c.opt, c.file)
		got := weigh(strings.Contains(out, "problem: "), strings.Contains(out, "warning: "))
		if got != c.want {
			t.Errorf("%s has weight %d, want %d: %s", c.file, got, c.want, out)
		}
	}
}

func TestUnreadPriceNamesItsFlag(t *testing.T) {
	for _, file := range []string{
		"wallet,balance,price¶w,5.00,4.00",
		"wallet,balance,Purchase Price¶w,5.00,4",
		"wallet,balance,price¶w,5.00,1¶v,5.00,0",
		"wallet,balance,Kaufpreis¶w,5.00,4.5",
		"wallet,balance,paid¶w,5.00,€4",
		"wallet,balance,currency,price,price_currency¶w,5.00,EUR,4.00,USD",
	} {
		got := outcome(t, Options{Kind: Wallets}, file)
		checkOutcome(t, file, got, "warning: & --column price= & !--column balance= & !--column currency=")
	}
}

func TestDebitsAndRestrictionsStopTheImport(t *testing.T) {
	wallets, codes := Options{Kind: Wallets}, translating("USD")
	codes.Translate = false

	for _, c := range []struct {
		opt        Options
		file, want string
	}{
		{wallets, "customer,amount,type¶c1,5.00,credit¶c2,5.00,debit", `problem: column "type" & debits`},
		{wallets, "customer,amount,type¶c1,5.00,bonus¶c2,5.00,Withdrawal", "problem: & debits"},
		{wallets, "customer,amount,S/H¶c2,5.00,S", "problem: & debits"},
		{wallets, "customer,amount,sign¶c1,5.00,+¶c2,5.00,-", "problem: & debits"},
		{wallets, "customer,amount,type,size,memo¶c1,5.00,credit,S,-¶c2,5.00,credit,M,-", "wallet:c2"},

		{codes, "code,Min spend,Products¶A,50,socks", `problem: column "Min spend" & column "Products"`},
		{codes, "code,Category¶A,Shoes", "problem: & restrictions"},
		{codes, "code,Customer group¶A,VIP", "problem: & restrictions"},
		{codes, "code,Country¶A,¶B,DE", "problem: & restrictions"},
		{codes, "code,Shipping country¶A,DE", "problem: & restrictions"},
		{codes, "code,Product code¶A,SOCKS", `problem: column "Product code"`},
		{codes, "code,First order only¶A,yes", "problem: & restrictions"},
		{codes, "code,Min spend,Products,Country¶A,0.00,All products,ALL", "code:A"},
		{codes, "code,Currency¶A,USD¶B,eur", "problem: & other currencies"},
		{codes, "code,Currency¶A,USD", "code:A"},
	} {
		checkOutcome(t, c.file, outcome(t, c.opt, c.file), c.want)
	}
}
