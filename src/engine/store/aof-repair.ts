/**
 * Repairs the append-only file of the private Redis before the server starts.
 *
 * After a power cut, a file can be longer than what reached the disk, and then ends in zeros or garbage. Redis refuses such a
 * file, so nothing would start the cluster again. Cutting that end off loses nothing that could still be read. Cutting at
 * damage anywhere else would, so a person decides about that.
 */
import { existsSync } from 'node:fs'
import { open, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { bestEffort } from '../../core/observed.ts'
import { quoteForShell } from '../../core/shell.ts'
import { type AofState, scanAof } from './aof-scan.ts'

export type RepairResult = { kind: 'untouched' } | { kind: 'repaired' | 'refused'; message: string }

/**
 * An empty marker file with this suffix lies next to the copy until the repair has been announced in the chat. It is a
 * file because the repair may be made by a Quorum command that is connected to no chat.
 */
const unannouncedSuffix = '.unannounced'

/** No server may be running in the folder. */
export async function repairAof(folder: string): Promise<RepairResult> {
  const paths = await listAofFiles(folder)
  const path = paths.at(-1)
  if (path === undefined) return { kind: 'untouched' }

  const content = await readOrEmpty(path)
  const state = scanAof(content)
  if (state.kind === 'damaged-middle') return { kind: 'refused', message: describeDamage(path, state) }
  if (state.kind !== 'damaged-end') return { kind: 'untouched' }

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

/** For a server that did not start: names a damaged file and the command for it, if there is one. */
export async function describeAofDamage(folder: string): Promise<string | undefined> {
  return describeFirstDamage(await listAofFiles(folder))
}

/** Calls `announce` with the copy of each repair, unless such a call has succeeded before. */
export async function announceRepairs(folder: string, announce: (copyPath: string) => Promise<void>): Promise<void> {
  const markerFiles = (await readdir(folder)).filter((name) => name.endsWith(unannouncedSuffix))
  for (const markerFile of markerFiles) {
    await announce(join(folder, basename(markerFile, unannouncedSuffix)))
    await rm(join(folder, markerFile), { force: true })
  }
}

/**
 * Lists the files in the order in which Redis loads them. Redis 6.2 has one file. Later versions list a base and its
 * increments in a manifest.
 */
export async function listAofFiles(folder: string): Promise<string[]> {
  const partsFolder = join(folder, 'appendonlydir')
  const manifestPath = join(partsFolder, 'appendonly.aof.manifest')
  if (!existsSync(manifestPath)) return [join(folder, 'appendonly.aof')]

  const manifest = String(await readOrEmpty(manifestPath))
  return [...manifest.matchAll(/^file (\S+) seq \d+ type [bi]\b/gm)].map(([, name]) => join(partsFolder, name!))
}

function readOrEmpty(path: string): Promise<Buffer> {
  return bestEffort(readFile(path), 'Redis reports a file that it needs and cannot read', Buffer.alloc(0))
}

/** The power may fail again, so the copy must be on the disk before the original is cut. */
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
