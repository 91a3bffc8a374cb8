package blackbox

import "testing"

func TestRevokeNamesTheRegions(t *testing.T) {
	t.Parallel()
	eu, us := serve(t, t.TempDir()), serve(t, t.TempDir())
	eu.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--region", "eu")
	eu.cli(t, "code", "create", "SPRING", "SAVE20")
	us.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--region", "us")
	us.cli(t, "campaign", "fund", "SPRING", "--amount", "10.00")
	us.cli(t, "code", "create", "SPRING", "SAVE20")

	eu.cli(t, "region", "add", "us", "--address", us.url) // us cannot fetch from eu yet
	contains(t, eu.cli(t, "code", "revoke", "SAVE20"), "REVOKED", "NOT confirmed by region us")
	contains(t, us.cli(t, "code", "get", "SAVE20"), "ACTIVE")

	us.cli(t, "region", "add", "eu", "--address", eu.url)
	contains(t, eu.cli(t, "code", "revoke", "SAVE20"), "\nconfirmed by region us")
	contains(t, us.cli(t, "code", "get", "SAVE20"), "REVOKED", "revoked in region eu")
}

// It runs alone, because a region has only a second to answer.
func TestLookupsOfAnotherRegionsCard(t *testing.T) {
	eu, us := serve(t, t.TempDir()), serve(t, t.TempDir())
	us.cli(t, "region", "add", "eu", "--address", eu.url)
	eu.script(t, "default", "wallet import "+workbookFile(t,
		[]any{"code", "wallet", "balance", "currency"},
		[]any{"CARD-7Q4M-2X9K", "ann", 50, "BRL"},
	))

	const named = ` => CODE_NOT_FOUND & region eu has the code & !7Q4M`
	us.script(t, "default", `card get CARD-7Q4M-2X9K`+named+`
code get CARD-7Q4M-2X9K`+named+`
code revoke CARD-7Q4M-2X9K`+named+`
code pause CARD-7Q4M-2X9K`+named+`
card get CARD-0000-0000 => no gift card has this code & !region eu
card get ann => WRONG_REGION
limit create ann --uses 1
order find ann => "kind":"limit"
order find CARD-7Q4M-2X9K`)
}
