package node

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func (s *flashSale) storedBenefits() int {
	report, err := s.store.Auditor().Audit(s.Context(), nil)
	s.check(err)
	return int(report.Reservations)
}

func TestNothingIsDeletedUntilAllNodesReadTheArchive(t *testing.T) {
	long.Test(t)

	// Only a single node can keep to a rate.
	for name, rate := range map[string]int{"the leader archives": 1000, "all nodes archive": 0} {
		t.Run(name, func(t *testing.T) {
			const orders = 12
			onFlashSale(t, orders, func(s *flashSale) {
				s.cfg.Archive.Rate = rate
				s.cfg.Archive.Files, s.cfg.Archive.MinEntries, s.cfg.Archive.Interval = "memory", 2, 10*time.Second
				s.cfg.Archive.Retention, s.cfg.Relay.Retention = time.Minute, time.Minute
				s.sell(orders)
				s.startCluster()
				s.settle()

				s.want("the stored benefits with three locations", s.storedBenefits(), 2*orders)
				for _, o := range s.nodes {
					s.wantArchiveStatus(o, true)
				}

				// The operator corrects the setting, and leaves the files behind.
				for _, o := range s.nodes {
					o.stop()
					s.check(o.ended(s.T))
				}
				s.nodes, s.files = nil, &storetest.Files{}
				s.startCluster()
				s.settle()

				s.want("the stored benefits with one location", s.storedBenefits(), 0)
				for _, o := range s.nodes {
					s.wantArchiveStatus(o, false)
				}
				s.check(s.store.ArchiveFiles(s.Context(), func(f *schema.ArchiveFile) error {
					_, err := s.files.Sum(s.Context(), f.Name())
					return err
				}))
			})
		})
	}
}

func (s *flashSale) wantArchiveStatus(o *trioNode, waits bool) {
	s.Helper()
	const advice = "give all nodes the same archive.files"

	mux, res := http.NewServeMux(), httptest.NewRecorder()
	(&Node{cfg: s.cfg}).mountDiagnostics(mux, o.parts, prometheus.NewRegistry())
	mux.ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	s.want("the status of "+o.id, res.Code, http.StatusOK)
	if strings.Contains(res.Body.String(), advice) != waits {
		s.Errorf("%s says %q, want a warning: %t", o.id, res.Body, waits)
	}

	forecast, err := o.parts.archive.Forecast(s.Context())
	s.check(err)
	if says := len(forecast.Plans) > 0 && strings.Contains(forecast.Plans[0].Waits, advice); says != waits {
		s.Errorf("the plan of %s gives the reason: %t, want %t", o.id, says, waits)
	}
}
