/**
 * Writes the PNG file format for `encode-png.ts` and `palette-png.ts`, which prepare the pixel rows.
 *
 * A PNG is a signature followed by chunks, each with a length, type, data and checksum. We only need four chunks: the
 * header (IHDR), an optional palette (PLTE), the compressed rows (IDAT) and the end marker (IEND).
 */
import { promisify } from 'node:util'
import { crc32, deflate, type ZlibOptions } from 'node:zlib'

interface PngContent {
  width: number
  height: number
  /** The uncompressed pixel rows. Each starts with a byte for its filter type, where 0 means no filter. */
  rows: Buffer
  /** The RGB bytes of each color. With a palette, a pixel in `rows` is one index. Without, it is three RGB bytes. */
  palette?: Buffer
}

/** How many rows an encoder processes before it yields to the event loop. */
export const rowsPerTurn = 50

const signature = Buffer.from('89504e470d0a1a0a', 'hex')
const bitsPerSample = 8
const colorTypes = { rgb: 2, indexed: 3 }
/** Larger than zlib's default of 16 KiB, because zlib goes back to the event loop for each chunk of output. */
const outputChunkBytes = 256 * 1024

export async function writePng(
  { width, height, rows, palette }: PngContent,
  compression: ZlibOptions,
): Promise<Buffer> {
  // The last three bytes (compression, filter and interlace method) stay 0.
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
