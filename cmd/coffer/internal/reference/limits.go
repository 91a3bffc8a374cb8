package reference

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	storeschema "github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/files/table"
	"github.com/coffer-ledger/coffer/rpc/receiver"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// limit is one row of the page: what is limited, and its formatted maximum.
type limit struct{ what, maximum string }

// limitGroup is one section of the page.
type limitGroup struct {
	title  string
	limits []limit
}

func writeLimits(p *page, root string) {
	p.paragraph("# Size limits")
	p.paragraph("These limits are fixed unless a row names a setting. A request that exceeds one is rejected with an error that states the limit.\n" +
		"Limits on load, such as concurrent calls and open tasks, are [settings](settings.md). Lengths are in bytes of UTF-8.")
	src := constReader{p, root}
	for _, groups := range [][]limitGroup{ledgerLimits(src), workflowLimits(src), operationLimits(src), historyLimits(src)} {
		for _, g := range groups {
			p.paragraph("## " + g.title)
			p.table("Limit", "Maximum")
			for _, l := range g.limits {
				p.row(l.what, l.maximum)
			}
		}
	}
	writeFieldLimits(p)
	writeOwnIDs(p)
}

func ledgerLimits(src constReader) []limitGroup {
	return []limitGroup{{"Requests", []limit{
		{"Commands in a batch (`Execute`)", count(client.MaxBatch)},
		{"Size of a request after decompression (the default of `api.max_message_bytes`)", size(int64(node.DefaultConfig().API.MaxMessageBytes))},
		{"Size of a request's headers", size(src.constant("node", "maxHeaderBytes"))},
		{"Nested messages in a request", count(src.constant("rpc/server/codec", "maxMessages"))},
		{"Rows in a page of a list", count(db.MaxPageSize)},
		{"Length of an id, such as a tenant, order, benefit or idempotency key", size(ledger.MaxIDBytes)},
	}}, {"Budgets and reservations", []limit{
		{"Buckets of a budget", count(ledger.MaxBuckets)},
		{"Each balance of a bucket, in minor units", count(ledger.MaxSum)},
		{"Lifetime of a hold (the largest `max_lifetime`)", duration(ledger.MaxLifetimeLimit)},
		{"Retention period of a budget", duration(ledger.MaxRetention)},
		{"Benefits of a cart", count(ledger.MaxCartBenefits)},
		{"Different benefits of an order, over all revisions", count(src.constant("ledger/order", "MaxBenefits"))},
		{"Size of the quotes of a cart", size(ledger.MaxCartQuoteBytes)},
		{"Attempts for one benefit of an order", count(ledger.MaxAttempts)},
		{"Operations on an attempt before extensions, partial commits and partial reclaims are rejected", count(ledger.MaxRepeats)},
		{"Operations on an attempt before only settling operations are accepted", count(ledger.MaxReceipts)},
		{"Operations on all attempts of a benefit, excluding the refunds of a whole order and their undos", count(ledger.MaxRowReceipts)},
		{"Priced lines of a cart", count(ledger.MaxQuoteLines)},
		{"Size of the priced lines, `line_ids` and quotes of a cart; a line counts its ID, 16 bytes, and 8 for each benefit", size(ledger.MaxCartQuoteBytes)},
		{"Grants of store credit for one order", count(src.constant("ledger/internal/revision", "MaxCredits"))},
		{"Lines of a quote", count(ledger.MaxQuoteLines)},
		{"Funders of a quote", count(ledger.MaxFunders)},
		{"Quantity of a quote line", count(ledger.MaxQuantity)},
		{"Weight of a funder", count(ledger.MaxWeight)},
		{"Lines in one refund", count(ledger.MaxRefundLines)},
		{"Returns and other refunds of one order, excluding payouts and reversals", count(order.MaxRefunds)},
		{"Payouts of one order before only a payout of all that is owed is accepted", count(order.MaxPayouts)},
		{"Reversals of one order before only the reversal of a whole payment is accepted", count(order.MaxReversals)},
	}}, {"Usage limits", []limit{
		{"Usage limits of a budget or wallet", count(ledger.MaxLimits)},
		{"Attributes of a command", count(ledger.MaxAttributes)},
		{"Length of an attribute's name", size(ledger.MaxAttributeName)},
		{"Length of an attribute's value", size(ledger.MaxIDBytes)},
		{"Exceptions of a usage limit that one call sets", count(ledger.MaxExceptionChanges)},
		{"Exceptions of a code", count(ledger.MaxExceptions)},
		{"Total size of those exceptions' attributes", size(ledger.MaxExceptionBytes)},
		{"Alerts of a usage limit", count(ledger.MaxLimitAlerts)},
	}}, {"Wallets", []limit{
		{"Unspent grants of a wallet", count(ledger.MaxUnspentGrants)},
		{"Grants that one charge or hold draws on", count(ledger.MaxGrantsPerCharge)},
		{"Plans and scheduled grants of a wallet", count(ledger.MaxPlans)},
		{"Lifetime of a grant", duration(ledger.MaxGrantLife)},
		{"Priority of a grant", count(ledger.MaxPriority)},
		{"Kinds of a grant", count(ledger.MaxKinds)},
		{"Length of a kind", size(ledger.MaxKindBytes)},
	}}}
}

