/**
 * Writes and reads the file that holds a backup of Quorum's own data (as opposed to a backup of a guest).
 *
 * The file consists of gzipped JSON lines: a header, one line per Redis key, one line per file from the data folder,
 * and finally a signature over the SHA-256 hash of all the other lines. A truncated file has no signature and is
 * rejected.
 *
 * Reading a file doesn't verify the signature, because the signing key may be in the file's header. The caller picks a
 * key and then calls `isSignedWith`.
 */
import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { z } from 'zod'
import { isDataFile, type StoredFile, storedFile } from './data-files.ts'
import { currentFormat } from './format.ts'
import { RecordCrypto } from './record-crypto.ts'
import { type StoredKey, storedKey } from './snapshot.ts'

/**
 * The version field of the header. `quorumBackup` is the store format of the release that wrote the file. The data in
 * the backup may be in an older format.
 */
const versionLine = z.object({ quorumBackup: z.number() })
const backupHeader = z.object({ createdAt: z.string(), prefix: z.string(), keyHex: z.hex().length(64).optional() })
const bodyLine = z.union([storedKey, storedFile, z.object({ signature: z.string() })])

export interface StoreBackup extends z.output<typeof backupHeader> {
  keys: StoredKey[]
  files: StoredFile[]
}

export interface SignedBackup extends StoreBackup {
  isSignedWith(key: Buffer): boolean
}

/** Thrown for a backup from a newer release, whose store format this release doesn't support. */
export class NewerBackup extends Error {
  override readonly name = 'NewerBackup'
}

/** Returns a keyed hash (HMAC) of the checksum. */
const sign = (key: Buffer, checksum: string): string => new RecordCrypto(key).name(['backup', checksum])

/**
 * Writes a backup to `path`, signed with `key` and readable only by the file's owner. The file is written under a
 * temporary name and renamed once it is complete.
 */
export async function writeBackupFile(
  path: string,
  { keys, files, ...header }: StoreBackup,
  key: Buffer,
): Promise<void> {
  function* generateLines(): Generator<string> {
    const hash = createHash('sha256')
    for (const value of [{ quorumBackup: currentFormat, ...header }, ...keys, ...files]) {
      // Escape the Unicode line and paragraph separators, because `readline` would split the line at them when reading.
      const line = JSON.stringify(value).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
      hash.update(line)
      yield `${line}\n`
    }
    yield `${JSON.stringify({ signature: sign(key, hash.digest('hex')) })}\n`
  }

  const partialPath = `${path}.${process.pid}.part`
  try {
    await pipeline(
      generateLines,
      createGzip(),
      createWriteStream(partialPath, { mode: 0o600, flags: 'wx', flush: true }),
    )
    await rename(partialPath, path)
  } finally {
    await rm(partialPath, { force: true })
  }
}

/**
 * Reads a backup file into memory, without verifying its signature. Throws if the file is missing, truncated or not a
 * backup.
 * @throws NewerBackup if the file has a newer format than this release supports
 */
export async function readBackupFile(path: string): Promise<SignedBackup> {
  const input = createGunzip()
  // The rejection can be ignored here, because an error in either stream is also thrown by the loop below.
  pipeline(createReadStream(path), input).catch(() => {})

  const hash = createHash('sha256')
  let backup: StoreBackup | undefined
  try {
    for await (const line of createInterface({ input })) {
      // The first line is the header, which creates `backup`. Every line except the signature goes into the hash.
      if (backup) {
        const entry = bodyLine.parse(JSON.parse(line))
        if ('signature' in entry) return withSignature(backup, hash.digest('hex'), entry.signature)
        addEntry(backup, entry)
      }
      backup ??= readHeader(JSON.parse(line))
      hash.update(line)
    }
  } finally {
    input.on('error', () => {}).close()
  }

  throw new SyntaxError('the file ends before its signature')
}

function readHeader(line: unknown): StoreBackup {
  if (versionLine.parse(line).quorumBackup > currentFormat) throw new NewerBackup()
  return { ...backupHeader.parse(line), keys: [], files: [] }
}

/** Adds a key or file to the backup. Throws for a key outside the backup's prefix or a path that isn't a data file. */
function addEntry(backup: StoreBackup, entry: StoredKey | StoredFile): void {
  if ('key' in entry && entry.key.startsWith(`${backup.prefix}:`)) backup.keys.push(entry)
  else if ('path' in entry && isDataFile(entry.path, backup.prefix)) backup.files.push(entry)
  else throw new SyntaxError('the file holds something that is not Quorum’s')
}

function withSignature(backup: StoreBackup, checksum: string, signature: string): SignedBackup {
  return { ...backup, isSignedWith: (key) => sign(key, checksum) === signature }
}
