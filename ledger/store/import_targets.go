package store

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// cardsPerTarget bounds the codes that are read for a wallet. It has more than one only after replacements.
	cardsPerTarget = 8
	// spreadsheetDigits is the precision of a number in a spreadsheet.
	spreadsheetDigits = 15
)

// ImportTargetQuery selects a tenant's wallets, or else its coupon codes or imported usage.
type ImportTargetQuery struct {
	Tenant       string
	Codes, Usage bool
	// Budget, unless it is zero, restricts the codes.
	Budget ledger.BudgetID
}

// ImportTarget is a wallet, code or imported use with which the records of an export are compared.
type ImportTarget struct {
	ID, Label string
	// Records has the Imported.RecordID of each record that still has an effect on it.
	Records  []string
	Balance  int64
	Currency string
	GiftCard bool
	// Lookalikes has the Imported.Likeness of its IDs, and Rounded that of what a spreadsheet makes of long numbers.
	Lookalikes, Rounded []string
}

// ImportTargets returns a page of targets, and the token of the next.
func (s *Store) ImportTargets(ctx context.Context, q ImportTargetQuery, p db.Page) ([]ImportTarget, string, error) {
	var secret *coupon.Secret
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		secret, err = s.Coupons.SecretIn(r)
		return err
	})
	if err != nil {
		return nil, "", db.Rejection(err)
	}

	// A store without a secret has no codes to hide.
	t := targetReader{s, q.Tenant, cmp.Or(secret, &coupon.Secret{})}
	list := db.List[ImportTarget]{Name: "import targets/" + q.Tenant}
	switch {
	case q.Usage:
		list.Range, list.Read = s.keys.Table(schema.TablePastUse).Str(q.Tenant).All(), t.use
	case !q.Codes:
		list.Range, list.Read = s.keys.Table(schema.TableBudget).Str(q.Tenant).All(), t.wallet
	case q.Budget.IsZero():
		list.Range, list.Read = schema.CodesByBudget.Prefix(s.keys, q.Tenant).All(), t.code
	default:
		list.Range, list.Read = schema.CodesByBudget.Prefix(s.keys, q.Tenant, q.Budget.Funder, q.Budget.Key).All(), t.code
	}
	return list.Page(ctx, s.db, p)
}

// targetReader reads the target of a row, or returns false if it has none.
type targetReader struct {
	s      *Store
	tenant string
	secret *coupon.Secret
}

func (t targetReader) wallet(r kv.Reader, row kv.KeyValue) (target ImportTarget, _ bool, _ error) {
	keys := t.s.keys
	key := keys.Read(row.Key, schema.TableBudget)
	id := key.Budget()
	wallet, err := schema.DecodeBudget(id, row.Value)
	if err != nil || wallet.Kind != ledger.KindWallet {
		return target, false, schema.CorruptIf("budget "+id.String(), err)
	}

	cardsRead := r.Range(keys.CodesOf(id, coupon.GiftCard).All(), kv.RangeOptions{Limit: cardsPerTarget})
	view, err := t.s.View(wallet, r.Range(keys.BucketsOf(id), kv.RangeOptions{}))
	if err != nil {
		return target, false, err
	}
	entries, _, err := cardsRead.Wait()
	if err != nil {
		return target, false, err
	}
	cards, err := schema.Codes.ResolveAll(keys, r, entries)
	if err != nil {
		return target, false, err
	}

	bucket, now := &view.Buckets[0], t.s.db.Now()
	target = ImportTarget{
		ID: id.String(), Label: "wallet " + id.String(), Records: openingRecords(bucket, now),
		Balance: max(0, bucket.Available+bucket.Reserved-bucket.ExpiredCredits(now)), Currency: wallet.Currency,
		GiftCard: len(cards) > 0,
	}
	t.addLookalikes(&target, id.String())
	for i := range cards {
		target.Label = "card " + cards[i].Masked() + " in wallet " + id.String()
		t.addLookalikes(&target, canonicalText(cards[i].Text))
	}
	return target, true, nil
}

// openingRecords returns the IDs of the records from which a wallet has unspent or future credits.
func openingRecords(b *ledger.Bucket, now time.Time) (records []string) {
	add := func(key string) {
		if ledger.IsOpeningKey(key) {
			records = append(records, strings.TrimRight(key, "0123456789")) // without the version
		}
	}

	for _, g := range b.Grants {
		if g.Amount > 0 && !g.Expired(now) {
			add(g.Key)
		}
	}
	for _, p := range b.Plans() {
		add(p.Name)
	}
	return records
}

func (t targetReader) code(r kv.Reader, row kv.KeyValue) (target ImportTarget, _ bool, _ error) {
	c, err := schema.Codes.Resolve(t.s.keys, r, row)
	if err != nil || c.Kind == coupon.GiftCard {
		return target, false, err
	}

	target = ImportTarget{ID: c.ID, Label: "code " + c.Masked() + " (" + c.ID + ")"}
	t.addLookalikes(&target, canonicalText(c.Text))

	isImported := c.Origin.Digest != 0 || c.Line != 0
	if isImported && c.StateAt(t.s.db.Now()).Live() {
		target.Records = []string{c.ID}
	}
	return target, true, nil
}

func (t targetReader) use(_ kv.Reader, row kv.KeyValue) (target ImportTarget, _ bool, _ error) {
	past, err := schema.DecodePastUse(row.Value)
	if err != nil {
		return target, false, err
	}

	key := t.s.keys.Read(row.Key, schema.TablePastUse)
	key.Str() // the tenant
	use := ledger.Use{Limit: key.Str()}
	key.Uint() // when the limit was created
	id := key.Str()

	label := fmt.Sprintf("a use of %s by %q", cmp.Or(use.CodeID(), use.Limit), past.Subject)
	record := id
	if use.CodeID() == "" {
		record += "/" + use.Limit
	}

	isTotal := id == ""
	return ImportTarget{ID: id, Label: label, Records: []string{record}}, !isTotal && past.Stated > 0, nil
}

func (t targetReader) addLookalikes(target *ImportTarget, id string) {
	target.Lookalikes = append(target.Lookalikes, likeness(t.secret, t.tenant, id))

	digits := strings.TrimLeft(id, "0")
	if len(digits) <= spreadsheetDigits || strings.Trim(digits, "0123456789") != "" {
		return
	}

	// Some spreadsheets cut the number off, and others round it.
	head, _ := strconv.ParseUint(digits[:spreadsheetDigits], 10, 64)
	zeros := strings.Repeat("0", len(digits)-spreadsheetDigits)
	for _, n := range []uint64{head, head + 1} {
		target.Rounded = append(target.Rounded, likeness(t.secret, t.tenant, strconv.FormatUint(n, 10)+zeros))
	}
}

// likeness is the same for IDs that differ only in case and leading zeros. It does not reveal them.
func likeness(secret *coupon.Secret, tenant, id string) string {
	loose := strings.TrimLeft(strings.ToUpper(id), "0")
	return strings.Split(secret.ID(tenant, "\x00"+loose), "_")[1]
}

// canonicalText returns the canonical form of a code that is known to be valid.
func canonicalText(text string) string {
	canonical, _ := coupon.Canonical("", text)
	return canonical
}
