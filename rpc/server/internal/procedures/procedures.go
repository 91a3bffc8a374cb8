// Package procedures says what is true of each call of the API: who may make it, how it is admitted, and whether it is logged.
// Each procedure has one row in table.go, from which the server's interceptors read.
package procedures

import (
	"iter"
	"maps"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Row describes a procedure.
type Row struct {
	// Roles may call it, in addition to operators.
	Roles access.Roles
	// AllTenants is set if it covers all tenants, and so requires a token for all tenants.
	AllTenants bool
	Keys       Keys

	Kind Kind
	// ScanBytes is the memory that a Scan reserves: an audit for a round of buckets, and the others for their pages and the
	// row groups of files.
	ScanBytes int64

	// Logged is set if the activity log records each call. That is for calls that change a tenant's settings, repair or export
	// its data, or sell or replace a gift card. Other commands are not logged, because their entries record the actor.
	Logged bool
	// NewWork is set if a call is new work whatever its message says, so that a flood can refuse it unread. That is not so for
	// Reserve, whose budget's policy may turn a refusal into a success without the benefit, or for Charge, whose work may be
	// delivered.
	NewWork bool
	// NeedsLive is set if it spends without sending a command, so that a restored store in standby refuses the whole call. A
	// claim could hand out a code that a customer already has, and a saga would spend as soon as the store is live.
	NeedsLive bool
	// Lookup is set if it can miss an order, a charge, a wallet or a code without having run a command. Its rejection then names
	// the region that has it.
	Lookup bool
	// Itemized is set if its response has rejections, whose secret codes must be masked.
	Itemized bool
}

// Keys says which API keys may call a procedure, if they have one of its roles.
type Keys uint8

// Values of Keys.
const (
	// UnrestrictedKey denies the call to a key that is restricted to some budgets. So do all calls on orders, charges and
	// payments, whose IDs are shared by the whole tenant.
	UnrestrictedKey Keys = iota
	// AnyKey is for a call that concerns no budgets but those that its request names.
	AnyKey
	// NoKey requires a person. A key that approved would be a second vote for whoever holds it, and one that made keys could
	// outlive its revocation.
	NoKey
)

// Kind selects the slots that a call takes. Checks share those of other calls.
type Kind uint8

// Kinds of procedures.
const (
	Other       Kind = iota
	Command          // runs on the executor
	Check            // checks codes or prices a cart, which a shop does between its commands
	Scan             // may read a whole ledger or table
	EventStream      // stays open, and sends events
	WorkStream       // stays open, and sends tasks
)

// Of returns the row of a procedure, such as /coffer.v1.BudgetService/GetBudget, or the zero row.
func Of(procedure string) Row { return table[procedure] }

// Find is like [Of], and reports whether the procedure has a row. Nobody may call one that has none.
func Find(procedure string) (Row, bool) {
	row, known := table[procedure]
	return row, known
}

// All iterates over the procedures and their rows, in no particular order.
func All() iter.Seq2[string, Row] { return maps.All(table) }

// Method returns the schema of a procedure that has a row.
func Method(procedure string) protoreflect.MethodDescriptor {
	name := protoreflect.FullName(strings.ReplaceAll(procedure[1:], "/", "."))
	d, _ := protoregistry.GlobalFiles.FindDescriptorByName(name)
	method, _ := d.(protoreflect.MethodDescriptor)
	return method
}

// Permitted returns all roles that may call the procedure.
func (r Row) Permitted() access.Roles { return r.Roles | access.Operator }

// OnlyProposes reports whether Proposer is the only one of roles that permits the call, so that it needs approval.
func (r Row) OnlyProposes(roles access.Roles) bool {
	return roles&r.Permitted()&^access.Proposer == 0
}
