-- The storefront on top of postgres_checkout.sql, with the same order of locks.
-- Each call is one function in one transaction.
--
-- The functions are specialized for the workload: a cart has one code for a
-- percentage and one wallet, and no taxes. It keeps only its last revision, and
-- cannot be paid once it has expired. An exhausted campaign fails the call.
ALTER TABLE code ADD percent int NOT NULL DEFAULT 0;

CREATE TABLE wallet (
  customer text PRIMARY KEY,
  budget   int  NOT NULL
);

-- The cart expires as a whole, so a renewal writes this row and no hold.
CREATE TABLE shown_cart (
  key        text     PRIMARY KEY,
  revision   bigint   NOT NULL,
  customer   text     NOT NULL,
  code       int,                            -- null without a discount
  line_ids   text[]   NOT NULL,
  quantities bigint[] NOT NULL,
  prices     bigint[] NOT NULL,
  discount   bigint   NOT NULL,
  credit     bigint   NOT NULL,
  due        bigint   NOT NULL,
  ends       timestamptz NOT NULL,
  state      "char"   NOT NULL DEFAULT 'R',  -- as in hold
  payment    text     NOT NULL DEFAULT ''
) WITH (fillfactor = 70);
CREATE INDEX shown_cart_ends ON shown_cart (ends) WHERE state = 'R';

