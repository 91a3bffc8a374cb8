-- Nodes of earlier releases call these routines too, so their signatures and results are fixed. Add no object: it would
-- keep "pg_restore --clean" of an older dump from dropping the schema. After a change, raise the revision in the last
-- line and in schema.go.

-- server changes with a restart, and whenever origin does. It also changes with the table's file, because a restore of
-- only the rows begins with TRUNCATE. It is cheap enough for every transaction.
CREATE OR REPLACE FUNCTION coffer.server() RETURNS text LANGUAGE sql STABLE RETURN
  concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
    pg_relation_filenode('coffer.head'), 'coffer.head'::regclass::oid);

-- origin changes with a promotion, a point-in-time recovery, and the restore of a dump. A part that the server refuses
-- to tell is "?". Managed services refuse with various error codes.
CREATE OR REPLACE FUNCTION coffer.origin() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  installation text;
  timeline text;
BEGIN
  BEGIN
    installation := (pg_control_system()).system_identifier;
  EXCEPTION WHEN OTHERS THEN
    installation := '?';
  END;
  BEGIN
    timeline := left(pg_walfile_name(pg_current_wal_lsn()), 8);
  EXCEPTION WHEN OTHERS THEN
    timeline := '?';
  END;
  RETURN concat_ws(' ', installation, timeline,
    (SELECT oid FROM pg_database WHERE datname = current_database()), 'coffer.head'::regclass::oid);
END $$;

CREATE OR REPLACE FUNCTION coffer.k(key bytea) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN substr(key, 1, 1024);
CREATE OR REPLACE FUNCTION coffer.tail(key bytea) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN substr(key, 1025);
CREATE OR REPLACE FUNCTION coffer.tail_digest(key bytea) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN
  CASE WHEN length(key) > 1024 THEN sha256(coffer.tail(key)) ELSE ''::bytea END;

-- stamp writes a version into a key or value, unless the offset is negative.
CREATE OR REPLACE FUNCTION coffer.stamp(bytes bytea, at bigint, version bigint) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN
  CASE WHEN at < 0 THEN bytes ELSE overlay(bytes PLACING int8send(version) || int2send(0::int2) FROM at::int + 1) END;

-- add adds little-endian integers, at the width of the operand.
CREATE OR REPLACE FUNCTION coffer.add(stored bytea, operand bytea) RETURNS bytea LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  carry int := 0;
BEGIN
  FOR i IN 0..length(operand) - 1 LOOP
    carry := (carry >> 8) + get_byte(operand, i) + CASE WHEN i < length(stored) THEN get_byte(stored, i) ELSE 0 END;
    operand := set_byte(operand, i, carry & 255);
  END LOOP;
  RETURN operand;
END $$;

-- configure makes the transaction use plain index scans whatever the statistics say, bounds the time for which it can
-- outlive its client, and makes it durable. Only a warning tells the client that a commit is not replicated.
CREATE OR REPLACE FUNCTION coffer.configure() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('plan_cache_mode', 'force_generic_plan', true), set_config('jit', 'off', true),
    set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
    set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),
    set_config('max_parallel_workers_per_gather', '0', true),
    set_config('lock_timeout', '3s', true), set_config('idle_in_transaction_session_timeout', '15s', true),
    set_config('client_min_messages', 'warning', true);
  IF current_setting('synchronous_commit') IN ('off', 'local') THEN
    SET LOCAL synchronous_commit = on;
  END IF;
END $$;

-- usable reports whether a process that has seen a version may use the database without adopting it. The process that
-- handles a restore passes -1.
CREATE OR REPLACE FUNCTION coffer.usable(head coffer.head, seen bigint) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  IF head.server <> coffer.server() OR seen > head.version OR head.restored IS NOT NULL AND seen >= 0 THEN
    RETURN false;
  ELSIF seen >= head.adopted THEN
    RETURN true;
  END IF;
  RETURN NOT EXISTS (SELECT FROM coffer.gap WHERE versions @> seen);
END $$;

-- adopt returns the evidence of a restore that is yet to be handled, or ''. If only a process that has used the database
-- before could rule out a restore, and the caller can wait for one, it returns NULL.
CREATE OR REPLACE FUNCTION coffer.adopt(seen bigint, can_wait boolean) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  h coffer.head;
  evidence text;
  ahead bigint;
  moved boolean;
  deadline timestamptz; -- of an announced switchover
  announced boolean;
