/**
 * Dates the last moment at which Redis may have lost writes that it had confirmed.
 *
 * A crash can lose the last second, a failover what the replica had not received, and a restore everything since the
 * backup. A job from before that moment may have sent a request of which no record is left, so it searches the cluster
 * before it sends anything. See "When Redis loses data" in docs/develop/architecture.md.
 *
 * Redis takes a new `run_id` at each start. The last one that was seen is stored with the data, so a different one
 * reveals a restart or a failover.
 */
import type { Redis } from './redis.ts'

/** Holds the `run_id` of the server that was last seen with this data, and the time of the last possible loss. */
export const lossKey = (prefix: string): string => `${prefix}:data-loss`

/** The Lua function behind `readLossTime`, which other scripts include too. */
export const lossTimeLua = `
local function readLossTime(key)
  -- Some hosted services name no run_id or refuse INFO. They count as one server that never restarts.
  local info = redis.pcall('INFO', 'server')
  local server = type(info) == 'string' and string.match(info, 'run_id:(%x+)') or '1'
  local time = redis.call('TIME')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  local known, at = string.match(redis.call('MGET', key)[1] or '', '^(%x+) (%d+)$')
  if known == server and tonumber(at) <= now then return tonumber(at) end
  at = known and now or 0
  redis.call('SET', key, string.format('%s %.0f', server, at))
  return at
end`

/** When Redis may last have lost data, by a restart, a failover or `recordLoss`. Milliseconds on its clock; 0: never. */
export async function readLossTime(redis: Redis, prefix: string): Promise<number> {
  return Number(await redis.eval(`${lossTimeLua} return readLossTime(KEYS[1])`, 1, lossKey(prefix)))
}

/** Records a loss of data that was deleted while the server kept running. */
export async function recordLoss(redis: Redis, prefix: string): Promise<void> {
  // No server has the run_id 0, so the next read takes this for a restart.
  await redis.set(lossKey(prefix), '0 0')
  await readLossTime(redis, prefix)
}

/** Returns a function that says whether the connection was replaced since. If so, earlier writes may be lost and later ones not. */
export function watchReconnect(redis: Redis): () => boolean {
  const { stream } = redis
  return () => redis.stream !== stream
}
