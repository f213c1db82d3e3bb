// @ts-check
/**
 * Finds the Redis or Valkey of this machine, and judges the version of any server.
 *
 * It is plain JavaScript without dependencies, because `npm run lab` uses it before anything is installed or compiled.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/** Older servers lack stream commands that Quorum and BullMQ use. Valkey began at 7.2. */
export const minRedisVersion = '6.2'

export const serverNames = ['redis-server', 'valkey-server']

/** A service or an ssh command can have a shorter PATH than a login shell. */
const findScript =
  'PATH="$PATH:/usr/bin:/usr/sbin:/usr/local/bin:/opt/homebrew/bin"; command -v "$0" && LC_ALL=C "$0" --version'

/**
 * A server whose version is unknown is tried, since some hosted ones hide it.
 * @param {string | undefined} version
 * @returns {boolean}
 */
export function isTooOld(version) {
  return (
    version !== undefined && /^\d/.test(version) && version.localeCompare(minRedisVersion, 'en', { numeric: true }) < 0
  )
}

/**
 * The first of these programs that is new enough, or else one that is too old. Undefined if none is installed.
 * @param {readonly string[]} names
 * @returns {{ path: string, version: string | undefined, isValkey: boolean } | undefined}
 */
export function findServer(names = serverNames) {
  const installed = names.flatMap((name) => {
    const { stdout } = spawnSync('/bin/sh', ['-c', findScript, name], { encoding: 'utf8', timeout: 10_000 })
    const [path] = (stdout ?? '').split('\n')
    return path ? [{ path, version: / v=([\d.]+)/.exec(stdout)?.[1], isValkey: /^Valkey /m.test(stdout) }] : []
  })
  return installed.find(({ version }) => !isTooOld(version)) ?? installed[0]
}

/**
 * Where this system gets a newer server. Installing its own package again would give the same one.
 * @returns {string} a link or a shell line
 */
export function findNewerServerSource() {
  if (process.platform === 'darwin') return 'brew install valkey'
  if (existsSync('/etc/debian_version')) return 'https://github.com/redis/redis-debian'
  if (existsSync('/etc/redhat-release')) return 'https://github.com/redis/redis-rpm'
  return 'https://valkey.io/download/'
}

/**
 * @param {string} server such as `/usr/bin/redis-server`
 * @param {string | undefined} version
 * @returns {string} one sentence with the next step
 */
export function describeOldServer(server, version) {
  return `Quorum needs Redis ${minRedisVersion} or newer, or Valkey, but ${server} is version ${version}: install a newer one (${findNewerServerSource()}), or set REDIS_URL to a newer server.`
}
