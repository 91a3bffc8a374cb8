package console

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// The importer advises flags of the command line. The form shows the settings that stand for those, and folds the others away.

const (
	replaceChoice     = "Replace them"
	claimsChoice      = "Can be claimed, because nobody has them yet"
	stopChoice        = "Stop the import"
	keepChoice        = "Keep them"
	spentChoice       = "Empty them, because they are spent"
	noCombiningChoice = "Convert them; a cart then takes only one"
	allShippingChoice = "Convert it for every country and rate"
	translateChoice   = "Convert them for carts"
	noHeaderChoice    = "Is data; the columns are named 1, 2 and so on"
	keepIDsChoice     = "Take them as they are written"
	commaChoice       = "With a decimal comma: 1.355,90"
	pointChoice       = "With a decimal point: 1,355.90"

	otherSettings = "Other settings"
)

var missingChoices = map[string]importer.Missing{keepChoice: importer.MissingIsKept, spentChoice: importer.MissingIsSpent}

// importFields returns the settings with the values of the request.
func (v *visit) importFields(codes bool) []field {
	missing := []string{stopChoice, keepChoice}
	fields := []field{
		{Name: "uses", Label: "Uses of each code", Hint: "For rows without a maximum: a number, or unlimited"},
		{Name: "translate", Label: "Discounts from Shopify or WooCommerce", Options: []string{"Keep them as text", translateChoice}},
		{Name: "combining", Label: "Converted codes that have combined", Options: []string{stopChoice, noCombiningChoice}},
		{Name: "shipping", Label: "Converted free shipping", Options: []string{stopChoice, allShippingChoice}},
		{Name: "payload", Label: "Columns for the payload", Hint: "Headings, separated by commas"},
		{Name: "claims", Label: "Unused codes without a customer", Options: []string{"Are already handed out", claimsChoice}},
	}
	if !codes {
		missing = append(missing, spentChoice)
		fields = []field{v.blankUnitField("Currency")}
	}

	fields = append(fields, []field{
		{Name: "sheet", Label: "Sheet", Hint: "If a workbook has several; choose the file again with it"},
		{Name: "encoding", Label: "Character set", Hint: "If it is not UTF-8 or UTF-16, such as windows-1252, gbk or shift_jis"},
		{Name: "header", Label: "The first row", Options: []string{"Has the headings", noHeaderChoice}},
		{Name: "columns", Label: "Columns", Hint: "For other headings, such as code=Voucher, ends=Last day"},
		{Name: "ignore", Label: "Columns to leave out", Hint: "Headings, separated by commas"},
		{Name: "dates", Label: "Order of day and month", Hint: "dmy or mdy, if the file does not show it"},
		{Name: "numbers", Label: "Amounts", Options: []string{"As the file shows", commaChoice, pointChoice}},
		{Name: "ids", Label: "IDs and codes that look like mistakes", Options: []string{stopChoice, keepIDsChoice}},
		{Name: "update", Label: "Changed rows", Options: []string{stopChoice, replaceChoice}},
		{Name: "missing", Label: "Earlier rows that an update lacks", Options: missing},
	}...)

	v.restoreValues(fields)
	for i := range fields {
		f := &fields[i]
		f.Optional = true
		if len(f.Options) > 0 && f.Value == f.Options[0] {
			f.Value = "" // the default
		}
	}
	return fields
}

// importFlags has the field of each flag, and the value that the flag stands for, if any.
var importFlags = map[string]struct{ field, value string }{
	"--all-shipping":   {"shipping", allShippingChoice},
	"--column":         {"columns", ""},
	"--currency":       {"currency", ""},
	"--date-order":     {"dates", ""},
	"--decimal-comma":  {"numbers", commaChoice},
	"--decimal-point":  {"numbers", pointChoice},
	"--encoding":       {"encoding", ""},
	"--ignore-column":  {"ignore", ""},
	"--keep-ids":       {"ids", keepIDsChoice},
	"--missing keep":   {"missing", keepChoice},
	"--missing spent":  {"missing", spentChoice},
	"--no-combining":   {"combining", noCombiningChoice},
	"--no-header":      {"header", noHeaderChoice},
	"--payload-column": {"payload", ""},
	"--sheet":          {"sheet", ""},
	"--translate":      {"translate", translateChoice},
	"--unlimited":      {"uses", "unlimited"},
	"--update":         {"update", replaceChoice},
	"--uses":           {"uses", ""},
}

