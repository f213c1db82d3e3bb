/**
 * Scans a Redis append-only file (AOF) for damage, so that `aof-repair.ts` can decide whether it is safe to repair.
 *
 * An AOF is a sequence of commands, each encoded as an array of length-prefixed strings, such as
 * `*2\r\n$3\r\nDEL\r\n$1\r\na\r\n`. The file may begin with a binary snapshot that ends with its own checksum. The
 * commands between `MULTI` and `EXEC` form a transaction and only take effect together.
 *
 * Commands have no checksum, so damage inside a value can't be detected.
 */

export type AofState =
  | { kind: 'whole' }
  /** The last write is incomplete, but nothing else is wrong. Redis discards that write automatically. */
  | { kind: 'cut-short' }
  /**
   * The file is damaged, and no valid command follows the damage. `keptBytes` is the offset just after the last
   * complete command or transaction.
   */
  | { kind: 'damaged-end'; keptBytes: number }
  /** The command at offset `atByte` is damaged, and at least one valid command follows it. */
  | { kind: 'damaged-middle'; atByte: number }
  | { kind: 'damaged-snapshot' }

/** `incomplete` means that the file ends too early, and `invalid` that it contains an unexpected byte. */
type ParseFailure = 'incomplete' | 'invalid'

const toByte = (character: string): number => character.charCodeAt(0)
const arrayMark = toByte('*')
const stringMark = toByte('$')
const digitZero = toByte('0')
const digitNine = toByte('9')
const carriageReturn = toByte('\r')
const lineFeed = toByte('\n')

/** Parses the contents of an AOF, and returns whether and where it is damaged. */
export function scanAof(file: Buffer): AofState {
  const hasSnapshot = /^(?:REDIS|VALKEY)/.test(file.toString('latin1', 0, 6))
  const firstCommandAt = hasSnapshot ? findSnapshotEnd(file) : 0
  if (firstCommandAt === undefined) return { kind: 'damaged-snapshot' }

  let keptBytes = firstCommandAt
  let isInTransaction = false
  for (let at = firstCommandAt; at < file.length;) {
    const command = readCommand(file, at)
    // A string is a `ParseFailure`. Whether we can repair the file depends on what follows the damage.
    if (typeof command === 'string') {
      if (hasCommandAfter(file, at)) return { kind: 'damaged-middle', atByte: at }

      // If the file ends in a zero byte, treat it as damaged. Zeros that were written in place of a long value would
      // otherwise look like the beginning of that value.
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

/** Returns whether a valid command starts anywhere after the offset `damagedAt`. */
function hasCommandAfter(file: Buffer, damagedAt: number): boolean {
  for (let at = file.indexOf(arrayMark, damagedAt + 1); at >= 0; at = file.indexOf(arrayMark, at + 1)) {
    if (typeof readCommand(file, at) !== 'string') return true
  }
  return false
}

/**
 * Parses the command at offset `at` and returns the offset just after it. For a command without arguments, such as
 * `MULTI`, it also returns the command's name as `onlyWord`.
 */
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

/**
 * Parses a length line that starts with `mark`, such as `$12\r\n`. Returns the number and the offset after the line.
 */
function readLength(file: Buffer, at: number, mark: number): { value: number; end: number } | ParseFailure {
  if (at >= file.length) return 'incomplete'
  if (file[at] !== mark) return 'invalid'

  let value = 0
  let next = at + 1
  for (; file[next]! >= digitZero && file[next]! <= digitNine; next++) value = value * 10 + file[next]! - digitZero

  // Redis can load a file that is cut off in the middle of a command, unless it ends in `*` or `*0`.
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
/** The polynomial of CRC-64/Jones, the checksum that Redis uses, in reflected form (lowest bit first). */
const crcPolynomial = 0x95ac9329ac4bc9b5n

function computeByteCrc(byte: number): bigint {
  let crc = BigInt(byte)
  for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ crcPolynomial : crc >> 1n
  return crc
}

/**
 * Returns the offset just after the snapshot, or `undefined` if the snapshot is damaged.
 *
 * Instead of parsing the snapshot, we look for an end mark that is followed by the checksum of all bytes up to and
 * including that mark. This works for every version of the snapshot format.
 */
function findSnapshotEnd(file: Buffer): number | undefined {
  // Keep the running checksum in two 32-bit halves, because using a bigint for every byte would be slow.
  const table = Array.from({ length: 256 }, (_, byte) => computeByteCrc(byte))
  const lowTable = Int32Array.from(table, (crc) => Number(BigInt.asIntN(32, crc)))
  const highTable = Int32Array.from(table, (crc) => Number(crc >> 32n))

  let low = 0
  let high = 0
  for (let at = 0; at + checksumBytes < file.length; at++) {
    // One step of a table-driven CRC: `crc = (crc >> 8) ^ table[(crc ^ byte) & 0xff]`.
    const index = (low ^ file[at]!) & 0xff
    low = ((low >>> 8) | (high << 24)) ^ lowTable[index]!
    high = (high >>> 8) ^ highTable[index]!

    const isEnd = file[at] === snapshotEndMark && file.readInt32LE(at + 1) === low && file.readInt32LE(at + 5) === high
    if (isEnd) return at + 1 + checksumBytes
  }
  return undefined
}
