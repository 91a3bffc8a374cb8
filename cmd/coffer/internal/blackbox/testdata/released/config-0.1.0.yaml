# Configuration of coffer serve. A setting that is left out has its default. Durations
# are numbers with units: 500ms, 10s, 5m, 1h30m. COFFER_… variables win over this file,
# flags over both.

# Id of this node, of no other over the store, and in every ledger block it writes. Default: the host's name.
# env COFFER_NODE_ID
# node_id: host

# Address to serve on, host:port. Anything but loopback needs tls, or insecure.
# default 127.0.0.1:7420; env COFFER_LISTEN
listen: 127.0.0.1:7420

# Allow an address beyond loopback without TLS: only where something else encrypts.
# default false; env COFFER_INSECURE
insecure: false

# Where the data is: embedded:DIR, DIR, or fdb:FILE.
# default embedded:coffer-data; env COFFER_STORE
store: embedded:coffer-data

# File of the tokens of those who may call (coffer token new); read again when it changes. Empty: everybody may, for every tenant.
# default ""; env COFFER_TOKENS
tokens: ""

tls:
  # Certificate file (PEM). Both files or neither.
  # default ""; env COFFER_TLS_CERT_FILE
  cert_file: ""

  # Key file of the certificate (PEM).
  # default ""; env COFFER_TLS_KEY_FILE
  key_file: ""

executor:
  # Most commands one transaction takes (commands).
  # default 128; env COFFER_EXECUTOR_BATCH_LIMIT
  batch_limit: 128

  # Most commands that may wait for one bucket, and of one tenant for another node; one more is refused with OVERLOADED (commands).
  # default 8192; env COFFER_EXECUTOR_QUEUE_LIMIT
  queue_limit: 8192

  # Most commands accepted and not yet answered, over all buckets and tenants; a tenant gets at most half of what the others leave of them, also one that is alone, one more is refused with OVERLOADED (commands).
  # default 65536; env COFFER_EXECUTOR_TOTAL_LIMIT
  total_limit: 65536

  # Most commands of one tenant accepted and not yet answered; 0: the half that total_limit speaks of; a call that comes while it has none is taken whole (commands).
  # default 0; env COFFER_EXECUTOR_TENANT_LIMIT
  tenant_limit: 0

  # Most commands of one tenant in a second that this node takes on the average, after a pause twice as many; 0: any number (commands per second).
  # default 0; env COFFER_EXECUTOR_TENANT_RATE
  tenant_rate: 0

  # Tenants with limits of their own in place of the two: NAME=LIMIT/RATE,… such as acme=2000/500; 0 is no limit.
  # default ""; env COFFER_EXECUTOR_TENANTS
  tenants: ""

  # Bound of one batch, all its retries included (duration).
  # default 5s; env COFFER_EXECUTOR_COMMIT_TIMEOUT
  commit_timeout: 5s

expiry:
  # From one pass of the expiry scanner to the next (duration).
  # default 1s; env COFFER_EXPIRY_INTERVAL
  interval: 1s

  # Most index rows read at once (rows).
  # default 64; env COFFER_EXPIRY_PAGE_ROWS
  page_rows: 64

  # Most reservations one pass expires (reservations).
  # default 4096; env COFFER_EXPIRY_PASS_LIMIT
  pass_limit: 4096

  # Most reservations expired in a second (reservations per second).
  # default 4000; env COFFER_EXPIRY_RATE
  rate: 4000

  # How long money may be overdue before catch_up_rate replaces rate (duration).
  # default 30s; env COFFER_EXPIRY_CATCH_UP_AFTER
  catch_up_after: 30s

  # Rate while money is overdue for longer than catch_up_after (reservations per second).
  # default 40000; env COFFER_EXPIRY_CATCH_UP_RATE
  catch_up_rate: 40000

  # How long no pass may complete before the leader says that it is not ready, and nobody lead before a node warns (duration).
  # default 30s; env COFFER_EXPIRY_STALL_AFTER
  stall_after: 30s

queue:
  # Most jobs of a tenant that are ready, leased or dead letters; one more is refused with QUEUE_FULL (jobs).
  # default 1000000; env COFFER_QUEUE_OPEN_JOBS
  open_jobs: 1000000

  # Most jobs of one queue that are leased at once (jobs).
  # default 10000; env COFFER_QUEUE_LEASES
  leases: 10000

facts:
  # How long a fact may wait for what it needs before it is an exception (duration).
  # default 24h; env COFFER_FACTS_DEADLINE
  deadline: 24h

  # First time between two looks at a fact that waits; it doubles up to retry_max (duration).
  # default 1s; env COFFER_FACTS_RETRY_BASE
  retry_base: 1s

  # Longest time between two looks at a fact that waits (duration).
  # default 5m; env COFFER_FACTS_RETRY_MAX
  retry_max: 5m

work:
  # From one pass over leases, facts and finished jobs to the next (duration).
  # default 1s; env COFFER_WORK_INTERVAL
  interval: 1s

  # Most tenants and queues one pass looks at (queues).
  # default 64; env COFFER_WORK_OWNERS
  owners: 64

  # Most jobs, and orders with facts, one pass handles, divided equally among the owners (jobs).
  # default 1024; env COFFER_WORK_PASS_LIMIT
  pass_limit: 1024

  # How long no pass may complete before the leader says that it is not ready (duration).
  # default 30s; env COFFER_WORK_STALL_AFTER
  stall_after: 30s

