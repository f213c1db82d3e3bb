/** Looks up operating system users, for messages about files that another user owns or needs to read. */
import { spawnSync } from 'node:child_process'

const commandTimeoutMs = 10_000

/** Runs `id OPTION UID` and returns the words it prints, or none if the UID has no account (common in containers). */
function runIdCommand(option: '-nu' | '-G', uid: number): string[] {
  const { status, stdout } = spawnSync('id', [option, String(uid)], { encoding: 'utf8', timeout: commandTimeoutMs })
  return status === 0 ? stdout.trim().split(' ') : []
}

/** Returns the user's name, or the UID as a string if it has no account. `chown` accepts both. */
export function nameUser(uid: number): string {
  return runIdCommand('-nu', uid).join(' ') || String(uid)
}

/** Returns this process's UID. `getuid` doesn't exist on Windows, but Quorum doesn't run there. */
export const getOwnUid = (): number => process.getuid!()

/**
 * A script that switches to a user, checks that it can read a file, and prints the error code if it can't. Its
 * arguments are the path, the UID and the group IDs.
 */
const openAsUserScript = `
const [path, uid, ...groups] = process.argv.slice(1)
process.setgroups(groups.map(Number))
process.setgid(Number(groups[0]))
process.setuid(Number(uid))
try { fs.accessSync(path, fs.constants.R_OK) } catch (error) { console.log(error.code) }`

/**
 * Tests whether another user can read a file. A child process tries it as that user, so that groups, ACLs and parent
 * folders are all taken into account. Only root can switch users, so anyone else gets `unknown`.
 */
export function testReadAccess(path: string, uid: number): 'allowed' | 'denied' | 'unknown' {
  if (getOwnUid() !== 0) return 'unknown'

  const accountGroups = runIdCommand('-G', uid)
  const groups = accountGroups.length > 0 ? accountGroups : [String(uid)]
  const args = ['-e', openAsUserScript, path, String(uid), ...groups]
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {}, timeout: commandTimeoutMs })
  if (status !== 0) return 'unknown'
  return stdout === '' ? 'allowed' : 'denied'
}
