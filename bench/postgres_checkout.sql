-- The checkout on top of postgres.sql. Each call is one function in one
-- transaction. It changes the wallet first and the code's hot balance row last,
-- so that calls cannot deadlock and hold the hot lock only for the commit.
--
-- The functions are specialized for the workload: a cart has one code and one
-- wallet, and a revision changes only their amounts. "Once per customer" is a
-- primary key. Wallets have no grants, and failed guesses are not counted.
CREATE TABLE code (
  name    text PRIMARY KEY,
  id      int  GENERATED ALWAYS AS IDENTITY,
  budget  int  NOT NULL,
  buckets int  NOT NULL,
  ends    timestamptz NOT NULL DEFAULT 'infinity'
);

CREATE TABLE code_use (
  code     int  NOT NULL,
  customer text NOT NULL,
  cart     text NOT NULL,
  PRIMARY KEY (code, customer)
);

CREATE TABLE cart (
  key      text   PRIMARY KEY,
  revision bigint NOT NULL,
  request  bytea  NOT NULL,                  -- hash of the revision
  code     int    NOT NULL,
  customer text   NOT NULL,
  state    "char" NOT NULL DEFAULT 'R',      -- as in hold
  payment  text   NOT NULL DEFAULT ''
) WITH (fillfactor = 70);

-- Takes no lock and writes nothing, so it does not wait for the disk.
CREATE FUNCTION check_code(o text, typed text, who text, route int) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE funds bigint;
BEGIN
  SELECT b.available INTO funds FROM coffer_bench.code c
    JOIN coffer_bench.balance b ON b.budget = c.budget AND b.bucket = route % c.buckets
    WHERE c.name = typed AND c.ends > now()
      AND NOT EXISTS (SELECT FROM coffer_bench.code_use u WHERE u.code = c.id AND u.customer = who AND u.cart <> o);
  RETURN CASE WHEN NOT FOUND THEN 'CODE_REFUSED' WHEN funds = 0 THEN 'INSUFFICIENT_BUDGET' ELSE 'done' END;
END $$;

-- Changes a hold's amount in place. The caller has locked its cart.
CREATE FUNCTION adjust(k text, rev bigint, a bigint, ttl interval) RETURNS void LANGUAGE plpgsql AS $$
DECLARE x record;
BEGIN
  SELECT id, budget, bucket, a - amount AS more INTO STRICT x FROM coffer_bench.hold WHERE key = k AND state = 'R';
  UPDATE coffer_bench.hold SET amount = a, due = greatest(due, now() + ttl) WHERE id = x.id;
  PERFORM coffer_bench.note(x.id, 'R', rev::text, x.budget, x.bucket, x.more, 'adjusted');
  UPDATE coffer_bench.balance SET available = available - x.more, held = held + x.more
    WHERE budget = x.budget AND bucket = x.bucket AND available >= x.more;
  IF NOT FOUND THEN RAISE EXCEPTION USING ERRCODE = 'CB001', MESSAGE = 'INSUFFICIENT_BUDGET'; END IF;
END $$;

CREATE FUNCTION hold_order(o text, rev bigint, q bytea, typed text, who text, route int,
  discount bigint, wallet int, credit bigint, ttl interval) RETURNS text LANGUAGE plpgsql AS $$
DECLARE c record; x record;
BEGIN
  SELECT id, budget, buckets INTO c FROM coffer_bench.code WHERE name = typed AND ends > now();
  IF NOT FOUND THEN RETURN 'CODE_REFUSED'; END IF;
  INSERT INTO coffer_bench.cart AS stored (key, revision, request, code, customer) VALUES (o, rev, q, c.id, who)
    ON CONFLICT (key) DO UPDATE SET revision = rev, request = q WHERE stored.revision < rev AND stored.state = 'R'
    RETURNING xmax = 0 AS inserted INTO x;
  IF NOT FOUND THEN
    RETURN (SELECT CASE WHEN revision > rev THEN 'STALE_REVISION' WHEN revision < rev THEN 'ILLEGAL_STATE'
      WHEN request = q THEN 'replayed' ELSE 'IDEMPOTENCY_CONFLICT' END FROM coffer_bench.cart WHERE key = o);
  END IF;
  IF NOT x.inserted THEN
    PERFORM coffer_bench.adjust(o || '/credit', rev, credit, ttl);
    PERFORM coffer_bench.adjust(o || '/code', rev, discount, ttl);
    RETURN 'done';
  END IF;
  INSERT INTO coffer_bench.code_use VALUES (c.id, who, o) ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    DELETE FROM coffer_bench.cart WHERE key = o;
    RETURN 'CODE_REFUSED';
  END IF;
  ttl := ttl + interval '10 s'; -- a prompt revision then leaves the indexed column alone, and is a HOT update
  PERFORM coffer_bench.reserve(o || '/credit', '', wallet, 0, credit, ttl);
  RETURN coffer_bench.reserve(o || '/code', '', c.budget, route % c.buckets, discount, ttl);
END $$;

-- Commits (C) or releases (L) a revision.
CREATE FUNCTION settle_order(o text, rev bigint, target "char", pay text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE x record;
BEGIN
  UPDATE coffer_bench.cart SET state = target, payment = pay
    WHERE key = o AND revision = rev AND state = 'R' RETURNING code, customer INTO x;
  IF NOT FOUND THEN
    RETURN coalesce((SELECT CASE WHEN revision <> rev THEN 'STALE_REVISION'
      WHEN state = target AND payment = pay THEN 'replayed' ELSE 'ILLEGAL_STATE' END
      FROM coffer_bench.cart WHERE key = o), 'RESERVATION_NOT_FOUND');
  END IF;
  IF target = 'L' THEN DELETE FROM coffer_bench.code_use WHERE code = x.code AND customer = x.customer; END IF;
  PERFORM coffer_bench.settle(o || '/credit', target, '');
  RETURN coffer_bench.settle(o || '/code', target, '');
END $$;

-- Refunds the whole order, which returns the customer's use of the code.
CREATE FUNCTION refund_order(o text, r text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  discount bigint := (SELECT amount FROM coffer_bench.hold WHERE key = o || '/code');
  credit bigint := (SELECT amount FROM coffer_bench.hold WHERE key = o || '/credit');
  outcome text := coffer_bench.refund(o || '/credit', r, credit);
BEGIN
  IF outcome <> 'done' THEN RETURN outcome; END IF;
  DELETE FROM coffer_bench.code_use WHERE (code, customer) = (SELECT code, customer FROM coffer_bench.cart WHERE key = o);
  RETURN coffer_bench.refund(o || '/code', r, discount);
END $$;
