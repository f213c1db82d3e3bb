import { setTimeout as delay } from 'node:timers/promises'
import { loadConfig, loadKey, readEnvironment } from '../../config.ts'
import { refuseNewerFormat } from '../../engine/store/format.ts'
import { RecordCrypto } from '../../engine/store/record-crypto.ts'
import { connect, waitUntilConnected } from '../../engine/store/redis.ts'
import { refuseOldServer } from '../../engine/store/redis-info.ts'
import { CliError } from '../cli-error.ts'

const answerTimeoutMs = 3000

/**
 * Connects to Redis for a command that does one thing and ends. The caller disconnects.
 * @throws CliError if Redis does not answer within 3 s
 */
export async function openRedis() {
  const { redis: address, dataDir } = readEnvironment()
  if (!address) throw new CliError('REDIS_URL is not set: give the address of the Redis that the bot uses.')

  const config = loadConfig({ role: 'tool' })
  const redis = connect(address, 'request', () => {})

  const timeout = delay(answerTimeoutMs, 'timed-out', { ref: false })
  if ((await Promise.race([waitUntilConnected(redis), timeout])) === 'timed-out') {
    redis.disconnect()
    throw new CliError('Redis does not answer at REDIS_URL. Nothing was changed.')
  }

  await refuseOldServer(redis)
  await refuseNewerFormat(redis, config.redis.prefix)

  const key = loadKey({ dataDir })
  return { config, redis, recordCrypto: new RecordCrypto(key), key, dataDir }
}
