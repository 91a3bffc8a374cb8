package console_test

import (
	"bytes"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// upload submits the form at path with a file.
func (b *browser) upload(path, content string) *page {
	b.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	form.WriteField("form", b.open(path).field("form"))
	file, _ := form.CreateFormFile("file", "export.csv")
	io.WriteString(file, content)
	form.Close()
	return b.answer(b.Post(b.at+"/"+path, form.FormDataContentType(), &body))
}

func TestImport(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Auditor)
	at := serve(t, w.node(t))
	b := newBrowser(t, at)
	b.login(w.tokens["operator"], "")

	const cards = "wallet,code,balance,currency,note\nw-1,CARD-0001,25.00,BRL,x\nw-2,CARD-0002,7.40,BRL,\n"
	preview := b.upload("import", cards)
	preview.has(t, "2 new", "32.40 BRL", "Ignored columns</dt><dd>note")
	b.send("import", "content", preview.field("content"), "reason", "no token").has(t, "another session")
	b.open("wallets").has(t, "There are no wallets yet")
	b.fill(preview, "reason", "move").has(t, "The file was imported", "2 new")
	b.fill(preview, "reason", "move").has(t, "0 new, 0 updated, 2 unchanged")
	if got := w.Totals(storetest.Budget("w-1")).Available; got != 2500 {
		t.Errorf("the card has %d", got)
	}

	second := b.upload("import", "code,balance,currency\nCARD-0002,5.00,BRL\n")
	second = b.send("import", "form", second.field("form"), "content", second.field("content"), "update", "Replace them")
	b.send("import", "form", second.field("form"), "content", second.field("content"), "update", "Replace them", "reason", "cut over").
		has(t, "the file lacks card", "nothing has changed")

	second = b.send("import", "form", second.field("form"), "content", second.field("content"), "update", "Replace them", "missing", "Keep them")
	second.has(t, "1 updated", "wallet w-1 with 25.00 BRL", "30.00 BRL")
	b.fill(second, "reason", "cut over").has(t, "The file was imported", "wallet w-1 with 25.00 BRL", "30.00 BRL")

	second = b.send("import", "form", second.field("form"), "content", second.field("content"), "update", "Replace them",
		"missing", "Empty them, because they are spent")
	b.fill(second, "reason", "cut over").has(t, "The file was imported", "and emptied</dt><dd>1 wallet")
	if got := w.Totals(storetest.Budget("w-1")).Available; got != 0 {
		t.Errorf("the missing card has %d", got)
	}

	b.upload("import", strings.Repeat(cards, 30_000)).has(t, "larger than 2 MiB")

	w.Must(storetest.Create("B", 1, ledger.Policy{}))
	const path = "import?id=B"
	bad := b.upload(path, "code,used,Uses left\nOLD-0001,1,0\n")
	b.send(path, "form", bad.field("form"), "content", bad.field("content"), "reason", "move").has(t, `column "Uses left"`, "nothing has changed")
	preview = b.send(path, "form", bad.field("form"), "content", bad.field("content"), "ignore", "Uses left")
	b.fill(preview, "reason", "move").has(t, "The file was imported", "1 new")
	b.open("codes?id=B").has(t, "1 of 1")

	auditor := newBrowser(t, at)
	auditor.login(w.tokens["auditor"], "")
	if p := auditor.upload("import", cards); p.status != http.StatusForbidden {
		t.Errorf("an auditor's import has status %d", p.status)
	}
}

func TestImportTranslatesDiscounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator)
	b := newBrowser(t, serve(t, w.node(t)))
	b.login(w.tokens["operator"], "")
	w.Must(storetest.Create("B", 1, ledger.Policy{}))

	const path = "import?id=B"
	preview := b.upload(path, "post_title,discount_type,coupon_amount,product_ids\nSEVEN,fixed_cart,7,\nSOCKS,percent,50,17\n")
	preview.has(t, "use “Discounts from Shopify or WooCommerce” set to “Convert them for carts”")

	preview = b.send(path, "form", preview.field("form"), "content", preview.field("content"), "translate", "Convert them for carts")
	b.fill(preview, "reason", "move").has(t, "The file was imported", "2 new", "the codes on line 3, which cannot be translated")
}

