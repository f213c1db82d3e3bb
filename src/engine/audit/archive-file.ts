/**
 * Reads and writes the files of the audit archive: gzipped text with one `ID PREV MAC JSON` line per entry.
 *
 * `MAC` is the entry's signature and `PREV` is the signature of the previous entry. Entries are treated as bytes and
 * their JSON is never parsed here, so an entry that has been tampered with is archived as it is and can be reported
 * later.
 */
import { createWriteStream } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { pipeline as connect } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import type { StoredEntry } from './chain.ts'

/** An audit entry with its Redis stream ID, which has the form `MILLISECONDS-SEQUENCE` and uses Redis's clock. */
export interface TrailEntry extends StoredEntry {
  id: string
}

const chunkBytes = 256 * 1024
const space = 0x20
const lineBreak = 0x0a

/**
 * Writes the entries to a new archive file, and resolves once it has been flushed to disk. Fails if the file already
 * exists.
 */
export async function writeEntries(path: string, entries: AsyncIterable<TrailEntry>): Promise<void> {
  const file = createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true })
  await pipeline(toChunks(entries), createGzip(), file)
}

/**
 * Yields the entries of an archive file, then closes it. If the file is damaged, yields the entries that can be read
 * and then calls `onDamage` instead of throwing.
 */
export async function* readEntries(file: FileHandle, onDamage: () => void): AsyncGenerator<TrailEntry> {
  const unzipped = createGunzip({ chunkSize: chunkBytes })
  // The callback can ignore errors, because they are also thrown by the loop below.
  connect(file.createReadStream({ highWaterMark: chunkBytes }), unzipped, () => {})

  let partialLine: Uint8Array = Buffer.alloc(0)
  try {
    for await (const chunk of unzipped as AsyncIterable<Buffer>) {
      const bytes = Buffer.concat([partialLine, chunk])
      let lineStart = 0
      for (let lineEnd = bytes.indexOf(lineBreak); lineEnd >= 0; lineEnd = bytes.indexOf(lineBreak, lineStart)) {
        yield fromLine(bytes.subarray(lineStart, lineEnd))
        lineStart = lineEnd + 1
      }
      partialLine = bytes.subarray(lineStart)
    }
  } catch {
    onDamage()
  }
}

/** Serializes the entries and batches the lines into buffers of about `chunkBytes`. */
async function* toChunks(entries: AsyncIterable<TrailEntry>): AsyncGenerator<Buffer> {
  let lines: Buffer[] = []
  let size = 0
  for await (const entry of entries) {
    const line = toLine(entry)
    lines.push(line)
    size += line.length
    if (size < chunkBytes) continue

    yield Buffer.concat(lines)
    lines = []
    size = 0
  }
  yield Buffer.concat(lines)
}

/**
 * Serializes an entry as one line. Replaces line breaks in the JSON and whitespace in the signatures, because they are
 * our separators. They can only occur in an entry that has been tampered with.
 */
function toLine({ id, prev, mac, entry }: TrailEntry): Buffer {
  const formatMac = (bytes: Uint8Array) => Buffer.from(bytes).toString('latin1').replace(/\s/g, '_')
  const text = entry.includes(lineBreak) ? entry.map((byte) => (byte === lineBreak ? space : byte)) : entry
  return Buffer.concat([Buffer.from(`${id} ${formatMac(prev)} ${formatMac(mac)} `, 'latin1'), text, Buffer.from('\n')])
}

function fromLine(line: Buffer): TrailEntry {
  const idEnd = line.indexOf(space)
  const prevEnd = line.indexOf(space, idEnd + 1)
  const macEnd = line.indexOf(space, prevEnd + 1)
  return {
    id: line.toString('latin1', 0, idEnd),
    prev: line.subarray(idEnd + 1, prevEnd),
    mac: line.subarray(prevEnd + 1, macEnd),
    entry: line.subarray(macEnd + 1),
  }
}