// historyLimits lists the bounds beyond which Coffer forgets or skips something, instead of rejecting a request.
func historyLimits(src constReader) []limitGroup {
	const revisions = "ledger/internal/revision"
	return []limitGroup{{"History and background work", []limit{
		{"Payments that an order remembers", count(src.constant(revisions, "MaxPayments"))},
		{"Revisions that an order remembers beside those of known payments", count(src.constant(revisions, "Recent"))},
		{"Changes of a paid benefit's funders that reports remember, at least", count(ledger.MaxFormerFunders)},
		{"Periods through which one refund rolls its credits over", count(src.constant("ledger/internal/lots", "MaxRollovers"))},
		{"Unspent grants without terms that a wallet tells apart; further ones share a lot", count(src.constant("ledger/internal/lots", "MaxPlain"))},
		{"Missed periods that a plan still grants", count(src.constant("ledger", "maxCatchUp"))},
		{"Shared codes of a budget whose uses move between regions", count(region.MaxCodes)},
		{"Refusals that a node records each second, by customer and by reason", count(src.constant("shard/record", "maxRefusals"))},
	}}}
}

func workflowLimits(src constReader) []limitGroup {
	return []limitGroup{{"Payments", []limit{
		{"Payments of an order", count(payment.MaxPerOrder)},
		{"Parts of a split payment", count(payment.MaxParts)},
		{"Refunds of a payment, excluding chargebacks", count(payment.MaxRefunds)},
		{"Distinct reports that a payment keeps", count(payment.MaxReports)},
		{"Statement bookings of a payment", count(payment.MaxBooked)},
		{"Days that a statement covers", count(payment.MaxDays)},
		{"Status queries in a channel's schedule", count(payment.MaxRungs)},
		{"Status queries per second to a channel", count(payment.MaxRate)},
		{"Each duration of a channel", duration(payment.MaxWait)},
	}}, {"Coupon codes", []limit{
		{"Length of a code, without spaces and dashes", size(coupon.MaxCanonicalBytes)},
		{"Codes in a batch", count(coupon.MaxBatchCodes)},
		{"Codes that a customer may claim from one budget", count(coupon.MaxClaimLimit)},
		{"Time between two calls of an upload", duration(coupon.UploadTimeout)},
		{"Validity of a code after its claim, and its expiry notice period", duration(coupon.MaxValidity)},
	}}, {"Sagas", []limit{
		{"Steps of a saga", count(saga.MaxSteps)},
		{"Length of a saga's id", size(saga.MaxID)},
		{"Size of a definition", size(saga.MaxDefinition)},
		{"Size of the input", size(saga.MaxInput)},
		{"Size of a step's `with` after substitution", size(saga.MaxWith)},
		{"Size of a response that is kept for later steps", size(saga.MaxResult)},
		{"History lines that a saga keeps", count(saga.MaxStory)},
		{"Timeout of a step", duration(src.duration("ledger/saga", "maxTimeout"))},
		{"Timeout of a queue step", duration(src.duration("ledger/saga", "maxQueueTimeout"))},
	}}, {"Queues", []limit{
		{"Size of a task's payload", size(queue.MaxPayload)},
		{"Tasks enqueued or leased in one call", count(queue.MaxBatch)},
		{"Total payload enqueued in one call", size(queue.MaxBatchBytes)},
		{"Attempts of a task", count(queue.LimitMaxAttempts)},
		{"Delay of a task", duration(queue.LimitDelay)},
		{"Backoff between attempts", duration(queue.LimitBackoff)},
		{"Duration of a lease", duration(queue.LimitLease)},
		{"Retention of a finished task", duration(queue.LimitKeep)},
		{"Length of a stored error; longer ones are truncated", size(queue.MaxError)},
	}}, {"Facts", []limit{
		{"Facts in one call", count(fact.MaxBatch)},
		{"Facts of an order", count(fact.MaxPerOrder)},
	}}, {"Approvals", []limit{
		{"Rules of a policy", count(approval.MaxRules)},
		{"Approvals that a rule requires", count(approval.MaxPeople)},
		{"People who create or change one request", count(approval.MaxProposers)},
		{"Validity of a request", duration(approval.MaxValid)},
		{"Length of the reason for an approval or rejection", size(approval.MaxReason)},
	}}}
}

