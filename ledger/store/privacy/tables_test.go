package privacy

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// classified says for each table which stage erases its personal data, or after a dash why it needs none. A star marks
// the tables with encrypted rows.
const classified = `
A  - amounts of lines
B  - budgets and wallets, whose names are IDs
C  cases
D  - IDs of tasks
E  - the leader
F  facts
G  orders
H  - nodes
I  - receipts of budget commands, under keys that are also in the ledger
J  calls
K  - balances
L  - the hash chain, which has only IDs
M* - metadata
N  - IDs of facts
O  events
P  - cursors of sinks
Q* tasks
R  orders
S  - signals
T  - relays
U  - positions of blocks
V  - checkpoints
W  - IDs of due work
X  - IDs of holds
Y* sinks
Z  parked events
a  - IDs of cases
b  - names of budgets and limits
c  counters
d  - amounts of orders, and names of staff
e* shared limits
f  archive
g* sagas
h  - IDs and amounts of revisions, payments and refunds
i  past usage
j  - terms of imported balances and of payments for credits, under keys that are also in the ledger
k* codes
l  limits
m* payments
n  - IDs of orders and refunds
o  carts
p  - sessions of staff
q  batches
r  - IDs and amounts of orders
s  - shares of global limits
t  - names of staff
u  guesses
w  - lots and debts, under keys that are also in the ledger
v* approvals
x  activity
y  - API keys, as hashes
z* reasons
`

func TestEveryTableIsClassified(t *testing.T) {
	known := map[string]bool{}
	var secret []string
	for line := range strings.SplitSeq(strings.TrimSpace(classified), "\n") {
		table, name := line[:1], line[3:]
		known[table] = true
		if line[1] == '*' {
			secret = append(secret, table)
		}
		if name[0] != '-' && !slices.ContainsFunc(erasureStages, func(s stage) bool { return s.name == name }) {
			t.Errorf("table %s names the stage %q, which does not exist", table, name)
		}
	}
	if !slices.Equal(secret, schema.SecretTables) {
		t.Errorf("the tables %q are encrypted, want %q", schema.SecretTables, secret)
	}
	paths, _ := filepath.Glob("../schema/*.go")
	declaration, tables := regexp.MustCompile(`\b([tT]able[A-Z]\w*)\s+= "(.+?)"`), 0
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range declaration.FindAllStringSubmatch(string(source), -1) {
			if tables++; !known[m[2]] {
				t.Errorf("decide whether %s (%s) holds personal data or secrets", m[1], m[2])
			}
		}
	}
	if tables < 45 {
		t.Errorf("found only %d tables", tables)
	}
}

func TestReplaceValue(t *testing.T) {
	for _, c := range [][3]string{
		{"42", "limit once for customer 42 has 0 of 42 left", "limit once for customer erased has 0 of 42 left"},
		{"42", `{"customer_id": 42,"customerId":"42","amount":42}`, `{"customer_id": erased,"customerId":"erased","amount":42}`},
		{"42", "customer 420, customer 42-1, customer 42.5", ""},
		{"ana@x.com", "to ana@x.com. Or <ana@x.com>", "to erased. Or <erased>"},
		{"ana@x.com", "diana@x.com, j.ana@x.com, ana@x.com.br", ""},
		{"ana@x.com", "É ANA@X.com", "É erased"},
		{"cus_aBcDeF", "cus_abcdef", ""},
		{"erased", "customer erased", ""},
	} {
		got, want := replaceValue(c[1], ledger.Attribute{Name: "customer", Value: c[0]}), cmp.Or(c[2], c[1])
		if got != want {
			t.Errorf("without %s: %s, want %s", c[0], got, want)
		}
	}
}
