/**
 * Repairs the append-only file (AOF) of the private Redis, the server that Quorum runs itself, before that server
 * starts.
 *
 * After a power cut, the file can be longer than the data that actually reached the disk, so it ends in zeros or
 * garbage. Redis refuses to load such a file, and Quorum then couldn't start the cluster again. Truncating a damaged
 * end loses nothing that was still readable, so we do that automatically. Truncating at damage anywhere else would lose
 * data, so we leave that decision to the user.
 */
import { existsSync } from 'node:fs'
import { open, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { bestEffort } from '../../core/observed.ts'
import { quoteForShell } from '../../core/shell.ts'
import { type AofState, scanAof } from './aof-scan.ts'

/** `refused` means that there is damage that we didn't repair. `message` is meant for the user. */
export type RepairResult = { kind: 'untouched' } | { kind: 'repaired' | 'refused'; message: string }

/**
 * The suffix of an empty marker file that sits next to the backup copy until the repair has been announced in the chat.
 * We use a file because the repair may be made by a CLI command that isn't connected to any chat.
 */
const unannouncedSuffix = '.unannounced'

/**
 * Truncates the last append-only file if only its end is damaged, after saving a copy of it. No server may be running
 * in the folder.
 */
export async function repairAof(folder: string): Promise<RepairResult> {
  const paths = await listAofFiles(folder)
  const path = paths.at(-1)
  if (path === undefined) return { kind: 'untouched' }

  const content = await readOrEmpty(path)
  const state = scanAof(content)
  if (state.kind === 'damaged-middle') return { kind: 'refused', message: describeDamage(path, state) }
  // The file is intact, or its last write is incomplete, which Redis handles itself. A damaged snapshot can't be
  // repaired.
  if (state.kind !== 'damaged-end') return { kind: 'untouched' }

  // Don't change anything if one of the earlier files is damaged as well.
  const otherDamage = await describeFirstDamage(paths.slice(0, -1))
  if (otherDamage !== undefined) return { kind: 'refused', message: otherDamage }

  const time = new Date().toISOString().replaceAll(':', '')
  const copyPath = join(folder, `${basename(path)}.damaged-${time}`)
  try {
    await writeToDisk(copyPath, content)
    await writeFile(copyPath + unannouncedSuffix, '', { mode: 0o600 })
    await truncate(path, state.keptBytes)
  } catch (error) {
    await Promise.allSettled([rm(copyPath), rm(copyPath + unannouncedSuffix)])
    const { code } = error as NodeJS.ErrnoException
    const message = `The end of ${path} is damaged, and Quorum could not copy the file aside and repair it (${code}). Nothing was cut off. Check the free space and the permissions of ${folder}, then start again.`
    return { kind: 'refused', message }
  }

  const cutBytes = content.length - state.keptBytes
  const message = `The end of ${path} was damaged, which a power cut can cause. Quorum has repaired it by cutting off ${cutBytes} bytes. A copy of the damaged file is ${copyPath}`
  return { kind: 'repaired', message }
}

/** Describes the first damaged file and how to deal with it, if there is one. Used when the server fails to start. */
export async function describeAofDamage(folder: string): Promise<string | undefined> {
  return describeFirstDamage(await listAofFiles(folder))
}

/** Calls `announce` with the backup copy's path for each repair that hasn't been announced successfully yet. */
export async function announceRepairs(folder: string, announce: (copyPath: string) => Promise<void>): Promise<void> {
  const markerFiles = (await readdir(folder)).filter((name) => name.endsWith(unannouncedSuffix))
  for (const markerFile of markerFiles) {
    await announce(join(folder, basename(markerFile, unannouncedSuffix)))
    await rm(join(folder, markerFile), { force: true })
  }
}

/**
 * Returns the paths of the append-only files in the order in which Redis loads them. Redis 6.2 has a single file, while
 * later versions have a manifest that lists a base file and incremental files.
 */
export async function listAofFiles(folder: string): Promise<string[]> {
  const partsFolder = join(folder, 'appendonlydir')
  const manifestPath = join(partsFolder, 'appendonly.aof.manifest')
  if (!existsSync(manifestPath)) return [join(folder, 'appendonly.aof')]

  const manifest = String(await readOrEmpty(manifestPath))
  // Match the base (`b`) and incremental (`i`) entries, such as `file appendonly.aof.1.incr.aof seq 1 type i`.
  return [...manifest.matchAll(/^file (\S+) seq \d+ type [bi]\b/gm)].map(([, name]) => join(partsFolder, name!))
}

function readOrEmpty(path: string): Promise<Buffer> {
  return bestEffort(readFile(path), 'Redis reports a file that it needs and cannot read', Buffer.alloc(0))
}

/** Writes a new file and syncs it. The power may fail again, so the copy must be on disk before we truncate. */
async function writeToDisk(path: string, content: Buffer): Promise<void> {
  const file = await open(path, 'wx', 0o600)
  try {
    await file.writeFile(content)
    await file.sync()
  } finally {
    await file.close()
  }
}

async function describeFirstDamage(paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) {
    const state = scanAof(await readOrEmpty(path))
    if (state.kind !== 'whole' && state.kind !== 'cut-short') return describeDamage(path, state)
  }
  return undefined
}

function describeDamage(path: string, state: AofState): string {
  const quoted = quoteForShell(path)
  const location = state.kind === 'damaged-middle' ? ` at byte ${state.atByte}, and commands follow the damage` : ''
  const lines = [`The private Redis cannot start: ${path} is damaged${location}. Quorum has not changed the file.`]

  if (state.kind === 'damaged-snapshot' || path.endsWith('.rdb')) {
    lines.push('A snapshot cannot be repaired. To see the damage:', `  redis-check-rdb ${quoted}`)
  } else {
    lines.push(
      'To keep a copy, and give up everything that was stored after the damage:',
      `  cp -p ${quoted} ${quoted}.damaged && redis-check-aof --fix ${quoted}`,
    )
  }
  lines.push(
    'With Valkey, the name of that program begins with "valkey".',
    'To go back to a backup, move the folder "redis" out of the data folder and run: quorum restore FILE',
  )
  return lines.join('\n')
}
