package approvals

import (
	"context"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// AddAliases records names that the identity provider has given for a person, so that votes count them all as that
// person. Earlier names stay, up to schema.MaxAliases.
func (s *Approvals) AddAliases(ctx context.Context, person string, names []string) error {
	key := s.keys.Aliases(person)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		known, err := awaitAliases(tx.Get(key))
		if err != nil {
			return err
		}

		var all []string
		for _, name := range slices.Concat(names, known) {
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}

		if len(all) > len(known) {
			tx.Set(key, schema.EncodeAliases(all[:min(len(all), schema.MaxAliases)]))
		}
		return nil
	})
}

// aliasesOf reads the aliases of a voter and of everyone who has taken part in a request.
func (s *Approvals) aliasesOf(r kv.Reader, request *approval.Request, voter string) (approval.Aliases, error) {
	actors := slices.Concat([]string{voter}, request.Proposers, request.Approvers())
	rows := make([]kv.Value, len(actors))
	for i, actor := range actors {
		person, _, _ := strings.Cut(actor, "/") // an API key acts as PERSON/KEY
		rows[i] = r.Get(s.keys.Aliases(person))
	}

	all := approval.Aliases{}
	for i, actor := range actors {
		names, err := awaitAliases(rows[i])
		if err != nil {
			return nil, err
		}
		all[actor] = names
	}
	return all, nil
}

func awaitAliases(row kv.Value) ([]string, error) {
	raw, found, err := row.Wait()
	if err != nil || !found {
		return nil, err
	}
	names, err := schema.DecodeAliases(raw)
	return names, schema.CorruptIf("aliases", err)
}
