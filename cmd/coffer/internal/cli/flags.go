package cli

import (
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
)

// ServerFlags holds the flags of commands that call a server.
type ServerFlags struct {
	Server  string        `help:"Server's base URL (default: ${default}, env COFFER_SERVER)." default:"http://127.0.0.1:7420" placeholder:"URL" empty:"specify a URL, or omit the flag to use COFFER_SERVER or the default" group:"Connection flags:"`
	Tenant  string        `help:"Tenant (default: the token's tenant, or default; env COFFER_TENANT)." placeholder:"NAME" empty:"specify a tenant, or omit the flag to use COFFER_TENANT or the default" group:"Connection flags:"`
	Timeout time.Duration `help:"Timeout per call, including retries." default:"30s" placeholder:"30s" range:"more than 0s" group:"Connection flags:"`
	Resent  bool          `help:"Mark the calls as resent after a restore, so that a waiting store accepts them." group:"Connection flags:"`

	TokenFile string `help:"File that contains the access token (env COFFER_TOKEN_FILE; or set COFFER_TOKEN to the token itself)." name:"token-file" placeholder:"FILE" group:"Connection flags:"`
	Insecure  bool   `help:"Allow sending the token over http:// to another host. Use only if the connection is otherwise encrypted." group:"Connection flags:"`
	CAFlag    `embed:"" group:"Connection flags:"`
}

// AfterApply copies the flags into c.
func (r *ServerFlags) AfterApply(c *Context) error {
	c.ServerFlags = *r
	return nil
}

// EnumName converts a flag value such as "fail-closed" to the enum spelling FAIL_CLOSED.
func EnumName(s string) string { return strings.ToUpper(strings.ReplaceAll(s, "-", "_")) }

// PageFlags holds the pagination flags of list commands.
type PageFlags struct {
	Rows uint32 `help:"Rows to show, at most 1000." default:"100" range:"1 to 1000"`
	Page string `help:"Page token, printed at the end of the previous page." placeholder:"TOKEN" may-be-empty:""`

	WatchFlag `embed:""`
}

// PrintNextPage prints the flag that fetches the next page, if there is one.
func (c *Context) PrintNextPage(token string) {
	if token != "" {
		c.Printf("\nmore with --page %s\n", token)
	}
}

// WebhookKeyID is the ID of the signing key that --webhook generates. The receiver must use the same ID.
const WebhookKeyID = "1"

// CorrelationFlag holds the correlation ID of a write command.
type CorrelationFlag struct {
	Correlation string `help:"Correlation ID for tracing; it does not affect the ledger." placeholder:"ID" may-be-empty:""`
}

// DryRunFlag holds the --dry-run flag of commands that can be previewed.
type DryRunFlag struct {
	DryRun bool `help:"Show what the command would do, without running it."`
}

// ParseStore parses a store location from the command line.
func ParseStore(name string) (storage.Location, error) {
	loc, err := storage.Parse(name)
	if err != nil {
		return loc, Usage(err)
	}
	return loc, nil
}

// OptionalTime converts a time flag to a timestamp, or returns nil if the flag was not set.
func OptionalTime(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// SetIf sets a field to the value of a flag, if that was given.
func SetIf[T any](given bool, field *T, value T) {
	if given {
		*field = value
	}
}
