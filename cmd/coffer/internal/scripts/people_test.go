package scripts

import (
	"errors"
	"net/http"

	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// people are those who can send a command with the word "as". Each is an operator and an approver, but for one.
var people = []string{"ana", "ben", "cy", "fay", proposer}

const proposer = "pat"

// staff is a server that requires tokens, over the same store as the anonymous one.
type staff struct {
	api *server.Server
	// tokens holds the token of each of people.
	tokens map[string]string
}

func openStaff(config server.Config, deps server.Deps) (*staff, error) {
	s, file := &staff{tokens: map[string]string{}}, "tokens:\n"
	for _, name := range people {
		token, sum, err := access.New(name)
		if err != nil {
			return nil, err
		}

		entry := access.Entry{ID: name, Person: name, Tenant: tenant, Roles: access.Operator | access.Approver, Sum: sum}
		switch name {
		case proposer:
			entry.Roles = access.Proposer
		case "fay":
			entry.Roles = access.Finance
		}

		s.tokens[name] = token
		file += entry.YAML(2)
	}

	set, err := access.Parse([]byte(file))
	if err != nil {
		return nil, err
	}

	deps.Tokens = func() *access.Set { return set }
	s.api, err = server.NewServer(config, deps)
	return s, err
}

// serve serves a request as if a person had sent it.
func (s *staff) serve(person string, w http.ResponseWriter, r *http.Request) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+s.tokens[person])
	s.api.ServeHTTP(w, r)
}

func runAs(n *node, args []string) error {
	s, err := n.staff()
	if err != nil {
		return err
	}
	if len(args) < 2 || s.tokens[args[0]] == "" {
		return errors.New("usage: as ana|ben|cy|pat|fay COMMAND")
	}

	n.person = args[0]
	defer func() { n.person = "" }()
	return n.command(args[1:])
}