func TestImportKeepsCodesFromClaims(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator)
	b := newBrowser(t, serve(t, w.node(t)))
	b.login(w.tokens["operator"], "")
	w.Must(storetest.Create("B", 1, ledger.Policy{}))

	const path = "import?id=B"
	b.fill(b.upload(path, "code\nMAILED-1\nMAILED-2\n"), "reason", "move").has(t, "2 new")

	preview := b.upload(path, "code\nFRESH-1\n")
	preview = b.send(path, "form", preview.field("form"), "content", preview.field("content"), "claims", "Can be claimed, because nobody has them yet")
	b.fill(preview, "reason", "move").has(t, "1 new")

	stock, err := w.Store.Coupons.Stock(t.Context(), storetest.Budget("B"))
	if err != nil {
		t.Fatal(err)
	}
	if want := (coupons.Stock{InStock: 1, Active: 2}); stock != want {
		t.Errorf("the stock is %+v, want %+v", stock, want)
	}
}

func TestImportOffersWhatItsErrorsAskFor(t *testing.T) {
	t.Parallel()
	d := newDesk(t)

	for _, c := range []struct {
		advice, file, total string
		choices             []string
	}{
		{"“Amounts” set to “With a decimal comma", "wallet,balance,currency\nw-1,1.250,BRL\n", "1,250.00 BRL", []string{"numbers", "With a decimal comma: 1.355,90"}},
		{"use “Amounts” set to “With a decimal point", "wallet,balance,currency\nw-1,\"1,250\",BRL\n", "1,250.00 BRL", []string{"numbers", "With a decimal point: 1,355.90"}},
		{"set to “Take them as they are written”", "wallet,balance,currency\n1.23457E+17,3.00,BRL\n", "3.00 BRL", []string{"ids", "Take them as they are written"}},
		{"with “Character set”", "wallet,balance,currency\nJos\xe9,4.00,BRL\n", "4.00 BRL", []string{"encoding", "windows-1252"}},
		{"use “The first row”", "w-1,5.00,BRL\nw-2,1.00,BRL\n", "6.00 BRL", []string{
			"header", "Is data; the columns are named 1, 2 and so on", "columns", "wallet=1, balance=2, currency=3",
		}},
	} {
		refused := d.b.upload("import", c.file)
		refused.has(t, c.advice)
		refused.wantStaffWords(t, "an operator")

		asked := refused.part(`name="file"`, "<summary>Other settings")
		asked.has(t, `name="`+c.choices[0]+`"`)
		asked.omits(t, `name="sheet"`, `name="dates"`)
		if isList := c.choices[0] != "encoding"; isList {
			refused.has(t, "<option>"+c.choices[1]+"<")
		}

		preview := d.b.send("import", append(c.choices, "form", refused.field("form"), "content", refused.field("content"))...)
		preview.omits(t, `role="alert"`)
		preview.has(t, "Total</dt><dd><b>"+c.total)
	}
}

func TestImportBeginsWithTheFile(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.b.open("import").unfolded().omits(t, "<select", `type="text"`)

	refused := d.b.upload("import", "wallet,balance\nw-1,5\n")
	refused.has(t, "specify it with “Columns” set to “currency=NAME”, or use “Currency”")

	again := []string{"form", refused.field("form"), "content", refused.field("content"), "currency", "EURO"}
	d.b.send("import", again...).has(t, "EURO is not a currency")
	d.b.upload("import", "wallet,balance,currency\nw-1,--update,BRL\n").has(t, `"--update"`)

	again[len(again)-1] = "CREDIT"
	d.b.fill(d.b.send("import", append(again, "new.CREDIT", "yes")...), "reason", "move").has(t, "The file was imported")
}
