/**
 * The container of a PNG: a signature followed by chunks, each with its length, type, data and checksum. Four are
 * enough: the header (IHDR), the palette if there is one (PLTE), the deflated rows (IDAT) and the end (IEND).
 */
import { promisify } from 'node:util'
import { crc32, deflate, type ZlibOptions } from 'node:zlib'

interface PngContent {
  width: number
  height: number
  /** Each row starts with the number of its filter, and 0 means none. */
  rows: Buffer
  /** The red, green and blue of each colour. With it a pixel is one index, and without it three bytes. */
  palette?: Buffer
}

/** After so many rows, an encoder gives the process a turn for its other work. */
export const rowsPerTurn = 50

const signature = Buffer.from('89504e470d0a1a0a', 'hex')
const bitsPerSample = 8
const colorTypes = { rgb: 2, indexed: 3 }
/** zlib returns to the event loop for each chunk of output, which by default is only 16 KiB. */
const outputChunkBytes = 256 * 1024

export async function writePng(
  { width, height, rows, palette }: PngContent,
  compression: ZlibOptions,
): Promise<Buffer> {
  const header = Buffer.alloc(13)
  header.writeUInt32BE(width, 0)
  header.writeUInt32BE(height, 4)
  header.set([bitsPerSample, palette ? colorTypes.indexed : colorTypes.rgb], 8)

  const parts = [signature, ...toChunk('IHDR', header)]
  if (palette) parts.push(...toChunk('PLTE', palette))
  parts.push(...toChunk('IDAT', await promisify(deflate)(rows, { ...compression, chunkSize: outputChunkBytes })))
  parts.push(...toChunk('IEND', Buffer.alloc(0)))
  return Buffer.concat(parts)
}

function toChunk(type: string, data: Buffer): Buffer[] {
  return [toUint32(data.length), Buffer.from(type), data, toUint32(crc32(data, crc32(type)))]
}

function toUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}
