import type { RedisAddress } from '../../config/redis-url.ts'
import { shellLine } from '../../core/shell.ts'
import type { RedisLook } from '../../engine/store/redis-look.ts'
import { type Found, reason, result, type Say } from './say.ts'

/** The oldest version that BullMQ supports. */
const oldest = [6, 2] as const

export async function redisChecks(
  at: RedisAddress | undefined,
  isLocal: boolean,
  look: () => Promise<RedisLook>,
  say: Say,
): Promise<Found[]> {
  if (!at) return [result('unknown', 'Redis', say('redisUnset'), 'quorum start')]
  const where = whereOf(at)
  const access = accessCheck(at, isLocal, where, say)
  try {
    const { info, config } = await look()
    return [
      versionCheck(info, where, say),
      persistenceCheck(at, info, config, say),
      memoryCheck(at, info, say),
      ...restartChecks(info, say),
      access,
    ]
  } catch (error) {
    const why = reason(error)
    const next = /certificate/i.test(why) ? say('redisCa') : `${cli(at)} ping`
    return [result('fail', 'Redis', say('redisGone', { where, why }), next), access]
  }
}

/** The address without user and password. */
function whereOf(at: RedisAddress): string {
  if (at.kind === 'unix') return at.path
  if (at.kind === 'tcp') return `${at.host}:${at.port}`
  return `${at.master} (${at.sentinels.map(({ host, port }) => `${host}:${port}`).join(', ')})`
}

/** A `redis-cli` command for this server. The URL may contain a password, so the command uses the variable. */
function cli(at: RedisAddress): string {
  if (at.kind === 'unix') return shellLine`redis-cli -s ${at.path}`
  return at.kind === 'tcp' ? 'redis-cli -u "$REDIS_URL"' : `redis-cli -h ADDRESS_OF_${at.master}`
}

const setLine = (at: RedisAddress, key: string, value: string): string =>
  `${cli(at)} config set ${key} ${value} && ${cli(at)} config rewrite`

function versionCheck(info: RedisLook['info'], where: string, say: Say): Found {
  const name = info.valkey_version ? 'Valkey' : 'Redis'
  const version = info.valkey_version ?? info.redis_version ?? ''
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const isOld = major < oldest[0] || (major === oldest[0] && minor < oldest[1])
  const values = { name, version, where, oldest: oldest.join('.') }
  if (isOld) return result('fail', 'Redis', say('redisOld', values), 'apt install redis-server')
  return result('pass', 'Redis', say('redisPass', values))
}

function persistenceCheck(at: RedisAddress, info: RedisLook['info'], config: RedisLook['config'], say: Say): Found {
  const what = say('aof')
  if (info.aof_enabled !== '1') return result('fail', what, say('aofOff'), setLine(at, 'appendonly', 'yes'))
  const status = info.aof_last_write_status ?? 'ok'
  if (status !== 'ok') return result('fail', what, say('aofBroken', { status }), say('aofDisk'))
  if (config.appendfsync === 'always') return result('pass', what, say('aofAlways'))
  if (config.appendfsync === 'everysec') return result('pass', what, say('aofEverysec'))
  if (config.appendfsync === 'no') {
    return result('warn', what, say('aofNever'), setLine(at, 'appendfsync', 'everysec'))
  }
  return result('unknown', what, say('aofUnseen'), `${cli(at)} config get appendfsync`)
}

const restartChecks = (info: RedisLook['info'], say: Say): Found[] =>
  info.run_id ? [] : [result('warn', say('restarts'), say('restartsUnseen'), say('restartsFix'))]

function memoryCheck(at: RedisAddress, { maxmemory_policy: policy }: RedisLook['info'], say: Say): Found {
  const what = say('eviction')
  if (policy === undefined) {
    return result('unknown', what, say('evictionUnknown'), `${cli(at)} config get maxmemory-policy`)
  }
  if (policy === 'noeviction') return result('pass', what, 'maxmemory-policy noeviction')
  return result('fail', what, say('evictionFail', { policy }), setLine(at, 'maxmemory-policy', 'noeviction'))
}

function accessCheck(at: RedisAddress, isLocal: boolean, where: string, say: Say): Found {
  const what = say('redisAccess')
  if (at.kind === 'unix') return result('pass', what, say('accessUnix', { path: at.path }))
  if (isLocal) return result('pass', what, say('accessLocal', { where }))
  if (at.tls && at.password) return result('pass', what, say('accessPass', { where }))
  const lacks = [...(at.tls ? [] : ['TLS']), ...(at.password ? [] : [say('password')])].join(', ')
  return result(
    'warn',
    what,
    say('accessWarn', { where, lacks }),
    ...(at.password ? [] : [`${cli(at)} acl setuser quorum on '>PASSWORD' '~*' '&*' '+@all'`]),
    ...(at.tls ? [] : [say('accessTls')]),
  )
}
