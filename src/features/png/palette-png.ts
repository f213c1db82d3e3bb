/**
 * Encodes an image as a PNG with a palette of at most 256 colours.
 *
 * resvg, which renders Quorum's pictures, only writes PNGs in full colour. With one byte per pixel, a drawing in flat
 * colours takes far fewer bytes. A PNG is a signature followed by chunks, each with its length, type, data and
 * checksum. Four are enough: the header (IHDR), the palette (PLTE), the deflated rows (IDAT) and the end (IEND).
 */
import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import { crc32, deflate } from 'node:zlib'

/** An opaque image, with a byte each for the red, green, blue and alpha of every pixel. */
interface Bitmap {
  width: number
  height: number
  pixels: Buffer
}

type Rgb = [red: number, green: number, blue: number]

const signature = Buffer.from('89504e470d0a1a0a', 'hex')
const bitsPerPixel = 8
const indexedColorType = 3
const maxColors = 2 ** bitsPerPixel

/** A shade on a smoothed edge that is this near to a colour of the palette looks the same. */
const sameColorDistance = 20

/** After so many rows, the process gets a turn for its other work. */
const rowsPerTurn = 50

/** @param flatColors those of the areas, as `#rrggbb`. They stay exact, and the shades between them are rounded. */
export async function encodeWithPalette(bitmap: Bitmap, flatColors: readonly string[]): Promise<Buffer> {
  const palette = flatColors.map((color) => readRgb(Buffer.from(color.slice(1), 'hex'), 0))
  const rows = await toIndexedRows(bitmap, palette)

  const header = Buffer.alloc(13)
  header.writeUInt32BE(bitmap.width, 0)
  header.writeUInt32BE(bitmap.height, 4)
  header.set([bitsPerPixel, indexedColorType], 8)

  return Buffer.concat([
    signature,
    toChunk('IHDR', header),
    toChunk('PLTE', Buffer.from(palette.flat())),
    toChunk('IDAT', await promisify(deflate)(rows, { level: 9 })),
    toChunk('IEND', Buffer.alloc(0)),
  ])
}

const readRgb = (bytes: Buffer, offset: number): Rgb => [bytes[offset]!, bytes[offset + 1]!, bytes[offset + 2]!]

/** Adds the shades that it meets to the palette. */
async function toIndexedRows({ width, height, pixels }: Bitmap, palette: Rgb[]): Promise<Buffer> {
  // Each row of a PNG starts with the number of its filter, and 0 means none.
  const rowBytes = 1 + width
  const rows = Buffer.alloc(rowBytes * height)
  const indexes = new Map<number, number>()

  for (let y = 0; y < height; y++) {
    if (y % rowsPerTurn === 0) await setImmediate()

    for (let x = 0; x < width; x++) {
      const offset = (y * width + x) * 4
      const color = pixels.readInt32LE(offset)
      let index = indexes.get(color)
      if (index === undefined) {
        index = findOrAddColor(palette, readRgb(pixels, offset))
        indexes.set(color, index)
      }
      rows[y * rowBytes + 1 + x] = index
    }
  }
  return rows
}

function findOrAddColor(palette: Rgb[], color: Rgb): number {
  const distances = palette.map((known) => Math.hypot(known[0] - color[0], known[1] - color[1], known[2] - color[2]))
  const nearest = Math.min(...distances)
  if (nearest <= sameColorDistance || palette.length === maxColors) return distances.indexOf(nearest)

  palette.push(color)
  return palette.length - 1
}

function toChunk(type: string, data: Buffer): Buffer {
  const body = Buffer.concat([Buffer.from(type), data])
  const chunk = Buffer.alloc(4 + body.length + 4)
  chunk.writeUInt32BE(data.length, 0)
  body.copy(chunk, 4)
  chunk.writeUInt32BE(crc32(body), 4 + body.length)
  return chunk
}