// otherFlags has the words for the flags that are no setting of this form.
var otherFlags = map[string]string{"--combines": "a discount that combines", "--limit": "a limit"}

// advisedFlag matches a flag with any verb and value. It also matches a quoted cell of the file, which must stay as it is.
var advisedFlag = regexp.MustCompile(
	`"(?:[^"\\]|\\.)*"|(pass )?(--missing \w+|--[a-z][a-z-]*)(?: ((?:\w+=)?(?:"(?:[^"\\]|\\.)*"|NAME|HEADING)|dmy))?`)

// askForSettings rewords the import's advice, and puts first the fields that it names or that have a value.
func (d *importData) askForSettings() {
	for i := range d.Fields {
		if f := &d.Fields[i]; f.Value == "" && f.Kind != "checkbox" {
			f.Fold = otherSettings
		}
	}

	if d.Error != nil {
		d.Error.Text = d.reword(d.Error.Text)
	}
	if r := d.Report; r != nil {
		for i := range r.Problems {
			r.Problems[i].Reason = d.reword(r.Problems[i].Reason)
		}
		for i := range r.Warnings {
			r.Warnings[i] = d.reword(r.Warnings[i])
		}

		skipped := map[string]int{}
		for reason, rows := range r.Skipped {
			skipped[d.reword(reason)] = rows
		}
		r.Skipped = skipped
	}

	slices.SortStableFunc(d.Fields, func(a, b field) int { return strings.Compare(a.Fold, b.Fold) })
}

// reword turns "pass --update" into "use “Changed rows” set to “Replace them”", and unfolds that field.
func (d *importData) reword(advice string) string {
	return advisedFlag.ReplaceAllStringFunc(advice, func(match string) string {
		m := advisedFlag.FindStringSubmatch(match)
		verb, flag, value := strings.Replace(m[1], "pass", "use", 1), m[2], m[3]

		if words, ok := otherFlags[flag]; ok {
			return verb + words
		}
		setting, ok := importFlags[flag]
		if !ok {
			return match
		}

		i := slices.IndexFunc(d.Fields, func(f field) bool { return f.Name == setting.field })
		if i < 0 {
			return verb + "a setting that only the other kind of import has"
		}
		d.Fields[i].Fold = ""

		words := verb + "“" + d.Fields[i].Label + "”"
		if value = strings.ReplaceAll(setting.value+value, `"`, ""); value != "" {
			words += " set to “" + value + "”"
		}
		return words
	})
}

func (v *visit) importOptions(budget string) (importer.Options, error) {
	opt := importer.Options{
		Kind: importer.Wallets, Budget: budget, Zone: v.zone, Currency: v.arg("currency"), DateOrder: v.arg("dates"),
		Update: v.arg("update") == replaceChoice, Ignore: strings.Split(v.arg("ignore"), ","), Columns: map[string]string{},
		Terms: &cofferv1.CodeTerms{}, Claimable: v.arg("claims") == claimsChoice, Missing: missingChoices[v.arg("missing")],
		Encoding: v.arg("encoding"), NoHeader: v.arg("header") == noHeaderChoice, KeepIDs: v.arg("ids") == keepIDsChoice,
		Numbers: table.NewNumbers(v.arg("numbers") == commaChoice, v.arg("numbers") == pointChoice),
	}
	isComma := func(r rune) bool { return r == ',' }
	if budget != "" {
		opt.Kind, opt.Payload = importer.Codes, strings.FieldsFunc(v.arg("payload"), isComma)
		opt.Translate = v.arg("translate") == translateChoice
		opt.NoCombining, opt.AllShipping = v.arg("combining") == noCombiningChoice, v.arg("shipping") == allShippingChoice
		opt.GetBudget = func(name string) (*cofferv1.Budget, error) {
			res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: name})
			return res.GetBudget(), err
		}
	}
	for pair := range strings.FieldsFuncSeq(v.arg("columns"), isComma) {
		key, heading, ok := strings.Cut(pair, "=")
		if !ok {
			return opt, formError("Write each column as FIELD=HEADING.")
		}
		opt.Columns[strings.TrimSpace(key)] = strings.TrimSpace(heading)
	}
	if text := v.arg("uses"); text != "" {
		uses, err := strconv.ParseInt(strings.Replace(strings.ToLower(text), "unlimited", "-1", 1), 10, 64)
		if err != nil {
			return opt, formError("Enter the uses as a whole number, or as unlimited.")
		}
		opt.Terms.Uses = &uses
	}
	return opt, nil
}
