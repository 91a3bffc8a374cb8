package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// statementRows is the number of rows on a page of a wallet's statement.
	statementRows = 15
	// maxTotalTabs is the number of attributes that get a tab. The filter offers all.
	maxTotalTabs = 5
)

// The values of the parameter "rows". Without it, each charge has one row, except on a gift card.
const (
	allEntries    = "entries"
	storedEntries = "stored" // oldest first, and without the archive
)

// walletStatement is a page of a wallet's statement.
type walletStatement struct {
	// Statement is nil if it needs the archive, and that cannot be read. Stored is then the URL of what the store has.
	Statement *cofferv1.StatementResponse
	Stored    string
	Rows      []statementRow
	// View is the value of the parameter "rows", and Views are its tabs.
	View  string
	Views []link
	// TotalBy is the attribute by which the statement is totalled, if any.
	TotalBy string
	// Attributes names those that the wallet's latest charges have.
	Attributes []string
	// TotalsHaveRows is set if the list of orders can show the charges of a total.
	TotalsHaveRows bool
	// Where is the filter of those totals, as in member=ann, if any.
	Where string
	// HasTokens is set if any of those totals has tokens, and HasCosts if any has a provider's cost.
	HasTokens, HasCosts bool
	// Next is the URL of the next page, or empty on the last.
	Next string
}

// statementRow is a row in the words of support.
type statementRow struct {
	*cofferv1.StatementRow
	What string
}

func (v *visit) walletStatement(period *cofferv1.StatementRequest) (s walletStatement, err error) {
	req := proto.CloneOf(period)
	req.TotalBy, req.Where = v.totalsArgs()
	s.View, s.TotalBy, s.Where = v.arg("rows"), req.GetTotalBy(), v.arg("where")

	if v.Card(period.GetWallet()) != nil {
		// By charge, a purchase of 50.00 and a later refund of 30.00 would read as a purchase of 20.00.
		s.View = cmp.Or(s.View, allEntries)
	} else if err := v.addStatementTabs(&s, period.GetWallet()); err != nil {
		return s, err
	}

	req.IncludeArchive = new(s.View != storedEntries)
	if s.TotalBy == "" {
		req.PageSize, req.PageToken = statementRows, v.arg("page")
		req.ByJob, req.NewestFirst = s.View == "", s.View != storedEntries
	}

	s.Statement, err = v.credits.Statement(v.ctx, req)
	if isArchiveUnreadable(err) && s.View != storedEntries {
		s.Statement, s.Stored = nil, v.statementView(storedEntries)
		return s, nil
	}
	if err != nil {
		return s, err
	}

	for _, total := range s.Statement.GetTotals() {
		s.HasTokens = s.HasTokens || total.GetUsage() != nil
		s.HasCosts = s.HasCosts || total.GetUsage().GetCostMicros() != 0
	}
	for _, row := range s.Statement.GetRows() {
		s.addRow(row)
	}
	if next := s.Statement.GetNextPageToken(); next != "" {
		s.Next = v.WithParam("page", next) + "#statement"
	}
	return s, nil
}

// totalsArgs returns the attribute by which the request totals a statement, if any, and its filter.
func (v *visit) totalsArgs() (totalBy string, where map[string]string) {
	if v.arg("where") == "" {
		return v.arg("total_by"), nil
	}

	name, value, _ := strings.Cut(v.arg("where"), "=")
	return v.argOr("total_by", ledger.ModelAttribute), map[string]string{strings.TrimSpace(name): strings.TrimSpace(value)}
}

// addStatementTabs offers the views of a statement, with totals for the attributes of the wallet's latest charges.
func (v *visit) addStatementTabs(s *walletStatement, wallet string) error {
	s.Views = []link{
		{v.statementView(""), "charges and grants", s.View == "" && s.TotalBy == ""},
		{v.statementView(allEntries), "every entry", s.View == allEntries && s.TotalBy == ""},
	}
	if v.Restricted() {
		return nil
	}

	latest, err := v.credits.Statement(v.ctx, &cofferv1.StatementRequest{Wallet: wallet, ByJob: true, NewestFirst: true, PageSize: statementRows})
	if err != nil && !isArchiveUnreadable(err) {
		return err
	}

	names := map[string]bool{}
	for _, row := range latest.GetRows() {
		for name := range row.GetAttributes() {
			names[name] = true
		}
		if row.GetUsage().GetModel() != "" {
			names[ledger.ModelAttribute] = true
		}
	}

	s.Attributes = slices.Sorted(maps.Keys(names))
	for _, name := range s.Attributes[:min(len(s.Attributes), maxTotalTabs)] {
		s.Views = append(s.Views, link{v.statementURL("total_by", name), "by " + name, s.TotalBy == name})
	}

	// A model comes from a settlement's usage, by which no list finds a charge.
	s.TotalsHaveRows = s.TotalBy != ledger.ModelAttribute && v.CanSee("orders")
	return nil
}

// statementView returns the URL of the first page of another view of the same period.
func (v *visit) statementView(view string) string { return v.statementURL("rows", view) }

func (v *visit) statementURL(parameter, view string) string {
	q := url.Values{}
	for _, name := range []string{"id", "from", "to"} {
		if value := v.r.URL.Query().Get(name); value != "" {
			q.Set(name, value)
		}
	}
	if view != "" {
		q.Set(parameter, view)
	}
	return v.pageURL(v.Path(), q) + "#statement"
}

// addRow appends a row. A grant that repays a debt has two entries, as has a void of spent credits, and the default view
// joins them.
func (s *walletStatement) addRow(row *cofferv1.StatementRow) {
	if last := len(s.Rows) - 1; s.View == "" && last >= 0 && isSameChange(s.Rows[last].StatementRow, row) {
		s.Rows[last].AmountMinor += row.GetAmountMinor()
		return
	}
	s.Rows = append(s.Rows, statementRow{row, rowLabel(row)})
}

func isSameChange(a, b *cofferv1.StatementRow) bool {
	sameCommand := a.GetJobId() == "" && b.GetJobId() == "" && a.GetCause() == b.GetCause() && proto.Equal(a.GetTime(), b.GetTime())
	return sameCommand && rowLabel(a) == rowLabel(b) && a.GetOtherWallet() == b.GetOtherWallet()
}

var rowLabels = map[cofferv1.StatementRowKind]string{
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_GRANT:       "grant",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_RESTORED:    "restored",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_TRANSFER:    "transfer",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_MERGE:       "merge",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID:        "grant voided",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID_UNDONE: "void undone",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_IMPORT:      "imported",
	cofferv1.StatementRowKind_STATEMENT_ROW_KIND_OVERAGE:     "overage billed",
}

// rowLabel names a row by its kind, or by its type where that is more exact.
func rowLabel(row *cofferv1.StatementRow) string {
	label := cmp.Or(rowLabels[row.GetKind()], enumLabel(row.GetType()))
	switch {
	case row.GetOtherWallet() == "":
		return label
	case row.GetAmountMinor() > 0:
		return label + " from"
	default:
		return label + " to"
	}
}
