/**
 * Loads or creates the installation's key, which Quorum uses to sign its data in Redis and to encrypt secrets.
 *
 * All processes of an installation need the same key, and stored data can't be verified with any other. So we never
 * replace an existing key file, even a damaged one. The process stops instead and asks the user to restore the file.
 */
import { randomBytes } from 'node:crypto'
import { linkSync, mkdirSync, readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellLine } from '../core/shell.ts'
import { ConfigFaults, createExternalFault, type Fault } from './faults.ts'
import type { Env } from './references.ts'
import { describeReadError } from './text-file.ts'

const keyLengthBytes = 32

export const keyFault: Fault = createExternalFault(
  'QUORUM_KEY',
  'must be 32 bytes: 64 hexadecimal digits, or base64',
  'Make one with: openssl rand -hex 32',
)

/** Parses a 32-byte key from hex or base64 (standard or URL-safe, padding optional). Returns `undefined` if invalid. */
export function parseKeyBytes(text: string): Buffer | undefined {
  const trimmed = text.trim()
  if (/^[\da-f]{64}$/i.test(trimmed)) return Buffer.from(trimmed, 'hex')
  // 32 bytes take 43 characters in base64, plus one for padding.
  if (!/^[\w+/-]{43}=?$/.test(trimmed)) return undefined

  const bytes = Buffer.from(trimmed, 'base64')
  return bytes.length === keyLengthBytes ? bytes : undefined
}

/**
 * Returns the key from `QUORUM_KEY`, or else from the file `key` in `dataDir`, which is created with mode 0600 if it
 * doesn't exist. Processes that start at the same time get the same key.
 * @throws ConfigFaults if the key has the wrong length, other users can read its file, or the folder isn't writable
 */
export function loadKey({ env, dataDir }: { env: Env; dataDir: string }): Buffer {
  if (env.QUORUM_KEY) {
    const envKey = parseKeyBytes(env.QUORUM_KEY)
    if (!envKey) throw new ConfigFaults([keyFault])
    return envKey
  }

  const file = join(dataDir, 'key')
  try {
    return readKey(file) ?? createKey(dataDir, file)
  } catch (error) {
    if (error instanceof ConfigFaults) throw error
    const hint = 'Set QUORUM_DATA to a folder that this user may write, or give the key in QUORUM_KEY.'
    throw new ConfigFaults([
      createExternalFault(file, `cannot be used: the file or its folder ${describeReadError(error)}`, hint),
    ])
  }
}

/**
 * Returns where the key comes from, without reading or creating it: `given` if `QUORUM_KEY` is set, `file` if the key
 * file exists, or `none`. `mode` is the file's permissions in octal.
 */
export function locateKey({ env, dataDir }: { env: Env; dataDir: string }) {
  if (env.QUORUM_KEY) return { kind: 'given' as const }

  const file = join(dataDir, 'key')
  try {
    return { kind: 'file' as const, file, mode: (statSync(file).mode & 0o777).toString(8) }
  } catch {
    return { kind: 'none' as const, file }
  }
}

/** Reads the key file. Returns `undefined` if it doesn't exist, and throws if it is invalid or not private. */
function readKey(file: string): Buffer | undefined {
  try {
    const isReadableByOthers = (statSync(file).mode & 0o077) !== 0
    if (isReadableByOthers)
      throw new ConfigFaults([
        createExternalFault(file, 'may be read by other users', shellLine`Run: chmod 600 ${file}`),
      ])

    const key = parseKeyBytes(readFileSync(file, 'utf8'))
    if (key) return key
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }

  const hint = 'Put the old file back from a backup; with a new key nothing sealed or signed before can be read.'
  throw new ConfigFaults([createExternalFault(file, 'does not hold a key of 32 bytes', hint)])
}

/**
 * Creates the key file by writing a temporary file and hard-linking it into place. That way no process can read a
 * half-written key, and if several processes race, the first link wins.
 */
function createKey(dataDir: string, file: string): Buffer {
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  const temporaryFile = `${file}.${process.pid}.${randomBytes(4).toString('hex')}`
  writeFileSync(temporaryFile, `${randomBytes(keyLengthBytes).toString('hex')}\n`, {
    flag: 'wx',
    mode: 0o600,
    flush: true,
  })

  try {
    linkSync(temporaryFile, file)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  } finally {
    unlinkSync(temporaryFile)
  }

  const key = readKey(file)
  if (!key) throw new ConfigFaults([createExternalFault(file, 'vanished while it was being made', 'Start again.')])
  return key
}
