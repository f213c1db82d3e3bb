/**
 * Writes and reads the file of a backup of Quorum's own data (not of guests).
 *
 * It is one gzip file of JSON lines: a header, one line for each key of Redis, one for each file of the data folder,
 * and last a signature over the SHA-256 of all other lines. A file that was cut off lacks the signature and is refused.
 *
 * Reading does not check the signature, because the key may be in the header. The caller chooses the key and asks
 * `isSignedWith`.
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

/** `quorumBackup` is the format of the version that wrote the file. The data in it can be older. */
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

export class NewerBackup extends Error {
  override readonly name = 'NewerBackup'
}

const sign = (key: Buffer, checksum: string): string => new RecordCrypto(key).name(['backup', checksum])

/** The file gets its name only when it is complete, and only its owner can read it. */
export async function writeBackupFile(
  path: string,
  { keys, files, ...header }: StoreBackup,
  key: Buffer,
): Promise<void> {
  function* generateLines(): Generator<string> {
    const hash = createHash('sha256')
    for (const value of [{ quorumBackup: currentFormat, ...header }, ...keys, ...files]) {
      // `readline` also splits at the Unicode line and paragraph separators, so they are escaped.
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

/** @throws NewerBackup, or the error of a file that is missing, cut off or no backup */
export async function readBackupFile(path: string): Promise<SignedBackup> {
  const input = createGunzip()
  // An error of either stream also ends the lines below, which is where it is thrown.
  pipeline(createReadStream(path), input).catch(() => {})

  const hash = createHash('sha256')
  let backup: StoreBackup | undefined
  try {
    for await (const line of createInterface({ input })) {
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

function addEntry(backup: StoreBackup, entry: StoredKey | StoredFile): void {
  if ('key' in entry && entry.key.startsWith(`${backup.prefix}:`)) backup.keys.push(entry)
  else if ('path' in entry && isDataFile(entry.path, backup.prefix)) backup.files.push(entry)
  else throw new SyntaxError('the file holds something that is not Quorum’s')
}

function withSignature(backup: StoreBackup, checksum: string, signature: string): SignedBackup {
  return { ...backup, isSignedWith: (key) => sign(key, checksum) === signature }
}
