-- The storefront on top of postgres_checkout.sql, with the same order of locks.
-- Each call is one function in one transaction.
--
-- The functions are specialized for the workload: a cart has one code for a
-- percentage, one sale for free shipping, at most one wallet, and one tax rate
-- for its goods, whose shares of the discount need no rounding. It keeps only
-- its last revision, and cannot be paid once it has expired. A hold fails if
-- another has just taken the last funds of its campaign.
ALTER TABLE code ADD percent int NOT NULL DEFAULT 0;

CREATE TABLE sale (
  tag     text PRIMARY KEY,
  budget  int  NOT NULL,
  buckets int  NOT NULL
);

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
  shipping   bigint   NOT NULL,              -- what the sale pays
  tax        bigint   NOT NULL,
  wallet     int,                            -- null if the customer has none
  credit     bigint   NOT NULL,
  due        bigint   NOT NULL,
  ends       timestamptz NOT NULL,
  state      "char"   NOT NULL DEFAULT 'R',  -- as in hold
  payment    text     NOT NULL DEFAULT ''
) WITH (fillfactor = 70);
-- Only a query on "ends" implies the second condition. Without it, plans from when the table was empty would find an open
-- cart by scanning this whole index.
CREATE INDEX shown_cart_ends ON shown_cart (ends) WHERE state = 'R' AND ends IS NOT NULL;

