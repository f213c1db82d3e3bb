/**
 * Reads the small text files of the configuration, whichever editor or system saved them. Windows tools can write
 * UTF-16, a byte order mark and CRLF, and read as plain UTF-8 those would end up in keys and passwords.
 */
import { closeSync, openSync, readSync } from 'node:fs'

/** Why a file gives no text. `unreadable` carries the error of the system. */
export type FileProblem = { cause: 'too-large' } | { cause: 'not-text' } | { cause: 'unreadable'; error: unknown }

/**
 * Reads a text file as editors save it: UTF-8 or UTF-16, with or without a byte order mark, with any line end.
 * It stops reading at the limit, so that a huge file costs neither time nor memory.
 * @param options.allowsAnsi reads what is not UTF-8 as Windows-1252, the "ANSI" of Notepad and Excel in Spanish and English
 */
export function readTextFile(
  path: string,
  limitBytes: number,
  { allowsAnsi = false }: { allowsAnsi?: boolean } = {},
): { text: string } | FileProblem {
  let bytes: Buffer
  try {
    bytes = readBeginning(path, limitBytes + 1)
  } catch (error) {
    return { cause: 'unreadable', error }
  }
  if (bytes.length > limitBytes) return { cause: 'too-large' }

  const unicode = new TextDecoder(detectEncoding(bytes)).decode(bytes)
  const text = allowsAnsi && hasUndecodedBytes(unicode) ? decodeAnsiLines(unicode, bytes) : unicode
  return text.includes('\0') ? { cause: 'not-text' } : { text: withLineFeeds(text) }
}

export const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, '\n')

/** Whether the text comes from bytes that are not valid in its encoding, such as an ñ that was saved as Windows-1252. */
export const hasUndecodedBytes = (text: string): boolean => text.includes('\uFFFD')

/** A file that two editors have written to can have lines of both encodings. */
function decodeAnsiLines(unicode: string, bytes: Buffer): string {
  const ansiLines = decodeWindows1252(bytes).split('\n')
  return unicode
    .split('\n')
    .map((line, i) => (hasUndecodedBytes(line) ? ansiLines[i] : line))
    .join('\n')
}

/** Without `stream`, some versions of Node decode this encoding as Latin-1, which lacks curly quotes and dashes. */
const decodeWindows1252 = (bytes: Buffer): string => new TextDecoder('windows-1252').decode(bytes, { stream: true })

/** A pipe has no size and delivers in pieces, so the size of the file is not asked for. */
function readBeginning(path: string, byteCount: number): Buffer {
  const buffer = Buffer.alloc(byteCount)
  const descriptor = openSync(path, 'r')
  try {
    let filledBytes = 0
    while (filledBytes < byteCount) {
      const readBytes = readSync(descriptor, buffer, filledBytes, byteCount - filledBytes, null)
      if (readBytes === 0) break
      filledBytes += readBytes
    }
    return buffer.subarray(0, filledBytes)
  } finally {
    closeSync(descriptor)
  }
}

/** Without a byte order mark, UTF-16 shows in the zero byte of its first ASCII character (YAML 1.2, section 5.2). */
function detectEncoding([first, second]: Buffer): string {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || first === 0) return 'utf-16be'
  return 'utf-8'
}

/** The end of a sentence that begins with the name of the file. */
export function describeFileProblem(problem: FileProblem, limitBytes: number): string {
  if (problem.cause === 'too-large') return `is too large: the limit is ${limitBytes / 1024} KiB`
  if (problem.cause === 'not-text') return 'is not text in UTF-8 or UTF-16'
  return describeReadError(problem.error)
}

/** Why a file could not be read, in words. */
export function describeReadError(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code
  if (code === 'ENOENT' || code === 'ENOTDIR') return 'does not exist'
  if (code === 'EACCES' || code === 'EPERM') return 'this user may not read'
  if (code === 'EISDIR') return 'is a folder'
  return `cannot be read (${code ?? 'unknown reason'})`
}