BEGIN
  PERFORM coffer.configure();
  SELECT * INTO STRICT h FROM coffer.head WHERE one FOR UPDATE;
  -- For nodes of release 0.4.0, which do not wait for the end of a restore by themselves.
  IF NOT EXISTS (SELECT FROM pg_index WHERE indrelid = 'coffer.kv'::regclass AND indisprimary) THEN
    RAISE no_data_found USING MESSAGE = 'a restore of the database is unfinished';
  END IF;
  SELECT bool_or(earlier <> latest AND '?' NOT IN (earlier, latest)) INTO moved
  FROM unnest(string_to_array(h.origin, ' '), string_to_array(coffer.origin(), ' ')) parts(earlier, latest);
  deadline := to_timestamp(substring(h.server FROM '^switchover ([0-9.]+)')::float8);
  announced := coalesce(clock_timestamp() < deadline, false);

  DELETE FROM coffer.gap WHERE versions @> seen; -- so that one loss is reported once
  IF FOUND OR seen > h.version THEN
    evidence := 'the database lacked commits that a node had seen';
  ELSIF h.server = coffer.server() THEN
    RETURN coalesce(h.restored, '');
  ELSIF NOT moved AND clock_timestamp() < deadline + interval '5 s' THEN
    -- The old primary commits nothing while a standby, whose clock may be behind, would trust the announcement.
    RAISE SQLSTATE '57S01' USING MESSAGE = 'the store is paused for a switchover, which is due by ' || date_trunc('second', deadline);
  ELSIF moved AND NOT h.synchronous AND NOT announced THEN
    evidence := 'the database had been restored, or had failed over without a synchronous standby';
  ELSIF moved AND seen = 0 THEN
    IF can_wait THEN
      RETURN NULL;
    END IF;
    evidence := 'the database had been restored, or had failed over while no node was running';
  END IF;
  -- The clock also passes the versions of lost adoptions.
  ahead := greatest(greatest(h.version, seen) + 1000000, extract(epoch FROM clock_timestamp()) * 1000000);
  IF evidence IS NULL THEN
    INSERT INTO coffer.gap VALUES (int8range(h.version + 1, ahead));
  ELSE
    h.restored := to_char(now() AT TIME ZONE 'UTC', '"at" YYYY-MM-DD HH24:MI:SS.MS "UTC", ') || evidence;
  END IF;
  UPDATE coffer.head
  SET version = ahead, adopted = ahead, server = coffer.server(), origin = coffer.origin(), restored = h.restored
  WHERE one;
  RETURN coalesce(h.restored, '');
END $$;

