/**
 * Loads or creates the installation's key, with which Quorum signs what it stores in Redis and encrypts secrets.
 *
 * All processes of an installation need the same key, and with another one nothing that is stored can be verified. So
 * an existing file is never replaced, even if it is damaged: the process stops and asks for the old one.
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

/** Reads 32 bytes from 64 hexadecimal digits or base64 (either alphabet, with or without padding). */
export function parseKeyBytes(text: string): Buffer | undefined {
  const trimmed = text.trim()
  if (/^[\da-f]{64}$/i.test(trimmed)) return Buffer.from(trimmed, 'hex')
  if (!/^[\w+/-]{43}=?$/.test(trimmed)) return undefined

  const bytes = Buffer.from(trimmed, 'base64')
  return bytes.length === keyLengthBytes ? bytes : undefined
}

/**
 * The key that encrypts and signs: `QUORUM_KEY`, or the file `key` in `dataDir`, which is created if it does not exist (mode
 * 0600). Processes that start at the same time get the same key.
 * @throws ConfigFaults for a key of another length, a file that others may read, or a folder that cannot be written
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

/** Says where the key is, without reading or creating it. The `mode` of its file is in octal. */
export function locateKey({ env, dataDir }: { env: Env; dataDir: string }) {
  if (env.QUORUM_KEY) return { kind: 'given' as const }

  const file = join(dataDir, 'key')
  try {
    return { kind: 'file' as const, file, mode: (statSync(file).mode & 0o777).toString(8) }
  } catch {
    return { kind: 'none' as const, file }
  }
}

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

/** Writes the key under another name, then links it: so nobody reads half a key, and of several processes the first wins. */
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
