package rpc

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// This file implements the deprecated calls, fields and metric of release 0.1.0.

// maxConcurrentReads limits the concurrent reservation reads of one case listing.
const maxConcurrentReads = 16

// attemptKinds lists the case kinds that concern a single reservation attempt. They are the only kinds that release
// 0.1.0 had.
var attemptKinds = []casefile.Kind{casefile.LateCommit, casefile.UnpaidWork}

// ListCases lists the cases whose kind is in attemptKinds, grouped by kind. A page token has the form KIND:TOKEN.
func (s *ledgerService) ListCases(ctx context.Context, m *cofferv1.ListCasesRequest) (*cofferv1.ListCasesResponse, error) {
	if s.cases == nil {
		return nil, connect.NewError(connect.CodeUnimplemented, "this node does not store cases")
	}
	q, r := convert.CaseQueryOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	kinds := slices.DeleteFunc(slices.Clone(attemptKinds), func(k casefile.Kind) bool { return q.Kind != 0 && k != q.Kind })
	page := db.Page{Size: int(m.GetPageSize())}
	if page.Size == 0 {
		page.Size = db.DefaultPageSize
	}
	if m.GetPageToken() != "" {
		name, token, _ := strings.Cut(m.GetPageToken(), ":")
		at := slices.Index(kinds, casefile.KindOf(name))
		if at < 0 {
			return nil, db.BadToken(m.GetPageToken())
		}
		kinds, page.Token = kinds[at:], token
	}
	res := new(cofferv1.ListCasesResponse)
	for _, q.Kind = range kinds {
		if page.Size == 0 { // the page is full, so the next page starts with this kind
			res.NextPageToken = q.Kind.String() + ":"
			break
		}
		found, next, err := s.cases.List(ctx, q, page)
		if err != nil {
			return nil, err
		}
		res.Cases = append(res.Cases, casesWithAttempts(ctx, s.reads, found)...)
		if next != "" {
			res.NextPageToken = q.Kind.String() + ":" + next
			break
		}
		page = db.Page{Size: page.Size - len(found)}
	}
	return res, nil
}

// casesWithAttempts converts cases to messages. It also sets the deprecated fields of cases that concern an attempt.
func casesWithAttempts(ctx context.Context, reads Reader, found []casefile.Case) []*cofferv1.Case {
	out := make([]*cofferv1.Case, len(found))
	var g errgroup.Group
	g.SetLimit(maxConcurrentReads)
	for i := range found {
		out[i] = convert.CaseOf(&found[i])
		if slices.Contains(attemptKinds, found[i].Kind) {
			g.Go(func() error {
				setAttempt(ctx, reads, &found[i], out[i])
				return nil
			})
		}
	}
	_ = g.Wait() // the goroutines never fail
	return out
}

// setAttempt sets the benefit, attempt and state of a case. These fields stay unset if the reservation cannot be read,
// so that listing cases still works on a damaged store.
func setAttempt(ctx context.Context, reads Reader, c *casefile.Case, m *cofferv1.Case) {
	// A subject such as "order/gift/2" is ambiguous: it names attempt 2 of the benefit "gift", or the benefit "gift/2".
	// Try both.
	benefits := []string{ledger.JobBenefit}
	if c.Kind == casefile.LateCommit {
		benefit := strings.TrimPrefix(c.Subject, c.Order+"/")
		benefits = []string{benefit}
		if at := strings.LastIndexByte(benefit, '/'); at > 0 {
			if _, err := strconv.Atoi(benefit[at+1:]); err == nil {
				benefits = append(benefits, benefit[:at])
			}
		}
	}
	for _, benefit := range benefits {
		res, err := reads.Reservation(ctx, ledger.OrderKey{Tenant: c.Tenant, Order: c.Order, Benefit: benefit})
		if err != nil {
			continue
		}
		for _, a := range convert.AttemptsOf(reads.Now(), res) {
			if casefile.SubjectOf(res.Key, a.GetAttempt()) == c.Subject {
				m.BenefitKey, m.Attempt, m.State = benefit, a.GetAttempt(), a.GetState() //nolint:staticcheck // these fields are deprecated
				return
			}
		}
	}
}

// Forward always fails, which makes the calling node run its commands itself.
func (*clusterService) Forward(context.Context, *cofferv1.ForwardRequest) (*cofferv1.ForwardResponse, error) { //nolint:staticcheck // this call is deprecated
	return nil, connect.NewError(connect.CodeUnimplemented, "Forward is deprecated; use ForwardCommands")
}

// registerDeprecatedOpenCalls registers coffer_rpc_open_calls under its deprecated name.
func registerDeprecatedOpenCalls(f promauto.Factory, labels prometheus.Labels, limit *admission.Limit) {
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coffer_rpc_places_taken", Help: "Deprecated: use coffer_rpc_open_calls.", ConstLabels: labels,
	}, func() float64 { return float64(limit.InUse()) })
}
