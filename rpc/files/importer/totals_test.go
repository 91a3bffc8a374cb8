package importer

import "testing"

// refusedAlways is the outcome of a total that --keep-ids does not accept.
const refusedAlways = "problem: & looks like a total & a file of its own"

func TestTotalsAreKnownByArithmeticAndShape(t *testing.T) {
	const (
		cards   = "code,balance¶GC-1,10¶GC-2,5¶"
		dated   = "code,balance,ends¶GC-1,10,2093-01-01¶GC-2,5,2093-01-01¶"
		skipped = "!balanceMinor:1500 & it is left out"
		refused = "problem: & looks like a total & --keep-ids"
	)

	for file, want := range map[string]string{
		cards + "Total outstanding,15":                               skipped,
		cards + "TOTAL OWED 2026,15":                                 skipped,
		dated + "Noch offen,15,":                                     skipped,
		"code,balance¶Total owed,15¶GC-1,10¶GC-2,5":                  skipped,
		"customer,balance¶ann,10¶bob,5¶Total owed,15":                skipped,
		"code,balance,currency¶A1,10,EUR¶A2,5,USD¶Both of them,15,":  skipped,
		cards + "Sum north,15¶GC-3,1¶GC-4,2¶Sum south,3¶Sum all,18":  skipped + " & !Sum north, & !code:Sum",
		"code,balance,ends¶North,15,¶A1,10,0¶A2,5,0¶South,3,¶A3,3,0": skipped + " & !code:South",

		cards + "Noch offen,15":                          refused,
		cards + "OFFEN,15":                               refused,
		cards + "Total outstanding,12":                   refusedAlways,
		cards + "Total owed,15¶Mittelwert,7.5":           refused,
		"code,balance¶Noch offen,15¶GC-1,10¶GC-2,5":      refused,
		"code,balance¶GC-0001,10¶GC-0002,5¶2,15":         refused,
		"code,balance,ends¶A1,10,0¶A2,5,0¶Noch da,12,":   refused,
		"customer,balance¶1001,10¶1002,5¶Alle Kunden,15": refused,

		cards + "Total,15":                     "warning: line 4 & equals the sum & it is left out",
		cards + "Total,99":                     "!9900 & warning: line 4 & is not the sum",
		cards + "Total,15¶Number of cards,2":   refused,
		cards + "Total,15¶GC-3,4¶GC-4,2¶Sum,6": "code:GC-4 & !problem & !is not the sum",

		cards + "GC-3,15":                                     refused,
		cards + "GC-3,15¶GC-4,1":                              "balanceMinor:1500 & !warning",
		cards + "TOTAL-10,15":                                 refused,
		"wallet,balance¶17,5¶Bob,5":                           refused,
		cards + "BIRTHDAY,7":                                  "balanceMinor:700 & !warning",
		dated + "GC-3,15,":                                    refused,
		"code,balance¶GC-1,10¶GC-2,10":                        "GC-2 & !warning",
		"code,balance¶K7QW2MXP,10¶9HTR4BZC,5¶WXKPQRTM,15":     refused,
		"customer,balance¶Ann Lee,10¶Bo Chen,5¶Cy Young,15":   refused,
		"customer,balance¶Acme Ltd,10¶Bo Inc,5¶Total Wine,20": "balanceMinor:2000",
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: Wallets}, file), want)
	}

	for _, c := range []struct {
		opt        Options
		file, want string
	}{
		{Options{Kind: Wallets, KeepIDs: true}, cards + "OFFEN,15", "balanceMinor:1500 & it is imported"},
		{Options{Kind: Wallets, KeepIDs: true}, cards + "Total outstanding,15", skipped},
		{Options{Kind: Codes}, "code,used¶A1,1¶A2,1¶Total uses,2", "!code:Total & it is left out"},
		{Options{Kind: Codes}, "code¶A1¶A2¶Total codes: 2", refused},
		{Options{Kind: Codes}, "code¶A1¶A2¶Spring sale", "code:Springsale & !warning"},
	} {
		checkOutcome(t, c.file, outcome(t, c.opt, c.file), c.want)
	}
}

