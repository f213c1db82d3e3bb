/** Looks up users of the operating system, for messages about files that another user owns or has to read. */
import { spawnSync } from 'node:child_process'

const commandTimeoutMs = 10_000

/** Returns the words that `id OPTION UID` prints, or none if the user has no account, as is usual in a container. */
function askId(option: '-nu' | '-G', uid: number): string[] {
  const { status, stdout } = spawnSync('id', [option, String(uid)], { encoding: 'utf8', timeout: commandTimeoutMs })
  return status === 0 ? stdout.trim().split(' ') : []
}

/** Returns the user's name, or the number of a user without an account. `chown` accepts both. */
export function nameUser(uid: number): string {
  return askId('-nu', uid).join(' ') || String(uid)
}

/** Returns the id of the user who runs this process. Quorum does not run on Windows, which has none. */
export const getOwnUid = (): number => process.getuid!()

/** Becomes the user, opens the file, and prints the code of the error, if any. Arguments: path, user, groups. */
const openAsUserScript = `
const [path, uid, ...groups] = process.argv.slice(1)
process.setgroups(groups.map(Number))
process.setgid(Number(groups[0]))
process.setuid(Number(uid))
try { fs.accessSync(path, fs.constants.R_OK) } catch (error) { console.log(error.code) }`

/**
 * Tests whether another user may read a file. A child process tries it as that user, so that groups, ACLs and the
 * folders above the file all count. Only root can change its user; anybody else gets `unknown`.
 */
export function testReadAccess(path: string, uid: number): 'allowed' | 'denied' | 'unknown' {
  if (getOwnUid() !== 0) return 'unknown'

  const accountGroups = askId('-G', uid)
  const groups = accountGroups.length > 0 ? accountGroups : [String(uid)]
  const args = ['-e', openAsUserScript, path, String(uid), ...groups]
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {}, timeout: commandTimeoutMs })
  if (status !== 0) return 'unknown'
  return stdout === '' ? 'allowed' : 'denied'
}
