/**
 * Reads small configuration files regardless of which editor or system saved them. Windows tools may write UTF-16, a
 * byte order mark and CRLF line endings. If we read such a file as plain UTF-8, the extra bytes would end up in keys
 * and passwords.
 *
 * We choose the encoding ourselves. The Encoding Standard's `decode` only looks for a byte order mark, which most UTF-8
 * files and all Windows-1252 files lack. Statistical detectors misread short Spanish texts or need a large model.
 */
import { closeSync, openSync, readSync } from 'node:fs'

/** Why a file couldn't be read as text. `unreadable` includes the file system's error. */
export type FileProblem = { cause: 'too-large' } | { cause: 'not-text' } | { cause: 'unreadable'; error: unknown }

/**
 * Reads a UTF-8 or UTF-16 file, with or without a byte order mark, and normalizes its line endings to `\n`. Reading
 * stops at the limit, so a huge file doesn't cost time or memory.
 * @param options.allowsAnsi decode invalid UTF-8 as Windows-1252, which English and Spanish versions of Notepad and
 *   Excel call "ANSI"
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

/** Returns whether the text was decoded from invalid bytes, such as an ñ saved as Windows-1252 and read as UTF-8. */
export const hasUndecodedBytes = (text: string): boolean => text.includes('\uFFFD')

/** Decodes only the invalid lines as Windows-1252, because a file edited with two editors can mix both encodings. */
function decodeAnsiLines(unicode: string, bytes: Buffer): string {
  const ansiLines = new TextDecoder('windows-1252').decode(bytes).split('\n')
  return unicode
    .split('\n')
    .map((line, i) => (hasUndecodedBytes(line) ? ansiLines[i] : line))
    .join('\n')
}

/** Reads up to `byteCount` bytes. It doesn't rely on the file's size, since a pipe has none and delivers chunks. */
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

/**
 * Detects the encoding from the first two bytes. Without a byte order mark, UTF-16 is recognizable by the zero byte in
 * its first ASCII character (YAML 1.2, section 5.2).
 */
function detectEncoding([first, second]: Buffer): string {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || first === 0) return 'utf-16be'
  return 'utf-8'
}

/** Describes the problem in a phrase that follows the file's name, such as "is too large: the limit is 64 KiB". */
export function describeFileProblem(problem: FileProblem, limitBytes: number): string {
  if (problem.cause === 'too-large') return `is too large: the limit is ${limitBytes / 1024} KiB`
  if (problem.cause === 'not-text') return 'is not text in UTF-8 or UTF-16'
  return describeReadError(problem.error)
}

/** Describes a file system error in a short phrase, such as "does not exist". */
export function describeReadError(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code
  if (code === 'ENOENT' || code === 'ENOTDIR') return 'does not exist'
  if (code === 'EACCES' || code === 'EPERM') return 'this user may not read'
  if (code === 'EISDIR') return 'is a folder'
  return `cannot be read (${code ?? 'unknown reason'})`
}
