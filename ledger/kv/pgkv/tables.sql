-- The engine replaces the qualifier of each name with the store's schema.

CREATE TYPE coffer.span AS RANGE (subtype = bytea, multirange_type_name = coffer.spans);

-- A key can be larger than an index entry. Its first 1,024 bytes are in k, and the rest is in tail.
CREATE TABLE coffer.kv (
  k bytea,
  tail_digest bytea,
  tail bytea NOT NULL,
  v bytea NOT NULL,
  PRIMARY KEY (k, tail_digest)
) WITH (
  fillfactor = 90,
  -- Scanners step over deleted rows until a vacuum removes them from the index.
  autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 5000, vacuum_index_cleanup = on,
  -- Truncation would block all reads.
  vacuum_truncate = off
);
ALTER TABLE coffer.kv ALTER v SET STORAGE EXTERNAL; -- compression would run under the commit lock

-- The keys that recent commits wrote. No transaction outlives a crash, so neither must this table.
CREATE UNLOGGED TABLE coffer.log (
  version bigint PRIMARY KEY,
  committed timestamptz NOT NULL,
  written coffer.spans NOT NULL,
  stamped coffer.spans
) WITH (vacuum_truncate = off);
ALTER TABLE coffer.log ALTER written SET STORAGE EXTERNAL;

-- The versions that adoptions have skipped.
CREATE TABLE coffer.gap (versions int8range PRIMARY KEY);

CREATE TABLE coffer.head (
  one boolean PRIMARY KEY CHECK (one),
  layout int NOT NULL,
  version bigint NOT NULL,
  adopted bigint NOT NULL,      -- the version of the last adoption
  server text NOT NULL,         -- an announcement prepends "switchover" and its deadline
  origin text NOT NULL,
  synchronous boolean NOT NULL, -- whether the last commit waited for a standby
  restored text                 -- the evidence of a restore, until it is handled
) WITH (vacuum_truncate = off);
