package procedures

import (
	"testing"

	"google.golang.org/protobuf/types/descriptorpb"
)

// TestEveryProcedureHasARow, in package server, compares the table with the schema and the handlers.
func TestRowsAreConsistent(t *testing.T) {
	for procedure, row := range All() {
		method := Method(procedure)
		options, _ := method.Options().(*descriptorpb.MethodOptions)
		onlyReads := options.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS
		staysOpen := row.Kind == EventStream || row.Kind == WorkStream

		for problem, exists := range map[string]bool{
			"reserves memory, and is no scan":                row.ScanBytes > 0 && row.Kind != Scan,
			"is new work, and neither a command nor a check": row.NewWork && row.Kind != Command && row.Kind != Check,
			"is a command without side effects":              row.Kind == Command && onlyReads,
			"takes the slot of a stream, and is unary":       staysOpen && !method.IsStreamingServer(),
			"covers all tenants, and admits restricted keys": row.AllTenants && row.Keys == AnyKey,
		} {
			if exists {
				t.Errorf("%s %s", procedure, problem)
			}
		}
	}
}

// A call that only people with a job make can change settings, so a new one must not be left out of the activity log.
func TestAdministrativeCallsAreLogged(t *testing.T) {
	const programsAndReaders = service | monitors | region

	for procedure, row := range All() {
		isAdministrative := row.Roles&programsAndReaders == 0 && !row.AllTenants && row.Kind != Command
		if isAdministrative && !row.Logged && Method(procedure).Name() != "Reconcile" {
			t.Errorf("%s is not logged", procedure)
		}
	}
}
