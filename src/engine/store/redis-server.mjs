// @ts-check
/**
 * Finds the Redis or Valkey server installed on this machine, and checks whether a server version is recent enough.
 *
 * This is plain JavaScript with no dependencies, because `npm run lab` uses it before anything is installed or
 * compiled.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/** Older servers lack stream commands that Quorum and BullMQ use. Valkey's versions start at 7.2. */
export const minRedisVersion = '6.2'

export const serverNames = ['redis-server', 'valkey-server']

/**
 * Prints the path and version of the program `$0`. Adds the usual folders to `PATH`, because a service or an SSH
 * command can have a shorter `PATH` than a login shell.
 */
const findScript =
  'PATH="$PATH:/usr/bin:/usr/sbin:/usr/local/bin:/opt/homebrew/bin"; command -v "$0" && LC_ALL=C "$0" --version'

/**
 * Returns whether a version is below the minimum. An unknown version passes, since some hosted servers hide it.
 * @param {string | undefined} version
 * @returns {boolean}
 */
export function isTooOld(version) {
  return (
    version !== undefined && /^\d/.test(version) && version.localeCompare(minRedisVersion, 'en', { numeric: true }) < 0
  )
}

/**
 * Returns the first of these programs that is installed and recent enough, or else one that is too old. Returns
 * `undefined` if none is installed.
 * @param {readonly string[]} names
 * @returns {{ path: string, version: string | undefined, isValkey: boolean } | undefined}
 */
export function findServer(names = serverNames) {
  const installed = names.flatMap((name) => {
    const { stdout } = spawnSync('/bin/sh', ['-c', findScript, name], { encoding: 'utf8', timeout: 10_000 })
    const [path] = (stdout ?? '').split('\n')
    // The first line is the path. The second is the version, such as `Redis server v=7.2.4 sha=…`.
    return path ? [{ path, version: / v=([\d.]+)/.exec(stdout)?.[1], isValkey: /^Valkey /m.test(stdout) }] : []
  })
  return installed.find(({ version }) => !isTooOld(version)) ?? installed[0]
}

/**
 * Returns where to get a newer server for this OS, since reinstalling its own package would give the same version.
 * @returns {string} a link or a shell command
 */
export function findNewerServerSource() {
  if (process.platform === 'darwin') return 'brew install valkey'
  if (existsSync('/etc/debian_version')) return 'https://github.com/redis/redis-debian'
  if (existsSync('/etc/redhat-release')) return 'https://github.com/redis/redis-rpm'
  return 'https://valkey.io/download/'
}

/**
 * Builds the error message for a server that is too old.
 * @param {string} server such as `/usr/bin/redis-server`
 * @param {string | undefined} version
 * @returns {string} one sentence that includes what to do next
 */
export function describeOldServer(server, version) {
  return `Quorum needs Redis ${minRedisVersion} or newer, or Valkey, but ${server} is version ${version}: install a newer one (${findNewerServerSource()}), or set REDIS_URL to a newer server.`
}
