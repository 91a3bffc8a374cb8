package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// warnings lists, for the cluster's status, what will soon stop the sales or lose data. It covers the store, and what
// this node knows of itself and its peers.
func (v clusterView) warnings(ctx context.Context) ([]string, error) {
	p := v.p
	warnings, err := p.ledgerWarnings(ctx)
	if err != nil {
		return nil, err
	}

	if engine, ok := p.engine.(riskReporter); ok {
		warnings = append(warnings, engine.Warnings()...)
	}
	warnings = append(warnings, p.backup.warnings()...)
	warnings = append(warnings, p.copies.warnings()...)
	if v.n.lacksBackup() {
		warnings = append(warnings, noBackupWarning)
	}

	warnings = append(warnings, v.n.memory.Warning(), p.certificateWarning())
	warnings = append(warnings, p.certificates.Problems()...)
	if p.members != nil {
		warnings = append(warnings, p.members.ClockWarnings()...)
	}

	for _, problem := range []error{p.blocked(), p.clock.Status().Err(), p.health.ArchiveErr(), p.scannerErr(0)} {
		if problem != nil {
			warnings = append(warnings, problem.Error())
		}
	}
	return slices.DeleteFunc(warnings, func(w string) bool { return w == "" }), nil
}

// ledgerWarnings reports what the store says about itself.
func (p *components) ledgerWarnings(ctx context.Context) (warnings []string, err error) {
	evidence, err := p.ledger.Cluster.EvidenceOfLoss(ctx)
	if err != nil {
		return nil, err
	}
	if evidence != "" {
		warnings = append(warnings, "acknowledged commands may be missing: "+evidence)
	}

	step, err := p.ledger.Migration.NextStep(ctx)
	if step != "" {
		warnings = append(warnings, migrationWarning(step))
	}
	return warnings, err
}

// blocked returns the reason why nothing can commit although reads may work, or nil.
func (p *components) blocked() error {
	if engine, ok := p.engine.(blockReporter); ok {
		if err := engine.Blocked(); err != nil {
			return fmt.Errorf("the store accepts no writes: %w", err)
		}
	}
	return nil
}

func (p *components) certificateWarning() string {
	if p.tls == nil {
		return ""
	}

	expiry, err := expiryOf(p.tls)
	if err != nil || time.Until(expiry) > auth.ExpiryWarning {
		return ""
	}
	return fmt.Sprintf("this node's certificate (tls.cert_file) or its CA is valid only until %s; replace it, or callers will reject the node",
		expiry.UTC().Format(time.RFC3339))
}
