/**
 * The file format of the audit archive: gzipped text, with one line `ID PREV MAC JSON` for each entry.
 *
 * MAC is the entry's signature, and PREV that of the entry before it. Entries are handled as bytes and never parsed
 * here, so one that somebody has modified is archived as it is and can be reported later.
 */
import { createWriteStream } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { pipeline as connect } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import type { StoredEntry } from './chain.ts'

/** An entry with its id in Redis, `MILLISECONDS-NUMBER` by the clock of Redis. */
export interface TrailEntry extends StoredEntry {
  id: string
}

const chunkBytes = 256 * 1024
const space = 0x20
const lineBreak = 0x0a

/**
 * Writes a new compressed file with a line for each entry: id, previous MAC, MAC and the entry as JSON. Resolves when it
 * is on the disk.
 */
export async function writeEntries(path: string, entries: AsyncIterable<TrailEntry>): Promise<void> {
  const file = createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true })
  await pipeline(toChunks(entries), createGzip(), file)
}

/** Reads such a file and closes it. If it is damaged, `onDamage` is called after the last entry that can be read. */
export async function* readEntries(file: FileHandle, onDamage: () => void): AsyncGenerator<TrailEntry> {
  const unzipped = createGunzip({ chunkSize: chunkBytes })
  connect(file.createReadStream({ highWaterMark: chunkBytes }), unzipped, () => {})

  let partialLine: Uint8Array = Buffer.alloc(0)
  try {
    for await (const chunk of unzipped as AsyncIterable<Buffer>) {
      const bytes = Buffer.concat([partialLine, chunk])
      let from = 0
      for (let to = bytes.indexOf(lineBreak); to >= 0; to = bytes.indexOf(lineBreak, from)) {
        yield fromLine(bytes.subarray(from, to))
        from = to + 1
      }
      partialLine = bytes.subarray(from)
    }
  } catch {
    onDamage()
  }
}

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
 * Only an entry that somebody has modified can have a line break, or a space in a MAC. They are replaced, as they would
 * divide the line.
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