func operationLimits(src constReader) []limitGroup {
	return []limitGroup{{"Events", []limit{
		{"Sinks of a tenant", count(outbox.MaxSinks)},
		{"Sinks of a store", count(outbox.MaxAllSinks)},
		{"Size of a sink's configuration", size(outbox.MaxSinkConfig)},
		{"Budgets in a filter", count(event.MaxFilterBudgets)},
		{"Event types in a filter", count(event.MaxFilterTypes)},
		{"Servers of a NATS or Kafka sink", count(sink.MaxServers)},
		{"Concurrent requests of a webhook", count(sink.MaxConcurrency)},
		{"Timeout of a delivery", duration(sink.MaxTimeout)},
		{"Active signing keys", count(receiver.MaxKeys)},
		{"Length of a decoded signing secret", size(receiver.MaxSecret)},
		{"Size of a request that `rpc/receiver` accepts", size(receiver.MaxBody)},
	}}, {"Files", []limit{
		{"Length of a line or record", size(table.MaxLineBytes)},
		{"Rows of an import of code states, balances or usage", count(src.constant("rpc/files/importer", "maxRows"))},
		{"Lines of one quoted record", count(src.constant("rpc/files/table", "maxRecordLines"))},
		{"Size of a zip archive", size(src.constant("rpc/files/table", "maxZipBytes"))},
		{"Size of the temporary copy of piped input", size(src.constant("rpc/files/table", "maxSpoolBytes"))},
		{"Lines of a statement or order file", count(src.constant("cmd/coffer/internal/ingest", "maxLines"))},
		{"Benefits of an order in an order file", count(src.constant("cmd/coffer/internal/ingest", "maxBenefits"))},
		{"Size of a layout file", size(src.constant("cmd/coffer/internal/ingest", "maxLayoutBytes"))},
		{"Size of a configuration file", size(src.constant("node", "maxConfigBytes"))},
		{"Size of a tokens file", size(access.MaxFileBytes)},
		{"Tokens in a tokens file", count(src.constant("rpc/server/access", "maxTokens"))},
	}}, {"Clusters and regions", []limit{
		{"Nodes of a store", count(storeschema.MaxMembers)},
		{"Voting nodes in `cluster.peers`", count(election.MaxPeers)},
		{"Registered regions", count(region.MaxRegions)},
		{"Length of a region's name", size(ledger.MaxRegionBytes)},
	}}}
}
