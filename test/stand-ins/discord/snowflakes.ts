/** Generates IDs in Discord's "snowflake" format for the fake Discord server. */

const DISCORD_EPOCH_MS = 1_420_070_400_000n

/**
 * Returns an ID generator. Each ID has the milliseconds since 2015 followed by a 22-bit counter, so later IDs are
 * larger.
 */
export function createSnowflakes(now: () => number): () => string {
  let count = 0
  return () => {
    count += 1
    return (((BigInt(Math.floor(now())) - DISCORD_EPOCH_MS) << 22n) | BigInt(count & 0x3f_ffff)).toString()
  }
}
