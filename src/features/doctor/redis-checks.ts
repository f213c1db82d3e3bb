/**
 * The checks of `doctor`, Quorum's self-test, for Redis: its version, persistence, eviction policy, and who can reach
 * it.
 *
 * Redis is Quorum's database and not a cache. It holds the job queue and the record of what each job has already sent
 * to Proxmox, so settings that suit a cache can lose jobs. Each bad result comes with a next step.
 */

import type { RedisAddress } from '../../config/redis-url.ts'
import { shellLine } from '../../core/shell.ts'
import type { RedisInfo } from '../../engine/store/redis-info.ts'
import { findNewerServerSource, isTooOld, minRedisVersion } from '../../engine/store/redis-server.mjs'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

/**
 * @param isLocal whether Redis runs on this machine
 * @param inspect reads its `INFO` and its configuration
 */
export async function redisChecks(
  address: RedisAddress | undefined,
  isLocal: boolean,
  inspect: () => Promise<RedisInfo>,
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  if (!address) return [result('unknown', 'Redis', translate('redisUnset'), 'quorum start')]
  const access = checkAccess(address, { isLocal }, translate)

  try {
    const { info, config } = await inspect()
    const checks = [
      checkVersion(address, info, translate),
      checkPersistence(address, { info, config }, translate),
      checkEviction(address, info, translate),
    ]
    // Quorum notices a restart of Redis by its run id.
    if (!info.run_id)
      checks.push(result('warn', translate('restarts'), translate('restartsUnseen'), translate('restartsFix')))
    return [...checks, access]
  } catch (error) {
    return [describeUnreachable(address, error, translate), access]
  }
}

function describeUnreachable(address: RedisAddress, error: unknown, translate: DoctorTexts): CheckResult {
  const why = summarizeError(error)
  const isCertificateError = /certificate/i.test(why)
  const nextSteps = isCertificateError ? adviseOnCertificate(address, translate) : [`${redisCli(address)} ping`]
  return result('fail', 'Redis', translate('redisGone', { where: formatAddress(address), why }), ...nextSteps)
}

/** The whole chain cures both an unknown authority and a certificate with another host's name. */
function adviseOnCertificate(address: RedisAddress, translate: DoctorTexts): string[] {
  const server = address.kind === 'tcp' ? formatAddress(address) : 'HOST:PORT'
  const showChain = shellLine`openssl s_client -showcerts -connect ${server}`
  return [`${showChain} </dev/null | sed -n '/BEGIN CERT/,/END CERT/p' > redis.pem`, translate('redisCa')]
}

function checkVersion(address: RedisAddress, info: RedisInfo['info'], translate: DoctorTexts): CheckResult {
  const version = info.valkey_version ?? info.redis_version ?? ''
  const values = {
    name: info.valkey_version ? 'Valkey' : 'Redis',
    version,
    where: formatAddress(address),
    oldest: minRedisVersion,
  }

  if (isTooOld(version)) {
    return result(
      'fail',
      'Redis',
      translate('redisOld', values),
      translate('redisNewer', { source: findNewerServerSource() }),
    )
  }
  return result('pass', 'Redis', translate('redisPass', values))
}

/** Without the append-only file (AOF), a crash of Redis loses everything since its last snapshot. */
function checkPersistence(
  address: RedisAddress,
  { info, config }: Pick<RedisInfo, 'info' | 'config'>,
  translate: DoctorTexts,
): CheckResult {
  const what = translate('aof')
  if (info.aof_enabled !== '1')
    return result('fail', what, translate('aofOff'), buildConfigSetCommand(address, 'appendonly', 'yes'))

  const status = info.aof_last_write_status ?? 'ok'
  if (status !== 'ok') return result('fail', what, translate('aofBroken', { status }), translate('aofDisk'))

  switch (config.appendfsync) {
    case 'always':
      return result('pass', what, translate('aofAlways'))
    case 'everysec':
      return result('pass', what, translate('aofEverysec'))
    case 'no':
      return result('warn', what, translate('aofNever'), buildConfigSetCommand(address, 'appendfsync', 'everysec'))
    default:
      return result('unknown', what, translate('aofUnseen'), `${redisCli(address)} config get appendfsync`)
  }
}

/** With any policy but `noeviction`, a full Redis deletes keys, which may be those of running jobs. */
function checkEviction(address: RedisAddress, info: RedisInfo['info'], translate: DoctorTexts): CheckResult {
  const what = translate('eviction')
  const policy = info.maxmemory_policy
  if (policy === undefined) {
    return result('unknown', what, translate('evictionUnknown'), `${redisCli(address)} config get maxmemory-policy`)
  }
  if (policy === 'noeviction') return result('pass', what, 'maxmemory-policy noeviction')
  return result(
    'fail',
    what,
    translate('evictionFail', { policy }),
    buildConfigSetCommand(address, 'maxmemory-policy', 'noeviction'),
  )
}

/** A Redis on another machine needs both TLS and a password. */
function checkAccess(address: RedisAddress, { isLocal }: { isLocal: boolean }, translate: DoctorTexts): CheckResult {
  const what = translate('redisAccess')
  if (address.kind === 'unix') return result('pass', what, translate('accessUnix', { path: address.path }))

  const where = formatAddress(address)
  if (isLocal) return result('pass', what, translate('accessLocal', { where }))
  if (address.tls && address.password) return result('pass', what, translate('accessPass', { where }))

  const missing: string[] = []
  if (!address.tls) missing.push('TLS')
  if (!address.password) missing.push(translate('password'))

  const nextSteps: string[] = []
  if (!address.password) nextSteps.push(`${redisCli(address)} acl setuser quorum on '>PASSWORD' '~*' '&*' '+@all'`)
  if (!address.tls) nextSteps.push(translate('accessTls'))

  return result('warn', what, translate('accessWarn', { where, lacks: missing.join(', ') }), ...nextSteps)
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

function buildConfigSetCommand(address: RedisAddress, key: string, value: string): string {
  const cli = redisCli(address)
  return `${cli} config set ${key} ${value} && ${cli} config rewrite`
}