-- Makes a hold that has the amount "held" have the amount "wanted".
CREATE FUNCTION set_hold(k text, rev bigint, b int, s int, held bigint, wanted bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF held = wanted THEN RETURN; END IF;

  IF held = 0 THEN
    IF coffer_bench.reserve(k, '', b, s, wanted, interval '100 years') = 'done' THEN RETURN; END IF;
  END IF;

  PERFORM coffer_bench.adjust(k, rev, wanted, interval '0');
END $$;

-- Prices a cart, and holds its discount and store credit. A null ttl means 15 minutes.
CREATE FUNCTION hold_cart(o text, who text, typed text, route int, ids text[], units bigint[], amounts bigint[], ttl interval,
  OUT outcome text, OUT rev bigint, OUT to_pay bigint) LANGUAGE plpgsql AS $$
DECLARE
  x coffer_bench.shown_cart; c record; w record;
  total bigint := 0; price bigint; off bigint; spend bigint; changed boolean;
  until timestamptz := now() + coalesce(ttl, interval '15 min');
BEGIN
  outcome := 'done'; rev := 0; to_pay := 0;

  -- Unlike a row lock, this lock orders the calls on a cart without a write.
  PERFORM pg_advisory_xact_lock(hashtextextended(o, 0));
  SELECT * INTO x FROM coffer_bench.shown_cart WHERE key = o;
  IF x.state = 'C' THEN
    outcome := 'ORDER_PAID';
    RETURN;
  END IF;

  -- An expired cart begins again, and its old holds make room for new ones.
  IF x.state = 'E' THEN
    UPDATE coffer_bench.hold SET key = key || '/' || id WHERE key IN (o || '/credit', o || '/code');
    UPDATE coffer_bench.shown_cart SET state = 'R', code = NULL, discount = 0, credit = 0, line_ids = '{}' WHERE key = o RETURNING * INTO x;
  END IF;

  FOREACH price IN ARRAY amounts LOOP total := total + price; END LOOP;

  SELECT k.id, k.budget, k.buckets, k.percent INTO c FROM coffer_bench.code k WHERE k.name = typed AND k.ends > now()
    AND NOT EXISTS (SELECT FROM coffer_bench.code_use u WHERE u.code = k.id AND u.customer = who AND u.cart <> o);
  IF x.code IS DISTINCT FROM c.id THEN
    IF x.code IS NOT NULL THEN DELETE FROM coffer_bench.code_use WHERE code = x.code AND customer = x.customer; END IF;
    IF c.id IS NOT NULL THEN INSERT INTO coffer_bench.code_use VALUES (c.id, who, o); END IF;
  END IF;
  off := coalesce(total * c.percent / 100, 0);

  -- The cart may spend what it already holds.
  SELECT b.budget, b.available INTO w FROM coffer_bench.wallet
    JOIN coffer_bench.balance b ON b.budget = wallet.budget AND b.bucket = 0 WHERE customer = who;
  spend := least(coalesce(w.available, 0) + coalesce(x.credit, 0), total - off);
  to_pay := total - off - spend;

  changed := (x.line_ids, x.quantities, x.prices, x.code, x.discount, x.credit) IS DISTINCT FROM (ids, units, amounts, c.id, off, spend);
  rev := coalesce(x.revision, 0) + changed::int;

  -- A reload writes nothing, and so does not wait for the disk, unless it gains time. Without a ttl, that takes a minute.
  IF until <= x.ends OR ttl IS NULL AND until < x.ends + interval '1 min' THEN
    IF NOT changed THEN RETURN; END IF;
    until := x.ends;
  END IF;

  IF x.key IS NULL THEN
    INSERT INTO coffer_bench.shown_cart VALUES (o, rev, who, c.id, ids, units, amounts, off, spend, to_pay, until);
  ELSE
    UPDATE coffer_bench.shown_cart SET revision = rev, code = c.id, line_ids = ids, quantities = units, prices = amounts,
      discount = off, credit = spend, due = to_pay, ends = until WHERE key = o AND state = 'R';
    IF NOT FOUND THEN RAISE EXCEPTION 'cart % was paid or expired during the call', o; END IF;
  END IF;

  PERFORM coffer_bench.set_hold(o || '/credit', rev, w.budget, 0, coalesce(x.credit, 0), spend);
  PERFORM coffer_bench.set_hold(o || '/code', rev, c.budget, route % c.buckets, coalesce(x.discount, 0), off);
END $$;

-- Spends the holds of a revision, if the payment covers what is due.
CREATE FUNCTION pay_cart(o text, rev bigint, pay text, paid bigint) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  UPDATE coffer_bench.shown_cart SET state = 'C', payment = pay WHERE key = o AND revision = rev AND state = 'R' AND due <= paid;
  IF NOT FOUND THEN
    RETURN coalesce((SELECT CASE WHEN revision <> rev THEN 'STALE_REVISION' WHEN state = 'R' THEN 'PAYMENT_TOO_LOW'
      WHEN payment = pay THEN 'replayed' ELSE 'ILLEGAL_STATE' END FROM coffer_bench.shown_cart WHERE key = o), 'RESERVATION_NOT_FOUND');
  END IF;

  PERFORM coffer_bench.settle(o || '/credit', 'C', '');
  PERFORM coffer_bench.settle(o || '/code', 'C', '');
  RETURN 'done';
END $$;

-- Expires up to n overdue carts, and returns their number. It changes each balance row once, and the hot rows last.
CREATE FUNCTION lapse_carts(n int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE carts text[]; x record;
BEGIN
  carts := ARRAY(SELECT key FROM coffer_bench.shown_cart WHERE state = 'R' AND ends < now() ORDER BY ends LIMIT n FOR UPDATE SKIP LOCKED);
  IF carts = '{}' THEN RETURN 0; END IF;

  FOR x IN UPDATE coffer_bench.shown_cart SET state = 'E' WHERE key = ANY (carts) RETURNING code, customer LOOP
    DELETE FROM coffer_bench.code_use WHERE code = x.code AND customer = x.customer;
  END LOOP;

  FOR x IN
    WITH holds AS (
      UPDATE coffer_bench.hold SET state = 'E'
        WHERE key = ANY (ARRAY(SELECT cart || benefit FROM unnest(carts) cart, unnest('{/credit,/code}'::text[]) benefit))
        RETURNING id, key LIKE '%/code' AS hot, budget, bucket, amount
    ), entries AS (
      INSERT INTO coffer_bench.entry (hold, kind, budget, bucket, amount) SELECT id, 'E', budget, bucket, amount FROM holds
        RETURNING id, hold, budget, amount
    ), events AS (
      INSERT INTO coffer_bench.outbox (entry, event, payload)
        SELECT id, 'expired', jsonb_build_object('hold', hold, 'budget', budget, 'amount', amount) FROM entries
    )
    SELECT budget, bucket, sum(amount)::bigint AS amount FROM holds GROUP BY hot, budget, bucket ORDER BY hot, budget, bucket
  LOOP
    UPDATE coffer_bench.balance SET held = held - x.amount, available = available + x.amount WHERE budget = x.budget AND bucket = x.bucket;
  END LOOP;

  RETURN cardinality(carts);
END $$;

-- Returns one row per inconsistency.
CREATE FUNCTION audit_carts() RETURNS TABLE (problem text) LANGUAGE sql AS $$
  SELECT format('cart %s differs from its holds', c.key) FROM coffer_bench.shown_cart c
    LEFT JOIN coffer_bench.hold d ON d.key = c.key || '/code'
    LEFT JOIN coffer_bench.hold w ON w.key = c.key || '/credit'
    WHERE (c.discount, c.credit) <> (coalesce(d.amount, 0), coalesce(w.amount, 0)) OR d.state <> c.state OR w.state <> c.state
  UNION ALL
  SELECT format('cart %s does not add up', key) FROM coffer_bench.shown_cart
    WHERE discount + credit + due <> (SELECT sum(price) FROM unnest(prices) price)
  UNION ALL
  SELECT format('cart %s differs from the uses of its code', c.key) FROM coffer_bench.shown_cart c
    LEFT JOIN coffer_bench.code_use u ON u.cart = c.key
    WHERE u.code IS DISTINCT FROM CASE WHEN c.state <> 'E' THEN c.code END
$$;