relay:
  # How long a relay may give no sign of life before others deliver its partitions (duration).
  # default 6s; env COFFER_RELAY_LEASE
  lease: 6s

  # How late new events and changes of sinks are noticed where no watch tells (duration).
  # default 1s; env COFFER_RELAY_POLL
  poll: 1s

  # Notice new events at once, by watches of the store.
  # default true; env COFFER_RELAY_WATCH
  watch: true

  # Most events handed to a sink at once (events).
  # default 512; env COFFER_RELAY_BATCH
  batch: 512

  # How long the delivery of one batch may take (duration).
  # default 1m; env COFFER_RELAY_DELIVER_TIMEOUT
  deliver_timeout: 1m

  # How often an event is refused before its key is parked (tries).
  # default 5; env COFFER_RELAY_TRIES
  tries: 5

  # How often an event fails otherwise before its key is parked, if the sink answers pings (tries).
  # default 20; env COFFER_RELAY_FAILING_TRIES
  failing_tries: 20

  # Most events of a sink that are parked in one partition; there it then stands still (events).
  # default 10000; env COFFER_RELAY_MAX_PARKED
  max_parked: 10000

  # Longest wait between two tries of a sink in trouble (duration).
  # default 30s; env COFFER_RELAY_MAX_BACKOFF
  max_backoff: 30s

  # How long events can be read again after every sink has them (duration).
  # default 168h; env COFFER_RELAY_RETENTION
  retention: 168h

  # Allow webhooks to loopback, private and link-local addresses.
  # default false; env COFFER_RELAY_PRIVATE_WEBHOOKS
  private_webhooks: false

events:
  # Names this installation in events: a URI, which a slash and the tenant make the CloudEvents source. The same on all nodes over a store.
  # default /coffer; env COFFER_EVENTS_SOURCE
  source: /coffer

rebalance:
  # Keep budgets level over their buckets, and bring home what retired buckets get back.
  # default true; env COFFER_REBALANCE_ENABLED
  enabled: true

  # From one pass over the budgets to the next (duration).
  # default 10s; env COFFER_REBALANCE_INTERVAL
  interval: 10s

  # Most budgets one pass looks at; the next goes on after them (budgets).
  # default 4096; env COFFER_REBALANCE_PASS_LIMIT
  pass_limit: 4096

  # Most budgets looked at, and moves made, in a second (budgets and moves per second).
  # default 400; env COFFER_REBALANCE_RATE
  rate: 400

  # How far apart the fullest and the emptiest bucket in use may be before they are levelled (percent of an equal share).
  # default 100; env COFFER_REBALANCE_SKEW_LIMIT
  skew_limit: 100

  # What is left of a budget's funds when it is gathered in fewer buckets; 0: never (percent).
  # default 1; env COFFER_REBALANCE_LOW_WATER
  low_water: 1

  # Most moves within a budget in one pass (moves).
  # default 32; env COFFER_REBALANCE_MAX_MOVES
  max_moves: 32

adapt:
  # Give budgets another number of buckets by their load on this node.
  # default false; env COFFER_ADAPT_ENABLED
  enabled: false

  # Fewest buckets that a budget gets by itself (buckets).
  # default 1; env COFFER_ADAPT_MIN
  min: 1

  # Most buckets that a budget gets by itself (buckets).
  # default 64; env COFFER_ADAPT_MAX
  max: 64

  # How many commands wait for a bucket, on the average, before their number is doubled (commands).
  # default 128; env COFFER_ADAPT_GROW_QUEUED
  grow_queued: 128

  # Below how many waiting commands the number may be halved (commands).
  # default 1; env COFFER_ADAPT_SHRINK_QUEUED
  shrink_queued: 1

  # How many batches conflict before the number is doubled (percent).
  # default 20; env COFFER_ADAPT_GROW_CONFLICTS
  grow_conflicts: 20

  # Below how many commands of a bucket the number may be halved (commands per second).
  # default 5; env COFFER_ADAPT_SHRINK_RATE
  shrink_rate: 5

  # What is left of a budget's funds when the number is halved (percent).
  # default 1; env COFFER_ADAPT_LOW_WATER
  low_water: 1

  # Least time from one change of a budget's buckets to the next (duration).
  # default 5m; env COFFER_ADAPT_COOL_DOWN
  cool_down: 5m

integrity:
  # Replay every bucket's ledger all the time, and compare it with the bucket's row.
  # default true; env COFFER_INTEGRITY_ENABLED
  enabled: true

  # Refuse new reservations of a budget in which a difference was found.
  # default true; env COFFER_INTEGRITY_FREEZE
  freeze: true

  # From one pass over the budgets to the next (duration).
  # default 10s; env COFFER_INTEGRITY_INTERVAL
  interval: 10s

  # Most budgets one pass looks at; the next goes on after them (budgets).
  # default 4096; env COFFER_INTEGRITY_PASS_LIMIT
  pass_limit: 4096

  # Most entries replayed in a second; a look at a bucket counts as sixteen (entries per second).
  # default 40000; env COFFER_INTEGRITY_RATE
  rate: 40000

  # From one round over a bucket's whole ledger to the next (duration).
  # default 24h; env COFFER_INTEGRITY_FULL_EVERY
  full_every: 24h

