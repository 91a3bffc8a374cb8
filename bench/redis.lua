-- One reserve: idempotency check, balance check, hold, expiry index and ledger entry.
-- KEYS: budget, order, expiry index, ledger. ARGV: amount in minor units, TTL in seconds.
if redis.call('GET', KEYS[2]) then return 'REPLAYED' end
local amount = tonumber(ARGV[1])
if tonumber(redis.call('HGET', KEYS[1], 'available')) < amount then return 'INSUFFICIENT_BUDGET' end
redis.call('HINCRBY', KEYS[1], 'available', -amount)
redis.call('HINCRBY', KEYS[1], 'reserved', amount)
redis.call('SET', KEYS[2], 'RESERVED')
redis.call('ZADD', KEYS[3], redis.call('TIME')[1] + ARGV[2], KEYS[2])
redis.call('XADD', KEYS[4], '*', 'order', KEYS[2], 'amount', amount)
return 'RESERVED'