func TestTotalsOfSomeRows(t *testing.T) {
	const (
		cards   = "code,balance¶GC-1,10¶GC-2,5¶"
		states  = "code,balance,status¶GC-1,10,active¶GC-2,5,active¶GC-3,70,cancelled¶GC-4,1,inactive¶"
		ends    = "code,balance,ends¶GC-1,10,2093-01-01¶GC-2,5,¶GC-3,70,2020-01-01¶"
		shops   = "code,balance,shop¶GC-1,10,N¶GC-2,5,S¶GC-3,3,N¶GC-4,4,S¶"
		long    = "code,balance¶CARD-4H7N-2W9R-01,10¶CARD-4H7N-2W9R-02,5¶"
		teams   = "wallet,balance,note¶team-1,10,a¶team-2,5,b¶"
		refused = "problem: & looks like a total & --keep-ids"
	)

	for _, c := range []struct{ file, want string }{
		{states + "Noch offen,15,", refused},
		{states + "Noch offen,16,", refused},
		{ends + "Still valid,15,", refused},
		{shops + "North,13,¶South,9,", refused},
		{cards + "Anzahl Karten,2", refused},
		{cards + "Anzahl Karten,2¶Total,15", refused},
		{cards + "Mittelwert,7.5¶Noch offen,15", refused},
		{"code,balance¶Noch offen,15¶Mittelwert,7.5¶GC-1,10¶GC-2,5", refused},
		{cards + "31.12.2026,15", refused},
		{cards + "Q4 2026,15", refused},
		{cards + "2026_TOTAL,15", refused},
		{teams + "Marketing,15,", refused},

		{long + "Store-01,15¶CARD-4H7N-2W9R-03,3¶CARD-4H7N-2W9R-04,4¶Store-02,7", refused + " & !balanceMinor:1500 & !balanceMinor:700"},
		{long + "OLD-01,15¶CARD-4H7N-2W9R-03,3¶CARD-4H7N-2W9R-04,4¶OLD-02,7¶OLD-03,1", refused + " & !balanceMinor:1500 & !balanceMinor:700"},
		{cards + "Noch offen,12", refused},
		{cards + "Razem,12", refusedAlways},
		{"code,balance¶GC-1,10¶Noch offen,10", refused},
		{"code,balance¶GC-1,10¶Filiale Nord,10¶GC-2,5¶GC-3,1¶Filiale West,6", refused},
		{"code,balance¶Noch offen,12¶GC-1,10¶GC-2,5", refused},
		{cards + "SUM2026,7", "balanceMinor:700 & !warning"},
		{shops + "Happy Birthday,13,N¶GC-5,1,S", refused},
		{teams + "Marketing,100,", refused},
	} {
		checkOutcome(t, c.file, outcome(t, Options{Kind: Wallets}, c.file), c.want)
	}
}

func TestHolderIsNotLeftOutAsATotal(t *testing.T) {
	for _, file := range []string{
		"customer,balance¶1001,10¶1002,5¶Suma Rao,15",
		"customer,balance¶1001,10¶1002,5¶SUMA RAO,15",
		"customer,balance,note¶Ann Lee,10,a¶Bo Chen,5,b¶Suma Rao,15,",
		"wallet,balance¶acme,10¶initech,5¶Total Wine,15",
		"code,balance¶GC-1,10¶GC-2,5¶Suma Rao,15",
		"code,balance,note¶GC-1,10,a¶GC-2,5,b¶Ann Lee,15,",
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: Wallets}, file), "problem: & looks like a total & --keep-ids")
		checkOutcome(t, file, outcome(t, Options{Kind: Wallets, KeepIDs: true}, file), "balanceMinor:1500 & it is imported")
	}

	const givenName = "customer,balance¶1001,10¶1002,5¶Suma,15"
	checkOutcome(t, givenName, outcome(t, Options{Kind: Wallets, KeepIDs: true}, givenName), "wallet:Suma")
}

