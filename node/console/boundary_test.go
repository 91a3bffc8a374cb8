package console_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	ofSessions = "sessions and logins"
	ofInput    = "checks typed input with the server's own function, because only commands on what exists have a preview"
)

// pastTheAPI lists all that the console uses of the server and the store without a call, with the reason. None of it may
// tell the state of anything: add a field to a call instead, so that every client gets it.
var pastTheAPI = map[string]string{
	"server.Server":    "the console is mounted on it",
	"server.InProcess": "the transport of the calls",
	"server.Now":       "the ledger's clock, for ages, forecasts and the dates in forms",

	"server.Person":          ofSessions,
	"server.Login":           ofSessions,
	"server.LoginByProvider": ofSessions,
	"server.Logout":          ofSessions,
	"server.Provider":        ofSessions,
	"server.AsksForTokens":   ofSessions,
	"server.IsLoopback":      ofSessions,
	"server.ForeignHeader":   ofSessions,
	"auth.HolderIn":          ofSessions,
	"auth.Person":            ofSessions,

	"server.Record":     "logs a download or a denied page, which are no calls",
	"server.CodeMasker": "keeps a typed code out of URLs; as a call, it would tell guessers which codes exist",
	"server.KeepReason": "a typed reason may be personal data, and must stay out of the command that it explains",
	"server.HasReason":  "tells a form that is sent again from one that is stale",
	"schema.Reason":     "the argument of KeepReason",

	"server.PredatesAssignedWallets": "chooses the default of the goodwill form",
	"privacy.NamesSame":              "compares two typed names as an erasure does, and reads nothing",

	"convert.GrantOf":        ofInput,
	"convert.LimitOf":        ofInput,
	"convert.ExceptionsOf":   ofInput,
	"convert.WireError":      "gives the errors of those checks the form of a call's",
	"convert.CodeOfApproval": "reads a field of a response",
}

// serverPackages lists the folders whose packages no client has.
var serverPackages = []string{"rpc/server", "ledger/store", "ledger/kv", "ledger/approval", "ledger/casefile", "ledger/order", "shard", "node"}

func TestConsoleUsesOnlyTheAPI(t *testing.T) {
	t.Parallel()
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	used := map[string]bool{}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}

		for _, use := range usesOfServer(file) {
			used[use] = true
			if pastTheAPI[use] == "" {
				t.Errorf("%s uses %s, which no client of the API has", name, use)
			}
		}
	}

	for use := range pastTheAPI {
		if !used[use] {
			t.Errorf("the console no longer uses %s; remove it from the list", use)
		}
	}
}

// usesOfServer returns the names that a file takes from serverPackages, and the methods that it calls on the server.
func usesOfServer(file *ast.File) (uses []string) {
	owners := []string{"server"} // also the name of the console's field
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		isIn := func(folder string) bool { return strings.Contains(imported+"/", "coffer-ledger/coffer/"+folder+"/") }

		switch {
		case !slices.ContainsFunc(serverPackages, isIn):
		case spec.Name != nil:
			owners = append(owners, spec.Name.Name)
		default:
			owners = append(owners, path.Base(imported))
		}
	}

	for node := range ast.Preorder(file) {
		selector, isSelector := node.(*ast.SelectorExpr)
		if !isSelector {
			continue
		}

		owner, _ := selector.X.(*ast.Ident)
		if field, isField := selector.X.(*ast.SelectorExpr); isField {
			owner = field.Sel
		}
		if owner != nil && slices.Contains(owners, owner.Name) {
			uses = append(uses, owner.Name+"."+selector.Sel.Name)
		}
	}
	return uses
}
