/**
 * Finds damage in an append-only file of Redis.
 *
 * Such a file is a list of commands, each an array of strings with their lengths: `*2\r\n$3\r\nDEL\r\n$1\r\na\r\n`. It may begin
 * with a binary snapshot, which ends with its own checksum. The commands between MULTI and EXEC count only together.
 *
 * Commands have no checksum, so damage inside a value is not found.
 */

export type AofState =
  | { kind: 'whole' }
  /** The last write is incomplete and nothing else is wrong. Redis drops it by itself. */
  | { kind: 'cut-short' }
  /** No command follows the damage. `keptBytes` is the end of the last complete command or transaction. */
  | { kind: 'damaged-end'; keptBytes: number }
  | { kind: 'damaged-middle'; atByte: number }
  | { kind: 'damaged-snapshot' }

type ParseFailure = 'incomplete' | 'invalid'

const toByte = (character: string): number => character.charCodeAt(0)
const arrayMark = toByte('*')
const stringMark = toByte('$')
const digitZero = toByte('0')
const digitNine = toByte('9')
const carriageReturn = toByte('\r')
const lineFeed = toByte('\n')

export function scanAof(file: Buffer): AofState {
  const hasSnapshot = /^(?:REDIS|VALKEY)/.test(file.toString('latin1', 0, 6))
  const firstCommandAt = hasSnapshot ? findSnapshotEnd(file) : 0
  if (firstCommandAt === undefined) return { kind: 'damaged-snapshot' }

  let keptBytes = firstCommandAt
  let isInTransaction = false
  for (let at = firstCommandAt; at < file.length; ) {
    const command = readCommand(file, at)
    if (typeof command === 'string') {
      if (hasCommandAfter(file, at)) return { kind: 'damaged-middle', atByte: at }

      // Zeros in place of a long value look like the first part of that value.
      const isCutShort = command === 'incomplete' && file.at(-1) !== 0
      return isCutShort ? { kind: 'cut-short' } : { kind: 'damaged-end', keptBytes }
    }

    if (command.onlyWord === 'MULTI') isInTransaction = true
    if (command.onlyWord === 'EXEC') isInTransaction = false
    at = command.end
    if (!isInTransaction) keptBytes = at
  }
  return { kind: isInTransaction ? 'cut-short' : 'whole' }
}

function hasCommandAfter(file: Buffer, damagedAt: number): boolean {
  for (let at = file.indexOf(arrayMark, damagedAt + 1); at >= 0; at = file.indexOf(arrayMark, at + 1)) {
    if (typeof readCommand(file, at) !== 'string') return true
  }
  return false
}

/** `onlyWord` is the name of a command without arguments. */
function readCommand(file: Buffer, at: number): { end: number; onlyWord?: string } | ParseFailure {
  const count = readLength(file, at, arrayMark)
  if (typeof count === 'string') return count

  let end = count.end
  for (let i = 0; i < count.value; i++) {
    const length = readLength(file, end, stringMark)
    if (typeof length === 'string') return length

    const wordEnd = length.end + length.value
    const lineEnd = skipLineEnd(file, wordEnd)
    if (typeof lineEnd === 'string') return lineEnd

    end = lineEnd
    if (count.value === 1) return { end, onlyWord: file.toString('latin1', length.end, wordEnd).toUpperCase() }
  }
  return { end }
}

/** Reads a line such as `$12\r\n`. */
function readLength(file: Buffer, at: number, mark: number): { value: number; end: number } | ParseFailure {
  if (at >= file.length) return 'incomplete'
  if (file[at] !== mark) return 'invalid'

  let value = 0
  let next = at + 1
  for (; file[next]! >= digitZero && file[next]! <= digitNine; next++) value = value * 10 + file[next]! - digitZero

  // Redis refuses a file that ends in `*` or `*0`, although it opens one that ends anywhere else in a command.
  if (mark === arrayMark && value === 0) return 'invalid'

  const end = skipLineEnd(file, next)
  return typeof end === 'string' ? end : { value, end }
}

function skipLineEnd(file: Buffer, at: number): number | ParseFailure {
  if (at + 2 > file.length) return 'incomplete'
  return file[at] === carriageReturn && file[at + 1] === lineFeed ? at + 2 : 'invalid'
}

const snapshotEndMark = 0xff
const checksumBytes = 8
/** Redis uses CRC-64/Jones. This is its polynomial with the lowest bit first. */
const crcPolynomial = 0x95ac9329ac4bc9b5n

function computeByteCrc(byte: number): bigint {
  let crc = BigInt(byte)
  for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ crcPolynomial : crc >> 1n
  return crc
}

/** The snapshot ends where the end mark is followed by the checksum of everything so far, whatever its version. */
function findSnapshotEnd(file: Buffer): number | undefined {
  // The checksum is kept in two halves, because a bigint for each byte would be slow.
  const table = Array.from({ length: 256 }, (_, byte) => computeByteCrc(byte))
  const lowTable = Int32Array.from(table, (crc) => Number(BigInt.asIntN(32, crc)))
  const highTable = Int32Array.from(table, (crc) => Number(crc >> 32n))

  let low = 0
  let high = 0
  for (let at = 0; at + checksumBytes < file.length; at++) {
    const index = (low ^ file[at]!) & 0xff
    low = ((low >>> 8) | (high << 24)) ^ lowTable[index]!
    high = (high >>> 8) ^ highTable[index]!

    const isEnd = file[at] === snapshotEndMark && file.readInt32LE(at + 1) === low && file.readInt32LE(at + 5) === high
    if (isEnd) return at + 1 + checksumBytes
  }
  return undefined
}