-- snapshot returns the transaction's read version, or -3 if the database must be adopted.
CREATE OR REPLACE FUNCTION coffer.snapshot(seen bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  h coffer.head;
BEGIN
  PERFORM coffer.configure();
  SELECT * INTO STRICT h FROM coffer.head WHERE one;
  RETURN CASE WHEN coffer.usable(h, seen) THEN h.version ELSE -3 END;
END $$;

-- read returns the rows of keys as part 0, and those of the nth range as part n. A negative limit reads in reverse.
-- Keys with the same k come together and in any order, so the result may have more rows than were asked for.
CREATE OR REPLACE FUNCTION coffer.read(keys bytea[], begins bytea[], ends bytea[], limits bigint[])
RETURNS TABLE (part bigint, key bytea, value bytea) LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF cardinality(keys) > 0 THEN
    RETURN QUERY SELECT 0::bigint, k || tail, v FROM coffer.kv
    WHERE k = ANY (ARRAY(SELECT coffer.k(wanted) FROM unnest(keys) wanted));
  END IF;
  IF 0 < ANY (limits) THEN
    RETURN QUERY SELECT n, page.* FROM unnest(begins, ends, limits) WITH ORDINALITY r(lo, hi, most, n), LATERAL (
      SELECT k || tail, v FROM coffer.kv
      WHERE k BETWEEN coffer.k(lo) AND coffer.k(hi) AND k || tail >= lo AND k || tail < hi
      ORDER BY k FETCH FIRST (abs(most)) ROWS WITH TIES) page
    WHERE most > 0;
  END IF;
  IF 0 > ANY (limits) THEN
    RETURN QUERY SELECT n, page.* FROM unnest(begins, ends, limits) WITH ORDINALITY r(lo, hi, most, n), LATERAL (
      SELECT k || tail, v FROM coffer.kv
      WHERE k BETWEEN coffer.k(lo) AND coffer.k(hi) AND k || tail >= lo AND k || tail < hi
      ORDER BY k DESC FETCH FIRST (abs(most)) ROWS WITH TIES) page
    WHERE most < 0;
  END IF;
END $$;

-- commit returns the commit version, or -1 for a conflict, -2 if the read version is too old, and -3 if the database
-- must be adopted. The new keys are those that the transaction has read as absent.
CREATE OR REPLACE PROCEDURE coffer.commit(
  OUT result bigint, seen bigint, read_version bigint, reads coffer.spans, writes coffer.spans,
  clear_begins bytea[], clear_ends bytea[], new_keys bytea[], new_values bytea[], set_keys bytea[], set_values bytea[],
  stamp_keys bytea[], stamp_values bytea[], key_offsets bigint[], value_offsets bigint[],
  add_keys bytea[], operands bytea[]
) LANGUAGE plpgsql AS $$
DECLARE
  h coffer.head;
  key bytea;
  stamped_keys coffer.span[] := '{}';
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  END IF;
  PERFORM coffer.configure();
  SELECT * INTO STRICT h FROM coffer.head WHERE one FOR UPDATE;
  IF NOT coffer.usable(h, seen) THEN
    result := -3;
  ELSIF read_version < h.version AND NOT isempty(reads) THEN
    SELECT CASE WHEN count(*) < h.version - read_version THEN -2 WHEN bool_or(written && reads OR stamped && reads) THEN -1 END
    INTO result FROM coffer.log WHERE version > read_version;
  END IF;
  IF result < 0 THEN
    ROLLBACK;
    RETURN;
  END IF;
  result := h.version + 1;

  IF cardinality(clear_begins) > 0 THEN
    -- OFFSET keeps the planner from scanning the table once for all ranges.
    DELETE FROM coffer.kv WHERE ctid = ANY (ARRAY(
      SELECT address FROM unnest(clear_begins, clear_ends) r(lo, hi), LATERAL (
        SELECT ctid AS address FROM coffer.kv
        WHERE k BETWEEN coffer.k(lo) AND coffer.k(hi) AND k || tail >= lo AND k || tail < hi OFFSET 0) cleared));
  END IF;
  IF cardinality(new_keys) > 0 THEN
    INSERT INTO coffer.kv SELECT coffer.k(a), coffer.tail_digest(a), coffer.tail(a), b FROM unnest(new_keys, new_values) r(a, b);
  END IF;
  IF cardinality(set_keys) > 0 THEN
    INSERT INTO coffer.kv SELECT coffer.k(a), coffer.tail_digest(a), coffer.tail(a), b FROM unnest(set_keys, set_values) r(a, b)
    ON CONFLICT (k, tail_digest) DO UPDATE SET v = excluded.v;
  END IF;
  FOR i IN 1..cardinality(stamp_keys) LOOP
    key := coffer.stamp(stamp_keys[i], key_offsets[i], result);
    stamped_keys[i] := coffer.span(key, key, '[]');
    INSERT INTO coffer.kv
    VALUES (coffer.k(key), coffer.tail_digest(key), coffer.tail(key), coffer.stamp(stamp_values[i], value_offsets[i], result))
    ON CONFLICT (k, tail_digest) DO UPDATE SET v = excluded.v;
  END LOOP;
  FOR i IN 1..cardinality(add_keys) LOOP
    key := add_keys[i];
    INSERT INTO coffer.kv VALUES (coffer.k(key), coffer.tail_digest(key), coffer.tail(key), operands[i])
    ON CONFLICT (k, tail_digest) DO UPDATE SET v = coffer.add(kv.v, excluded.v);
  END LOOP;

  INSERT INTO coffer.log VALUES (result, now(), writes, coffer.spans(VARIADIC stamped_keys));
  IF result % 64 = 0 THEN
    DELETE FROM coffer.log
    WHERE version < (SELECT version FROM coffer.log WHERE committed > now() - interval '15 s' ORDER BY version LIMIT 1);
  END IF;
  UPDATE coffer.head SET version = result, synchronous = current_setting('synchronous_standby_names') <> '' WHERE one;
  COMMIT;
END $$;

COMMENT ON FUNCTION coffer.adopt IS 'revision 004';
