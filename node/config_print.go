package node

import (
	"bytes"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/internal/redact"
)

// settingDocs describes each setting, with its unit. A test checks the keys against Config.
var settingDocs = map[string]string{
	"node_id":         "Id of this node, unique per store and recorded in every ledger block it writes. Default: the host name.",
	"listen":          "Address to serve on, host:port. A non-loopback address requires tls and tokens, or insecure.",
	"operator_listen": "Second address for health checks, metrics and operators, host:port. It has a separate connection limit, so it stays reachable when listen is saturated. Empty: none.",
	"insecure":        "Allow a non-loopback address without TLS or without tokens. Without TLS, the network must be encrypted. Without tokens, everyone who can reach the address may do anything, also through a proxy or under another host name.",
	"store":           "Data location: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, or fdb:FILE. PostgreSQL takes the options and variables of libpq, such as PGPASSWORD, and also prefix=NAME, for a ledger in the schema coffer_NAME, and connections=N (default 20). FoundationDB takes options: fdb:FILE?prefix=NAME&datacenter=ID&threads=N, where N is the number of client threads (default 1). A node waits for a database that is not up yet, but exits if PostgreSQL rejects its password or lacks the database. For PostgreSQL, keepalives_idle, keepalives_interval and keepalives_count default to 2, 1 and 3, which drops a silent connection after 5 seconds; keepalives=0 turns that off.",
	"snapshots":       "Directory for snapshots of an embedded store (coffer store snapshot). Empty: the store's directory with the suffix -snapshots.",
	"tokens":          "Tokens file (coffer token new), reloaded when it changes. Empty: no authentication, which a non-loopback address allows only with insecure. An invalid file is logged and ignored. Replace the file atomically; in a container, mount its directory.",

	"tls.cert_file": "Certificate file (PEM). Set both files or neither.",
	"tls.key_file":  "Key file of the certificate (PEM).",

	"oidc.issuer":             "URL of the OpenID Connect provider through which people log in; requires tokens. Empty: people log in with tokens.",
	"oidc.client_id":          "Coffer's client ID at the provider.",
	"oidc.client_secret_file": "File with the client secret, read at startup. Empty: a public client.",
	"oidc.console_url":        "URL of the console in browsers. Register URL/callback as the redirect URI.",
	"oidc.audience":           "Audience of the provider's JWTs that the API accepts. Empty: the API accepts none. A JWT from the client credentials grant that lacks person_claim acts as service:CLIENT_ID, and can neither approve nor change keys.",
	"oidc.scopes":             "Scopes requested at login; some providers also need groups. With offline_access, coffer login is refreshed (space-separated names).",
	"oidc.person_claim":       "Claim that names the person in approvals, entries and the activity log. Users must not be able to change it; email must be verified. Claims come from the ID token and the userinfo endpoint. Logins with the same subject, verified address or user name are one person in approvals, whatever this setting is.",
	"oidc.groups_claim":       "Claims that list the groups, separated by commas. Each may be a path such as realm_access.roles. With email, a verified address counts as a group.",
	"oidc.groups":             "Roles of each group: GROUP=TENANT:ROLE+ROLE,… such as care=shop:support,sre=*:operator. Put double quotes around a GROUP with a comma or an equals sign. People in none of them have no access.",
	"oidc.clients":            "IDs of the clients whose JWTs the API accepts (azp, client_id, cid or appid), separated by commas. Empty: every client that gets a token for the audience.",

	"executor.batch_limit":    "Maximum commands per transaction (commands).",
	"executor.queue_limit":    "Maximum commands queued for one bucket, or by one tenant for another node; more are rejected with OVERLOADED. As many commits, releases and refunds may wait in addition (commands).",
	"executor.total_limit":    "Maximum commands in flight across all buckets and tenants. A tenant, even the only one, may use half of the slots that other tenants are not using; more are rejected with OVERLOADED (commands).",
	"executor.tenant_limit":   "Maximum commands in flight per tenant; 0: only total_limit applies. A request from a tenant with none in flight is accepted in full (commands).",
	"executor.tenant_rate":    "Maximum average command rate per tenant on this node, with bursts of twice that; 0: unlimited (commands per second).",
	"executor.tenants":        "Per-tenant overrides of tenant_limit and tenant_rate: NAME=LIMIT/RATE,… such as acme=2000/500; 0 is no limit.",
	"executor.commit_timeout": "Timeout of one batch, including retries (duration).",

	"expiry.interval":       "Time between passes of the expiry scanner (duration).",
	"expiry.page_rows":      "Maximum index rows per read (rows).",
	"expiry.pass_limit":     "Maximum reservations expired per pass (reservations).",
	"expiry.rate":           "Maximum expiry rate; a wallet with due grants counts as three (reservations per second).",
	"expiry.catch_up_after": "How long a reservation may be overdue before catch_up_rate replaces rate (duration).",
	"expiry.catch_up_rate":  "Expiry rate while a reservation is overdue by more than catch_up_after (reservations per second).",
	"expiry.stall_after":    "Time without progress before the leader reports not ready, and without a leader before a node warns (duration).",

	"backup.files":      "Location for the backup of an embedded store: a directory on another disk, or s3://BUCKET/PREFIX. Each snapshot is a full copy, staged in the directory of the snapshots setting. Empty: no backup.",
	"backup.interval":   "Time between scheduled snapshots (duration).",
	"backup.continuous": "Upload the commits between snapshots to backup.files, about once a second. If false, a restore loses everything since the last snapshot.",
	"backup.external":   "The embedded store's disk is backed up by other means, such as volume snapshots. Ends the warnings and the alert about a missing backup.",
	"backup.keep":       "Scheduled snapshots to retain. A node deletes only those of its own store, and none from before a restore (snapshots).",

	"restore.wait": "After a restore, refuse new spending until coffer cluster live, except in calls that are marked as resent. If false, a gift card that was spent after the backup can pay again.",

	"scanners.fail_after": "How long every pass of a scanner may fail before the leader reports not ready; 0: /readyz only warns (duration).",

	"privacy.key_file":            "File with the keys that encrypt codes and secrets, one on each line (openssl rand -base64 32). The store changes to the first key once every node has started with it. Empty: no encryption.",
	"privacy.attribute_retention": "Age at which orders lose their personal attributes, also in the archive; checked daily, but not for a day after a clock jump. Limits keep counting those orders, even after a refund. 0: never (duration).",
	"privacy.keep_attributes":     "Attributes that are not personal, such as store,channel. They survive erasures and attribute_retention, and stay in archive files for good (comma-separated names).",

	"queue.open_jobs": "Maximum ready, leased and dead-lettered tasks per tenant; more are rejected with QUEUE_FULL (tasks).",
	"queue.leases":    "Maximum concurrent leases per queue (tasks).",

	"guesses.limit":      "Number of different invalid coupon codes within window after which a customer or address must wait (codes).",
	"guesses.window":     "How long an invalid coupon code counts toward limit (duration).",
	"guesses.attributes": "Attributes whose guesses are counted, each separately; a request with none of them is counted by its order (comma-separated names).",

	"facts.payout_deadline": "How long an order may owe its customer money before a case opens; 0 means the default (duration).",
	"facts.deadline":        "How long a fact may stay pending before it becomes an exception (duration).",
	"facts.retry_base":      "Initial retry delay of a pending fact; it doubles up to retry_max (duration).",
	"facts.retry_max":       "Maximum retry delay of a pending fact (duration).",

	"relay.lease":            "Time without a heartbeat before other relays take over a relay's partitions (duration).",
	"relay.poll":             "Polling interval for new events and sink changes that no watch reports (duration).",
	"relay.watch":            "Use store watches to detect the events of a quiet store immediately.",
	"relay.batch":            "Maximum events in flight per partition and sink (events).",
	"relay.deliver_timeout":  "Timeout for delivering one event (duration).",
	"relay.tries":            "Rejections of an event before it and later events with its key are parked (attempts).",
	"relay.failing_tries":    "Other failures of an event, while the sink accepts other events, before it and later events with its key are parked (attempts).",
	"relay.max_parked":       "Maximum parked events per sink and partition; at the limit, delivery of that partition stops (events).",
	"relay.max_backoff":      "Maximum backoff for a sink that accepts no events (duration).",
	"relay.retention":        "How long events stay readable after delivery to every sink (duration).",
	"relay.private_hosts":    "Private destinations that sinks, payment channels and saga steps may call, on any port: comma-separated host names, *.DOMAIN, IP addresses and networks. HTTPS calls honor HTTPS_PROXY and NO_PROXY, without SOCKS. The proxy gets the checked IP address, except for these hosts, or all hosts with private_webhooks: it then gets the name, and must protect your network itself.",
	"relay.private_webhooks": "Allow loopback, private and link-local addresses for webhooks, payment channels and saga steps.",

	"events.source": "URI that identifies this installation in events; the CloudEvents source is URI/TENANT. Must be the same on all nodes of a store.",

	"work.interval":    "Time between passes over leases, facts and finished tasks (duration).",
	"work.owners":      "Maximum tenants and queues scanned per pass (queues).",
	"work.pass_limit":  "Maximum tasks, and orders with facts, handled per pass, divided equally among the tenants and queues (tasks).",
	"work.stall_after": "Time without progress before the leader reports not ready (duration).",

	"rebalance.enabled":    "Even out funds across a budget's buckets, and collect funds that return to retired buckets.",
	"rebalance.interval":   "Time between passes over the budgets (duration).",
	"rebalance.pass_limit": "Maximum budgets per pass; the next pass continues after them (budgets).",
	"rebalance.rate":       "Maximum rate of budget checks and moves (budgets and moves per second).",
	"rebalance.skew_limit": "Gap between the fullest and the emptiest active bucket that triggers rebalancing (percent of an equal share).",
	"rebalance.low_water":  "Remaining funds below which a budget is consolidated into fewer buckets; 0: never (percent).",
	"rebalance.max_moves":  "Maximum moves per budget and pass (moves).",

	"adapt.enabled":   "Give busy budgets enough buckets for all nodes that accept commands. The bucket count never shrinks automatically.",
	"adapt.per_node":  "Buckets per node for a busy budget (buckets).",
	"adapt.busy_rate": "Entry rate at which a budget counts as busy (entries per second).",
	"adapt.window":    "Window over which the rate is measured, and minimum time between changes (duration).",

	"integrity.enabled":    "Continuously replay each bucket's ledger and compare it with the bucket's row.",
	"integrity.freeze":     "Reject new reservations on a budget in which a difference was found.",
	"integrity.interval":   "Time between passes over the budgets (duration).",
	"integrity.pass_limit": "Maximum budgets per pass; the next pass continues after them (budgets).",
	"integrity.rate":       "Maximum replay rate, for new and old entries separately; checking a bucket counts as sixteen entries. 0 limits only old entries, to 40,000 on each node. Any other value keeps the scanner on the leader (entries per second).",
	"integrity.full_every": "Time between full replays of a bucket's ledger (duration).",

	"archive.files":              "Location of archive files for old entries and settled orders: a directory, or s3://BUCKET/PREFIX. Empty: nothing is archived.",
	"archive.retention":          "How long entries and settled orders stay in the store, unless the budget overrides it (duration).",
	"archive.min_entries":        "Minimum old entries of a budget for a new file; each file itself adds one entry (entries).",
	"archive.small_wallets":      "Also archive wallets with few entries, in a store that was created before 0.5.0. Later stores do by default.",
	"archive.keep_small_wallets": "Leave wallets with few entries in the store, so that what they have paid can still be refunded.",
	"archive.interval":           "Time between scans for old entries (duration).",
	"archive.rate":               "Maximum rate of order reads while a file is written. Setting one keeps archiving on the leader. 0: no limit (orders per second).",

	"spending.enabled":    "Track the spend rates of budgets and raise their alerts.",
	"spending.interval":   "Time between passes over the budgets (duration).",
	"spending.pass_limit": "Maximum budgets per pass; the next pass continues after them (budgets).",
	"spending.rate":       "Maximum rate of budget checks (budgets per second).",
	"spending.metrics":    "Number of budgets with per-budget metrics: those with alerts first, then those with the highest spend rate (budgets).",

	"regions.tokens":       "Directory with one token file per remote region, named after the region and read on every use. Empty: no token is sent.",
	"regions.ca_file":      "CA certificates for the nodes of other regions. If set, this node presents its tls certificate to them. Empty: the system roots.",
	"regions.interval":     "Time between polls of shared budgets and other regions (duration).",
	"regions.floor":        "Part of a shared budget's remaining funds that is divided evenly among regions; the rest follows spending (percent).",
	"regions.slack":        "How far a region must fall below its target share before it receives funds (percent of its share).",
	"regions.total_alerts": "Also send the alerts of a shared budget when the total of all regions reaches their threshold.",

	"reconcile.enabled":  "Continuously compare orders with their payments and with external records. If off, only coffer reconcile does.",
	"reconcile.interval": "Time between scans for orders that are due for comparison (duration).",
	"reconcile.grace":    "How long an order must be unchanged before a difference counts (duration).",
	"reconcile.rate":     "Maximum comparison rate, or 0 for no limit. Any other value keeps the scanner on the leader (orders per second).",

	"lists.enabled":  "Index orders by budget, state, age and ids. If off, the lists are not updated.",
	"lists.interval": "Time between scans for new ledger entries (duration).",

	"http.max_connections":     "Maximum open connections; at the limit, a new connection evicts the longest-idle one; 0: one per 256 KiB of the Go memory limit, up to 4096 (connections).",
	"http.max_streams":         "Maximum requests in flight per HTTP/2 connection (calls).",
	"http.read_header_timeout": "Timeout for reading request headers (duration).",
	"http.idle_timeout":        "How long an idle connection is kept (duration).",

	"api.default_tenant":     "Tenant of requests without a Coffer-Tenant header; empty: such requests are rejected.",
	"api.max_message_bytes":  "Largest request, after decompression (bytes).",
	"api.max_command_calls":  "Maximum concurrent calls that carry commands; should exceed executor.total_limit. For this limit and those below, a tenant may use half of the slots that other tenants are not using (calls).",
	"api.max_calls":          "Maximum concurrent calls that no other limit covers: reads, tasks, facts, sinks (calls).",
	"api.max_event_streams":  "Maximum concurrent event streams (streams).",
	"api.max_work_streams":   "Maximum concurrent task streams (streams).",
	"api.max_scans":          "Maximum concurrent calls that read whole ledgers: replays, verifications, audits, snapshots, expiry index rebuilds (calls).",
	"api.max_message_memory": "Maximum memory for the messages of all calls; a tenant may use half of what other tenants are not using; 0: a quarter of the Go memory limit, see GOMEMLIMIT (bytes).",
	"api.max_event_memory":   "Maximum memory for events that streams are sending, shared among tenants in the same way; 0: an eighth of the Go memory limit (bytes).",
	"api.session_lifetime":   "How long a session of the console or of coffer login lasts, and with it the groups that the person had (duration).",
	"api.reflection":         "Serve gRPC reflection, which describes the API to tools.",

	"tracing.endpoint": "URL of an OTLP/HTTP trace collector, such as http://127.0.0.1:4318. Empty: tracing is off. The OTEL_EXPORTER_OTLP variables also apply. A call's transactions are child spans, and the gap before them is the wait for the bucket.",
	"tracing.one_in":   "Sample one in this many calls that have no parent trace; other calls follow the caller's decision (calls).",

	"log.level":  "debug, info, warn or error.",
	"log.format": "json, console, or auto: console on a terminal, else json.",

	"shutdown.delay":   "How long the node reports \"not ready\" before it stops accepting requests (duration).",
	"shutdown.timeout": "Timeout for finishing accepted commands after the delay. A second later, the node exits whatever still runs (duration).",

	"cluster.peers":            "Raft addresses of the voting nodes: ID=HOST:PORT,… A node that is not listed serves without a vote. Empty: this node takes the lead when it starts, without an election.",
	"cluster.raft_listen":      "Raft listen address, host:port; empty: this node's address in peers.",
	"cluster.data_dir":         "Directory of this node on PostgreSQL or FoundationDB. It holds the Raft log, and the file by which the node notices a store that has gone back in time. Keep it across restarts, and never restore it from a backup.",
	"cluster.election_timeout": "How long a leader may be silent before the others elect a new one (duration).",
	"cluster.ca_file":          "CA certificates (PEM) for node certificates; together with tls, enables mutual TLS between nodes.",

	"cluster.advertise":       "Base URL at which other nodes reach this node to share buckets; auto: the listen address; empty: no bucket sharing.",
	"cluster.heartbeat":       "Time between heartbeats in the store (duration).",
	"cluster.dead_after":      "Time without a heartbeat before a node receives no more commands and its id can be reused; a killed node waits this long on restart (duration).",
	"cluster.forward_timeout": "Timeout for forwarding commands to another node, after which they run locally (duration).",
	"cluster.busy_timeout":    "Longer timeout for forwarding to a node that is slow but still answers probes; 0 leaves only forward_timeout (duration).",
	"cluster.max_format":      "Highest format that the store may be raised to while this node runs; 10 keeps a rollback to 0.10.0 possible. 0: raise it once all nodes support it.",

	"debug.pprof": "Serve /debug/pprof/, only on a loopback address.",
}

