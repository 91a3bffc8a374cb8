package convert

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ForecastOf converts an archive forecast to a response.
func ForecastOf(f *archiver.Forecast) *cofferv1.PlanArchiveResponse {
	m := &cofferv1.PlanArchiveResponse{Enabled: f.Enabled, OldestRepeat: durationpb.New(f.OldestRepeat)}
	for i := range f.Plans {
		p := &f.Plans[i]
		m.Plans = append(m.Plans, &cofferv1.ArchivePlan{
			Tenant: p.Budget.Tenant, Budget: p.Contents(), Retention: durationpb.New(p.Retention), Entries: p.Entries(),
			UntilTime: Timestamp(p.Until), WaitsFor: Text(p.Waits),
		})
	}
	return m
}