-- Makes a hold that has the amount "held" have the amount "wanted".
CREATE FUNCTION set_hold(k text, rev bigint, b int, s int, held bigint, wanted bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF held = wanted THEN RETURN; END IF;

  IF held = 0 THEN
    IF coffer_bench.reserve(k, '', b, s, wanted, interval '100 years') = 'done' THEN RETURN; END IF;
  END IF;

  PERFORM coffer_bench.adjust(k, rev, wanted, interval '0');
END $$;

-- Prices a cart, whose own holds count as available. The planner inlines it, so a view is one prepared query without a lock.
-- "taxed" has the price of each line of goods, and "rate" their tax in millionths. Each line's tax is rounded half up.
CREATE FUNCTION price_cart(o text, who text, typed text, tagged text, route int, goods bigint, post bigint, taxed bigint[], rate bigint)
  RETURNS TABLE (code int, campaign int, bucket int, discount bigint, sale int, sale_bucket int, shipping bigint,
    tax bigint, wallet int, credit bigint, due bigint) LANGUAGE sql STABLE AS $$
  SELECT c.id, c.budget, c.bucket, d.discount, s.budget, s.bucket, d.shipping, v.tax, w.budget, t.credit, n.open - t.credit
  FROM (SELECT) one
  LEFT JOIN coffer_bench.shown_cart x ON x.key = o AND x.state = 'R'
  LEFT JOIN LATERAL (
    SELECT k.id, k.budget, b.bucket, goods * k.percent / 100 AS amount FROM coffer_bench.code k
      JOIN coffer_bench.balance b ON b.budget = k.budget AND b.bucket = route % k.buckets
      WHERE k.name = typed AND k.ends > now() AND b.available + coalesce(x.discount, 0) >= goods * k.percent / 100
        AND NOT EXISTS (SELECT FROM coffer_bench.code_use u WHERE u.code = k.id AND u.customer = who AND u.cart <> o)
  ) c ON true
  LEFT JOIN LATERAL (
    SELECT k.budget, b.bucket FROM coffer_bench.sale k
      JOIN coffer_bench.balance b ON b.budget = k.budget AND b.bucket = route % k.buckets
      WHERE k.tag = tagged AND b.available + coalesce(x.shipping, 0) >= post
  ) s ON true
  LEFT JOIN (
    SELECT b.budget, b.available FROM coffer_bench.wallet k
      JOIN coffer_bench.balance b ON b.budget = k.budget AND b.bucket = 0 WHERE k.customer = who
  ) w ON true,
  LATERAL (SELECT coalesce(c.amount, 0) AS discount, CASE WHEN s.budget IS NULL THEN 0 ELSE post END AS shipping) d,
  LATERAL (SELECT sum((((price - price * d.discount / goods) * rate + 500000) / 1000000)::int) AS tax FROM unnest(taxed) price) v,
  LATERAL (SELECT goods + post - d.discount - d.shipping + v.tax AS open) n,
  LATERAL (SELECT least(coalesce(w.available, 0) + coalesce(x.credit, 0), n.open) AS credit) t
$$;

-- Prices a cart, and holds its discounts and store credit. A null ttl means 15 minutes.
CREATE FUNCTION hold_cart(o text, who text, typed text, tagged text, route int, goods bigint, post bigint, taxed bigint[], rate bigint,
  ids text[], units bigint[], amounts bigint[], ttl interval, OUT outcome text, OUT rev bigint, OUT to_pay bigint) LANGUAGE plpgsql AS $$
DECLARE
  x coffer_bench.shown_cart; p record; changed boolean;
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
    UPDATE coffer_bench.hold SET key = key || '/' || id WHERE key IN (o || '/credit', o || '/code', o || '/sale');
    UPDATE coffer_bench.shown_cart SET state = 'R', code = NULL, discount = 0, shipping = 0, credit = 0, line_ids = '{}'
      WHERE key = o RETURNING * INTO x;
  END IF;

  SELECT * INTO p FROM coffer_bench.price_cart(o, who, typed, tagged, route, goods, post, taxed, rate);
  to_pay := p.due;

  IF x.code IS DISTINCT FROM p.code THEN
    IF x.code IS NOT NULL THEN DELETE FROM coffer_bench.code_use WHERE code = x.code AND customer = x.customer; END IF;
    IF p.code IS NOT NULL THEN INSERT INTO coffer_bench.code_use VALUES (p.code, who, o); END IF;
  END IF;

  changed := (x.line_ids, x.quantities, x.prices, x.code, x.discount, x.shipping, x.tax, x.credit)
    IS DISTINCT FROM (ids, units, amounts, p.code, p.discount, p.shipping, p.tax, p.credit);
  rev := coalesce(x.revision, 0) + changed::int;

  -- A reload writes nothing, and so does not wait for the disk, unless it gains time. Without a ttl, that takes a minute.
  IF until <= x.ends OR ttl IS NULL AND until < x.ends + interval '1 min' THEN
    IF NOT changed THEN RETURN; END IF;
    until := x.ends;
  END IF;

  IF x.key IS NULL THEN
    INSERT INTO coffer_bench.shown_cart
      VALUES (o, rev, who, p.code, ids, units, amounts, p.discount, p.shipping, p.tax, p.wallet, p.credit, to_pay, until);
  ELSE
    UPDATE coffer_bench.shown_cart SET revision = rev, code = p.code, line_ids = ids, quantities = units, prices = amounts,
      discount = p.discount, shipping = p.shipping, tax = p.tax, wallet = p.wallet, credit = p.credit, due = to_pay, ends = until
      WHERE key = o AND state = 'R';
    IF NOT FOUND THEN RAISE EXCEPTION 'cart % was paid or expired during the call', o; END IF;
  END IF;

  IF p.wallet IS NOT NULL THEN
    PERFORM coffer_bench.set_hold(o || '/credit', rev, p.wallet, 0, coalesce(x.credit, 0), p.credit);
  END IF;
  PERFORM coffer_bench.set_hold(o || '/code', rev, p.campaign, p.bucket, coalesce(x.discount, 0), p.discount);
  PERFORM coffer_bench.set_hold(o || '/sale', rev, p.sale, p.sale_bucket, coalesce(x.shipping, 0), p.shipping);
END $$;

-- Spends the holds of a revision, if the payment covers what is due.
CREATE FUNCTION pay_cart(o text, rev bigint, pay text, paid bigint) RETURNS text LANGUAGE plpgsql AS $$
DECLARE has_wallet boolean;
BEGIN
  UPDATE coffer_bench.shown_cart SET state = 'C', payment = pay WHERE key = o AND revision = rev AND state = 'R' AND due <= paid
    RETURNING wallet IS NOT NULL INTO has_wallet;
  IF NOT FOUND THEN
    RETURN coalesce((SELECT CASE WHEN revision <> rev THEN 'STALE_REVISION' WHEN state = 'R' THEN 'PAYMENT_TOO_LOW'
      WHEN payment = pay THEN 'replayed' ELSE 'ILLEGAL_STATE' END FROM coffer_bench.shown_cart WHERE key = o), 'RESERVATION_NOT_FOUND');
  END IF;

  IF has_wallet THEN PERFORM coffer_bench.settle(o || '/credit', 'C', ''); END IF;
  PERFORM coffer_bench.settle(o || '/code', 'C', '');
  PERFORM coffer_bench.settle(o || '/sale', 'C', '');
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
        WHERE key = ANY (ARRAY(SELECT cart || benefit FROM unnest(carts) cart, unnest('{/credit,/code,/sale}'::text[]) benefit))
        RETURNING id, CASE right(key, 5) WHEN '/code' THEN 1 WHEN '/sale' THEN 2 ELSE 0 END AS hot, budget, bucket, amount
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
    LEFT JOIN coffer_bench.hold s ON s.key = c.key || '/sale'
    WHERE (c.discount, c.shipping, c.credit) <> (coalesce(d.amount, 0), coalesce(s.amount, 0), coalesce(w.amount, 0))
      OR d.state <> c.state OR s.state <> c.state OR w.state <> c.state
  UNION ALL
  SELECT format('cart %s does not add up', key) FROM coffer_bench.shown_cart
    WHERE discount + shipping + credit + due <> tax + (SELECT sum(price) FROM unnest(prices) price)
  UNION ALL
  SELECT format('cart %s differs from the uses of its code', c.key) FROM coffer_bench.shown_cart c
    LEFT JOIN coffer_bench.code_use u ON u.cart = c.key
    WHERE u.code IS DISTINCT FROM CASE WHEN c.state <> 'E' THEN c.code END
$$;