// YAML returns c as a complete configuration file, with each setting's description, default and environment variable.
// Loading the file reproduces c, except for the store's password.
// A node id equal to the host name is commented out to keep the file portable.
func (c Config) YAML() []byte {
	c.Store = redact.Store(c.Store)
	var b bytes.Buffer
	b.WriteString("# Configuration of coffer serve. A setting that is left out has its default. Durations\n" +
		"# are numbers with units: 500ms, 10s, 5m, 1h30m. COFFER_… variables override this file,\n# and flags override both.\n")
	def := DefaultConfig()
	defaults := settings(reflect.ValueOf(&def).Elem(), "")
	prevSection := ""
	for i, s := range settings(reflect.ValueOf(&c).Elem(), "") {
		section, key, nested := strings.Cut(s.name, ".")
		indent := "  "
		if !nested {
			section, key, indent = "", s.name, ""
		}
		if section != prevSection {
			fmt.Fprintf(&b, "\n%s:\n", section)
			prevSection = section
		} else {
			b.WriteString("\n")
		}
		value, defaultValue := s.yamlValue(), defaults[i].yamlValue()
		fmt.Fprintf(&b, "%s# %s\n", indent, settingDocs[s.name])
		if s.name == "node_id" {
			fmt.Fprintf(&b, "# env %s\n", s.env())
			if value == defaultValue {
				indent = "# "
			}
		} else {
			fmt.Fprintf(&b, "%s# default %s; env %s\n", indent, defaultValue, s.env())
		}
		fmt.Fprintf(&b, "%s%s: %s\n", indent, key, value)
	}
	return b.Bytes()
}

// yamlValue formats the setting's value for the configuration file.
func (s setting) yamlValue() string {
	switch v := s.value.Interface().(type) {
	case time.Duration:
		t := v.String()
		for _, zero := range []string{"m0s", "h0m"} { // shorten 1h0m0s to 1h
			if strings.HasSuffix(t, zero) {
				t = t[:len(t)-2]
			}
		}
		return t
	case string:
		if v == "" {
			return `""`
		}
		raw, err := yaml.Marshal(v)
		if err != nil || bytes.Count(raw, []byte("\n")) != 1 {
			return strconv.Quote(v)
		}
		return strings.TrimSpace(string(raw))
	default:
		return fmt.Sprint(v)
	}
}
