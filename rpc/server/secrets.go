package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// maskInterceptor masks the secret codes that a rejection quotes because they were sent in the wrong field.
func maskInterceptor(codes *coupons.Store) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if procedures.Of(spec.Procedure).Itemized {
				stream = &observedStream{ServerStream: stream, sending: func(response any) error {
					itemErrors(response).mask(ctx, codes)
					return nil
				}}
			}
			err := next(ctx, spec, stream)
			r, ok := errors.AsType[*ledger.Rejection](err)
			if !ok {
				return err
			}
			var texts echoes
			r = texts.addCopy(r)
			if len(texts) == 0 {
				return err
			}
			texts.mask(ctx, codes)
			return r
		}
	}
}

// echoes are the texts of rejections that may repeat the caller's input.
type echoes []*string

func echoesInput(code ledger.Code) bool {
	class := code.Info().Class
	return class == ledger.ClassInvalid || class == ledger.ClassNotFound
}

// addCopy adds the texts of a copy of r, which it returns, because rejections may be shared.
func (e *echoes) addCopy(r *ledger.Rejection) *ledger.Rejection {
	own, before := *r, len(*e)
	own.Refusals = slices.Clone(r.Refusals)
	for i, f := range r.Refusals {
		own.Refusals[i].Rejection = e.addCopy(f.Rejection)
	}
	if echoesInput(r.Code) || len(*e) > before {
		*e = append(*e, &own.Field, &own.Value, &own.Message, &own.Instead)
	}
	return &own
}

// add adds the texts of d, which may be nil.
func (e *echoes) add(d *cofferv1.ErrorDetail) {
	before := len(*e)
	for _, b := range d.GetBenefits() {
		e.add(b.GetDetail())
	}
	if d != nil && echoesInput(ledger.Code(d.GetReason())) || len(*e) > before {
		*e = append(*e, &d.Field, &d.Value, &d.Message, &d.Next)
	}
}

func itemErrors(response any) (texts echoes) {
	switch m := response.(type) {
	case *cofferv1.ExecuteResponse:
		for _, item := range m.GetResults() {
			texts.add(item.GetError().GetDetail())
		}
	case *cofferv1.ExecuteBulkResponse:
		for _, item := range m.GetErrors() {
			texts.add(item.GetError().GetDetail())
		}
	case *cofferv1.PreviewResponse:
		texts.add(m.GetResult().GetError().GetDetail())
	case *cofferv1.CheckCodesResponse:
		for _, item := range m.GetResults() {
			texts.add(item.GetError().GetDetail())
		}
	case *cofferv1.ClaimCodesResponse:
		for _, item := range m.GetResults() {
			texts.add(item.GetError().GetDetail())
		}
	case *cofferv1.SubmitFactsResponse:
		for _, item := range m.GetResults() {
			texts.add(item.GetError())
		}
	}
	return texts
}

func (e echoes) mask(ctx context.Context, codes *coupons.Store) {
	if len(e) == 0 {
		return
	}
	distinct := map[string]bool{}
	for _, text := range e {
		distinct[*text] = true
	}
	mayLookUp := hasRoleOrIsOperator(ctx, codeFinders) && !callerFrom(ctx).key.Restricted()
	mask := codeMasker(ctx, codes, tenantOf(ctx), mayLookUp, slices.Sorted(maps.Keys(distinct))...)
	for _, text := range e {
		*text = coupon.MaskLikely(mask(*text))
	}
}

// codeMasker returns a function that masks the secret codes in texts. For a caller who may not look codes up, it goes by
// their shape alone, because it would otherwise confirm guesses.
func codeMasker(ctx context.Context, codes *coupons.Store, tenant string, mayLookUp bool, texts ...string) func(string) string {
	if mayLookUp {
		if masker, err := codes.Masker(ctx, tenant, texts...); err == nil {
			return masker.Replace
		}
	}
	return coupon.MaskLikely
}

// CodeMasker returns a function that masks the secret codes in texts that a person has typed.
func (s *Server) CodeMasker(ctx context.Context, p *auth.Person, tenant string, texts ...string) func(string) string {
	// Finance finds cards only by what their masks show.
	findsByText := p.HasRole(access.Operator | proposerRole | supportRole)
	mayLookUp := findsByText && p.May(cofferv1connect.CouponServiceFindGiftCardsProcedure) && cmp.Or(p.Tenant, tenant) == tenant
	return codeMasker(ctx, s.store.Coupons, tenant, mayLookUp, texts...)
}