func TestRowThatHoldsAsMuchAsTheRestStopsTheImport(t *testing.T) {
	const (
		cards     = "code,balance¶GC-1,10¶GC-2,5¶GC-3,25¶"
		letters   = "code,balance¶KQWM-XPHT,10¶RBZC-WXKP,5¶QRTM-BNVD,25¶"
		names     = "customer,balance,currency¶Ann Lee,10,EUR¶Bo Chen,5,EUR¶Cy Young,25,EUR¶"
		handles   = "wallet,balance¶ann,10¶bob,5¶cy,25¶"
		addresses = "customer,balance¶a@example.com,10¶b@example.com,5¶c@example.com,25¶"
		refused   = "problem: & looks like a total & !balanceMinor:4000 & !balanceMinor:3800"
	)

	for _, c := range []struct {
		keepIDs    bool
		file, want string
	}{
		{false, names + "All customers,40,EUR", refused},
		{false, names + "Alle Kunden,40,EUR", refused},
		{false, names + "Total outstanding,38,EUR", refused},
		{false, names + "Alle Kunden,38,", refused},
		{false, names + "Alle Kunden,40,EUR¶Di,2,USD¶Ed,50,USD", refused},
		{false, handles + "everyone,40", refused},
		{false, handles + "total_open,38", refused},
		{false, letters + "ALL,40", refused},
		{false, cards + "Offen,38", refused},
		{false, cards + "OFFEN,38", refused},
		{false, cards + "Dec-26,40", refused},
		{false, "wallet,balance¶dec-26,40¶w-1,10¶w-2,5¶w-3,25", refused},
		{false, "note,customer,balance¶a,1001,10¶b,1002,5¶c,1003,25¶Total,3006,40", refused},
		{false, "code,balance¶GC-1,10¶Noch offen,40¶GC-2,5¶GC-3,25", refused},

		// The flag that accepts these addresses does not accept their total.
		{true, addresses + "Total,38", refused},
		{true, addresses + "Total outstanding,38", refused},
		{true, addresses + "Alle Kunden,40", refused},

		{true, cards + "GC-4,40", "balanceMinor:4000 & it is imported"},
		{true, cards + "BIRTHDAY,38", "balanceMinor:3800 & it is imported"},
		{true, handles + "total,3", "wallet:total"},
		{false, "code,balance¶GC-1,10¶GC-4,40¶GC-2,5¶GC-3,25", "balanceMinor:4000 & !warning"},
		{false, cards + "GC-4,38", "balanceMinor:3800 & !warning"},
		{false, cards + "BIRTHDAY,500", "balanceMinor:50000"},
		{false, names + "Di Park,38,EUR", "balanceMinor:3800 & !warning"},
		{false, "code,balance¶GC-1,50¶GC-2,0¶GC-3,50¶GC-4,0", refused + " & --keep-ids"},
		{false, "code,balance¶GC-1,10¶GC-2,20¶GC-3,30", refused + " & --keep-ids"},
	} {
		checkOutcome(t, c.file, outcome(t, Options{Kind: Wallets, KeepIDs: c.keepIDs}, c.file), c.want)
	}
}

func TestRowThatMayBeATotalStopsTheImport(t *testing.T) {
	const cards = "code,balance¶GC-1,10¶GC-2,5¶"

	for _, c := range []struct{ file, record string }{
		{"code,balance¶Happy Birthday,10¶GC-1,10¶GC-2,5", "code:HappyBirthday"},
		{"code,balance¶Happy Birthday,500¶GC-1,10¶GC-2,5", "balanceMinor:50000"},
		{cards + "Happy Birthday,500", "balanceMinor:50000"},
		{cards + "GC-3,10¶GC-4,10¶Happy Birthday,11", "balanceMinor:1100"},
		{cards + "Happy Birthday,7", "balanceMinor:700"},
		{cards + "GC-3,15", "balanceMinor:1500"},
		{"code,balance¶GC-1,25¶Happy Birthday,25¶GC-2,40", "code:HappyBirthday"},
		{"customer,balance¶c-17,5¶Corner Cafe,5¶c-18,40¶c-19,10", "wallet:Corner"},
		{"customer,balance¶Corner Cafe,5¶c-17,5¶Bo Chen,7¶c-18,40", "wallet:Corner"},
		{"customer,balance¶c-18,40¶c-19,10¶Corner Cafe,5¶c-17,5", "wallet:Corner"},
		{"customer,balance¶c-18,40¶Bo Chen,7¶c-17,5¶Corner Cafe,5", "wallet:Corner"},
	} {
		checkOutcome(t, c.file, outcome(t, Options{Kind: Wallets}, c.file), "problem: & looks like a total & remove the row & --keep-ids & !"+c.record)
		checkOutcome(t, c.file, outcome(t, Options{Kind: Wallets, KeepIDs: true}, c.file), c.record+" & it is imported")
	}

	// A file may need --keep-ids for its other rows.
	for _, file := range []string{
		"code,balance¶GC-1,25.00¶GC-2,50.00¶GC-3,200.00¶GC-4,40.00¶Liability,140.00",
		"customer,balance¶a@example.com,10¶b@example.com,500¶c@example.com,5¶Outstanding,140",
	} {
		for _, keepIDs := range []bool{false, true} {
			got := outcome(t, Options{Kind: Wallets, KeepIDs: keepIDs}, file)
			checkOutcome(t, file, got, "problem: & looks like a total & remove the row & a file of its own & !14000")
		}
	}
}

func TestListStopsAtATotal(t *testing.T) {
	for file, kind := range map[string]Kind{
		"code¶A1¶A2¶A3¶Liability":                        Codes,
		"code,used¶A1,1¶A2,1¶A3,0¶Count,1":               Codes,
		"customer¶1001¶1002¶1003¶Average":                Customers,
		"customer¶a@example.com¶b@example.com¶Total Due": Customers,
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: kind}, file), "problem: & looks like a total & remove the row")
	}

	for _, file := range []string{"code¶A1¶A2¶SUMMER", "code¶A1¶A2¶BALANCE", "code¶A1¶A2¶TOTAL-10"} {
		checkOutcome(t, file, outcome(t, Options{Kind: Codes}, file), "!warning")
	}
}