http:
  # Most connections open at once (connections).
  # default 4096; env COFFER_HTTP_MAX_CONNECTIONS
  max_connections: 4096

  # Most calls in flight on one HTTP/2 connection (calls).
  # default 1024; env COFFER_HTTP_MAX_STREAMS
  max_streams: 1024

  # Bound of reading a request's header (duration).
  # default 10s; env COFFER_HTTP_READ_HEADER_TIMEOUT
  read_header_timeout: 10s

  # How long an idle connection is kept (duration).
  # default 2m; env COFFER_HTTP_IDLE_TIMEOUT
  idle_timeout: 2m

api:
  # Tenant of calls without the header Coffer-Tenant; empty: such calls are refused.
  # default default; env COFFER_API_DEFAULT_TENANT
  default_tenant: default

  # Largest request, after decompression (bytes).
  # default 4194304; env COFFER_API_MAX_MESSAGE_BYTES
  max_message_bytes: 4194304

  # Most calls open at once that bring commands, better above executor.total_limit; a tenant gets at most half of what the others leave of these, and of each kind below (calls).
  # default 131072; env COFFER_API_MAX_COMMAND_CALLS
  max_command_calls: 131072

  # Most calls open at once that are none of the others here: reads, jobs, facts, sinks (calls).
  # default 4096; env COFFER_API_MAX_CALLS
  max_calls: 4096

  # Most streams of events open at once (streams).
  # default 2048; env COFFER_API_MAX_EVENT_STREAMS
  max_event_streams: 2048

  # Most streams of jobs open at once (streams).
  # default 8192; env COFFER_API_MAX_WORK_STREAMS
  max_work_streams: 8192

  # Most calls at once that read whole ledgers: replays, verifications, audits, rebuilds of the expiry index (calls).
  # default 16; env COFFER_API_MAX_SCANS
  max_scans: 16

  # Answer gRPC reflection, which describes the API to tools.
  # default true; env COFFER_API_REFLECTION
  reflection: true

log:
  # debug, info, warn or error.
  # default info; env COFFER_LOG_LEVEL
  level: info

  # json, console, or auto: console on a terminal, else json.
  # default auto; env COFFER_LOG_FORMAT
  format: auto

tracing:
  # Collector that takes spans of calls, as OTLP over HTTP: a URL such as http://127.0.0.1:4318. Empty: nothing is traced.
  # default ""; env COFFER_TRACING_ENDPOINT
  endpoint: ""

  # Of so many calls that belong to no trace one begins a trace; calls with a trace follow their caller (calls).
  # default 100; env COFFER_TRACING_ONE_IN
  one_in: 100

shutdown:
  # How long the node answers "not ready" before it stops accepting (duration).
  # default 0s; env COFFER_SHUTDOWN_DELAY
  delay: 0s

  # Bound of answering every accepted command after that (duration).
  # default 20s; env COFFER_SHUTDOWN_TIMEOUT
  timeout: 20s

cluster:
  # All nodes that take part in elections, this one too: ID=HOST:PORT,… of their Raft. Empty: this node has none.
  # default ""; env COFFER_CLUSTER_PEERS
  peers: ""

  # Address that Raft listens on, host:port; empty: the one in peers.
  # default ""; env COFFER_CLUSTER_RAFT_LISTEN
  raft_listen: ""

  # Directory of Raft's log, of this node alone.
  # default coffer-raft; env COFFER_CLUSTER_DATA_DIR
  data_dir: coffer-raft

  # How long a leader may be silent before the others elect a new one (duration).
  # default 1s; env COFFER_CLUSTER_ELECTION_TIMEOUT
  election_timeout: 1s

  # Certificates (PEM) of the authority that has signed the nodes' own; with it and tls, nodes prove themselves to each other.
  # default ""; env COFFER_CLUSTER_CA_FILE
  ca_file: ""

  # Base URL by which the other nodes over the store reach this one, to share buckets; auto: the address it listens on; empty: it shares none.
  # default ""; env COFFER_CLUSTER_ADVERTISE
  advertise: ""

  # From one sign of life in the store to the next (duration).
  # default 1s; env COFFER_CLUSTER_HEARTBEAT
  heartbeat: 1s

  # How long a node may give no sign of life before it gets no more commands and its id is free; a node that was killed waits as long when it is started again (duration).
  # default 4s; env COFFER_CLUSTER_DEAD_AFTER
  dead_after: 4s

  # Bound of a call that takes commands to another node; then they run here (duration).
  # default 1s; env COFFER_CLUSTER_FORWARD_TIMEOUT
  forward_timeout: 1s

debug:
  # Serve /debug/pprof/, only on a loopback address.
  # default false; env COFFER_DEBUG_PPROF
  pprof: false
