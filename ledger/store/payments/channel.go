package payments

import (
	"context"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// SetChannel creates or updates a payment channel. If c.URL is the redacted form of the stored URL, the stored URL is
// kept. If c.Secret is empty and the endpoint and key ID are unchanged, the stored signing secret is kept. The change
// may require approval, depending on the caller.
func (s *Store) SetChannel(ctx context.Context, c payment.Channel, by ledger.Caller) (payment.Channel, error) {
	c = c.Normalize()
	var updated payment.Channel
	err := s.approvals.Change(ctx, func(tx kv.Tx, _ kv.Attempt) (*approval.Request, func() error, error) {
		old, err := s.readChannel(tx, c.Tenant, c.Name)
		if err != nil {
			return nil, nil, err
		}
		updated = c
		if updated.URL = redact.Restore(c.URL, old.URL); updated.URL != old.URL && redact.Redacted(updated.URL) {
			return nil, nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "url", Value: "given", Limit: redact.Advice, Message: "is redacted"}
		}
		if updated.URL != "" && updated.Secret == "" && redact.URL(updated.URL) == redact.URL(old.URL) && updated.KeyID == old.KeyID {
			updated.Secret = old.Secret
		}
		if r := updated.Validate(); r != nil {
			return nil, nil, r
		}
		updated.Version = old.Version
		if old.Version > 0 && string(schema.EncodeChannel(&updated)) == string(schema.EncodeChannel(&old)) {
			return nil, nil, nil // unchanged
		}
		updated.Version = 0
		request := channelChangeRequest(&old, schema.EncodeChannel(&updated), by)
		updated.Version = old.Version + 1
		return request, func() error {
			tx.Set(s.keys.Channel(updated.Tenant, updated.Name), schema.EncodeChannel(&updated))
			return nil
		}, nil
	})
	return updated, err
}

// DeleteChannel deletes a channel, which may require approval. Its payments continue with the default settings.
func (s *Store) DeleteChannel(ctx context.Context, tenant, name string, by ledger.Caller) error {
	return s.approvals.Change(ctx, func(tx kv.Tx, a kv.Attempt) (*approval.Request, func() error, error) {
		old, err := s.readChannel(tx, tenant, name)
		switch {
		case err != nil:
			return nil, nil, err
		case old.Version == 0 && a.MayHaveCommitted:
			return nil, nil, nil // an earlier attempt of this call may have deleted the channel
		case old.Version == 0:
			return nil, nil, channelNotFound(name)
		}
		return channelChangeRequest(&old, nil, by), func() error { tx.Clear(s.keys.Channel(tenant, name)); return nil }, nil
	})
}

func channelChangeRequest(old *payment.Channel, change []byte, by ledger.Caller) *approval.Request {
	return approval.NewAdministrative(ledger.OpChannel, old.Tenant, "", old.Name, by, uint64(old.Version), change)
}

// RedoChannel executes an approved request to set or delete a channel, by repeating the call that needed approval.
func (s *Store) RedoChannel(ctx context.Context, r *approval.Request) error {
	if r.Change == nil {
		return s.DeleteChannel(ctx, r.Tenant, r.Command.ID, r.Command.By)
	}
	c, err := schema.DecodeChannel(r.Tenant, r.Command.ID, r.Change)
	if err != nil {
		return schema.Corrupt("channel "+r.Command.ID, err)
	}
	_, err = s.SetChannel(ctx, c, r.Command.By)
	return err
}
