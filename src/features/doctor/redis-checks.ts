/** The checks of `doctor` for Redis, which holds all jobs: its version, persistence, eviction and who can reach it. */
import type { RedisAddress } from '../../config/redis-url.ts'
import { shellLine } from '../../core/shell.ts'
import type { RedisLook } from '../../engine/store/redis-look.ts'
import { type Found, reason, result, type Say } from './say.ts'

/** The oldest version that BullMQ supports. */
const oldestVersion = { major: 6, minor: 2 }

/**
 * @param isLocal whether Redis runs on this machine
 * @param inspect reads its `INFO` and its configuration
 */
export async function redisChecks(
  address: RedisAddress | undefined,
  isLocal: boolean,
  inspect: () => Promise<RedisLook>,
  say: Say,
): Promise<Found[]> {
  if (!address) return [result('unknown', 'Redis', say('redisUnset'), 'quorum start')]
  const access = checkAccess(address, { isLocal }, say)

  try {
    const { info, config } = await inspect()
    const checks = [
      checkVersion(address, info, say),
      checkPersistence(address, { info, config }, say),
      checkEviction(address, info, say),
    ]
    // Quorum notices a restart of Redis by its run id.
    if (!info.run_id) checks.push(result('warn', say('restarts'), say('restartsUnseen'), say('restartsFix')))
    return [...checks, access]
  } catch (error) {
    return [describeUnreachable(address, error, say), access]
  }
}

function describeUnreachable(address: RedisAddress, error: unknown, say: Say): Found {
  const why = reason(error)
  const isCertificateError = /certificate/i.test(why)
  const nextSteps = isCertificateError ? adviseOnCertificate(address, say) : [`${redisCli(address)} ping`]
  return result('fail', 'Redis', say('redisGone', { where: formatAddress(address), why }), ...nextSteps)
}

/** The whole chain cures both an unknown authority and a certificate with another host's name. */
function adviseOnCertificate(address: RedisAddress, say: Say): string[] {
  const server = address.kind === 'tcp' ? formatAddress(address) : 'HOST:PORT'
  const showChain = shellLine`openssl s_client -showcerts -connect ${server}`
  return [`${showChain} </dev/null | sed -n '/BEGIN CERT/,/END CERT/p' > redis.pem`, say('redisCa')]
}

function checkVersion(address: RedisAddress, info: RedisLook['info'], say: Say): Found {
  const version = info.valkey_version ?? info.redis_version ?? ''
  const values = {
    name: info.valkey_version ? 'Valkey' : 'Redis',
    version,
    where: formatAddress(address),
    oldest: `${oldestVersion.major}.${oldestVersion.minor}`,
  }

  const [major = 0, minor = 0] = version.split('.').map(Number)
  const isTooOld = major < oldestVersion.major || (major === oldestVersion.major && minor < oldestVersion.minor)
  if (isTooOld) return result('fail', 'Redis', say('redisOld', values), 'apt install redis-server')
  return result('pass', 'Redis', say('redisPass', values))
}

/** Without the append-only file (AOF), a crash of Redis loses everything since its last snapshot. */
function checkPersistence(
  address: RedisAddress,
  { info, config }: Pick<RedisLook, 'info' | 'config'>,
  say: Say,
): Found {
  const what = say('aof')
  if (info.aof_enabled !== '1') return result('fail', what, say('aofOff'), configSetLine(address, 'appendonly', 'yes'))

  const status = info.aof_last_write_status ?? 'ok'
  if (status !== 'ok') return result('fail', what, say('aofBroken', { status }), say('aofDisk'))

  switch (config.appendfsync) {
    case 'always':
      return result('pass', what, say('aofAlways'))
    case 'everysec':
      return result('pass', what, say('aofEverysec'))
    case 'no':
      return result('warn', what, say('aofNever'), configSetLine(address, 'appendfsync', 'everysec'))
    default:
      return result('unknown', what, say('aofUnseen'), `${redisCli(address)} config get appendfsync`)
  }
}

/** With any policy but `noeviction`, a full Redis deletes keys, which may be those of running jobs. */
function checkEviction(address: RedisAddress, info: RedisLook['info'], say: Say): Found {
  const what = say('eviction')
  const policy = info.maxmemory_policy
  if (policy === undefined) {
    return result('unknown', what, say('evictionUnknown'), `${redisCli(address)} config get maxmemory-policy`)
  }
  if (policy === 'noeviction') return result('pass', what, 'maxmemory-policy noeviction')
  return result('fail', what, say('evictionFail', { policy }), configSetLine(address, 'maxmemory-policy', 'noeviction'))
}

/** A Redis on another machine needs both TLS and a password. */
function checkAccess(address: RedisAddress, { isLocal }: { isLocal: boolean }, say: Say): Found {
  const what = say('redisAccess')
  if (address.kind === 'unix') return result('pass', what, say('accessUnix', { path: address.path }))

  const where = formatAddress(address)
  if (isLocal) return result('pass', what, say('accessLocal', { where }))
  if (address.tls && address.password) return result('pass', what, say('accessPass', { where }))

  const missing: string[] = []
  if (!address.tls) missing.push('TLS')
  if (!address.password) missing.push(say('password'))

  const nextSteps: string[] = []
  if (!address.password) nextSteps.push(`${redisCli(address)} acl setuser quorum on '>PASSWORD' '~*' '&*' '+@all'`)
  if (!address.tls) nextSteps.push(say('accessTls'))

  return result('warn', what, say('accessWarn', { where, lacks: missing.join(', ') }), ...nextSteps)
}

/** The address without user and password. */
function formatAddress(address: RedisAddress): string {
  if (address.kind === 'unix') return address.path
  if (address.kind === 'tcp') return `${address.host}:${address.port}`

  const sentinels = address.sentinels.map(({ host, port }) => `${host}:${port}`)
  return `${address.master} (${sentinels.join(', ')})`
}

/** A `redis-cli` command for this server. The URL may contain a password, so the command uses the variable. */
function redisCli(address: RedisAddress): string {
  if (address.kind === 'unix') return shellLine`redis-cli -s ${address.path}`
  if (address.kind === 'tcp') return 'redis-cli -u "$REDIS_URL"'
  return `redis-cli -h ADDRESS_OF_${address.master}`
}

function configSetLine(address: RedisAddress, key: string, value: string): string {
  const cli = redisCli(address)
  return `${cli} config set ${key} ${value} && ${cli} config rewrite`
}
