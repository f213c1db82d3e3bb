/**
 * Tracks the last time at which Redis may have lost writes that it had already acknowledged.
 *
 * A crash can lose the last second of writes, a failover loses whatever the replica hadn't received, and a restore
 * loses everything since the backup. A job from before that time may have sent a request to Proxmox that we no longer
 * have a record of, so the job checks the cluster before it sends anything.
 *
 * Redis generates a new `run_id` every time it starts. We store the last `run_id` that we saw along with the data, so a
 * different one means that there was a restart or a failover.
 *
 * A loss has these consequences:
 * - A job that was ordered before it searches the cluster for its own requests, until 30 seconds after the loss (5
 *   minutes for the reboot or shutdown of a node). This requires the clocks of Redis and of Quorum's hosts to agree.
 * - A job that has lost all its steps is planned again, unless its worker's `findsOwnChange` finds the change. The new
 *   plan may mistake the job's own change for someone else's, and then fail or ask for a new confirmation.
 * - A process that reconnects to Redis while it handles an event, a job or a delivery handles that item again.
 * - The web chat restarts its sequence numbers from the time of the loss, so that open pages miss no message.
 * - Any running process that has seen an audit entry which is now missing reports the loss. If no such process is left,
 *   the loss only shows against the signatures that are saved daily.
 *
 * record-monitor.ts finds single records that are missing or have reverted. For a new collection, use `SealedHash`,
 * which registers its records there.
 */
import type { Redis } from './redis.ts'

/**
 * Returns the key that holds `RUN_ID TIME`: the server last seen with this data, and the time of the last possible
 * loss.
 */
export const lossKey = (prefix: string): string => `${prefix}:data-loss`

/**
 * The Lua function that implements `readLossTime`. It is exported so that other scripts can include it.
 *
 * If the key names the current server, the function returns the stored time. If it names another server, Redis has
 * restarted, so it stores and returns the current time. If the key is missing, this is a new installation and it stores
 * 0.
 */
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

/**
 * Returns the last time at which Redis may have lost data, through a restart, a failover or a loss reported with
 * `recordLoss`. The time is in milliseconds on the Redis server's clock, and 0 means never.
 */
export async function readLossTime(redis: Redis, prefix: string): Promise<number> {
  return Number(await redis.eval(`${lossTimeLua} return readLossTime(KEYS[1])`, 1, lossKey(prefix)))
}

/** Records that data was lost while the server kept running, which the `run_id` wouldn't reveal. */
export async function recordLoss(redis: Redis, prefix: string): Promise<void> {
  // No server has the `run_id` 0, so the following read treats this as a restart and stores the current time.
  await redis.set(lossKey(prefix), '0 0')
  await readLossTime(redis, prefix)
}

/**
 * Returns a function that checks whether the client has reconnected since this call. If it has, writes from before the
 * reconnect may have been lost even though later ones were stored.
 */
export function watchReconnect(redis: Redis): () => boolean {
  // ioredis creates a new socket (`stream`) for each connection attempt.
  const { stream } = redis
  return () => redis.stream !== stream
}
