/**
 * Encodes an image as a PNG with a palette of at most 256 colors.
 *
 * We render our pictures with resvg, which only writes full-color PNGs. A palette needs just one byte per pixel, which
 * makes a drawing in flat colors much smaller.
 */
import { setImmediate } from 'node:timers/promises'
import { rowsPerTurn, writePng } from './png-file.ts'

/** An opaque image with four bytes per pixel: red, green, blue and alpha. The alpha is ignored. */
interface Bitmap {
  width: number
  height: number
  pixels: Buffer
}

type Rgb = [red: number, green: number, blue: number]

const maxColors = 256
const smallestOutput = { level: 9 }

/** Colors within this RGB distance of a palette color look the same on an anti-aliased edge, so we reuse that color. */
const sameColorDistance = 20

/**
 * Encodes the bitmap as a PNG with a palette.
 * @param flatColors the drawing's fill colors, as `#rrggbb`. These stay exact, while other shades may be rounded.
 */
export async function encodeWithPalette(bitmap: Bitmap, flatColors: readonly string[]): Promise<Buffer> {
  const palette = flatColors.map((color) => readRgb(Buffer.from(color.slice(1), 'hex'), 0))
  const rows = await toIndexedRows(bitmap, palette)
  return writePng(
    { width: bitmap.width, height: bitmap.height, rows, palette: Buffer.from(palette.flat()) },
    smallestOutput,
  )
}

const readRgb = (bytes: Buffer, offset: number): Rgb => [bytes[offset]!, bytes[offset + 1]!, bytes[offset + 2]!]

/** Converts the pixels to PNG rows of palette indexes. Appends new colors to `palette` as it finds them. */
async function toIndexedRows({ width, height, pixels }: Bitmap, palette: Rgb[]): Promise<Buffer> {
  // Each row starts with a byte for its filter type, which we leave at 0 (no filter).
  const rowBytes = 1 + width
  const rows = Buffer.alloc(rowBytes * height)
  const indexByColor = new Map<number, number>()

  for (let y = 0; y < height; y++) {
    if (y % rowsPerTurn === 0) await setImmediate()

    for (let x = 0; x < width; x++) {
      const offset = (y * width + x) * 4
      const color = pixels.readInt32LE(offset)
      let index = indexByColor.get(color)
      if (index === undefined) {
        index = findOrAddColor(palette, readRgb(pixels, offset))
        indexByColor.set(color, index)
      }
      rows[y * rowBytes + 1 + x] = index
    }
  }
  return rows
}

/** Returns the index of the nearest palette color if it is close enough or the palette is full. Otherwise adds one. */
function findOrAddColor(palette: Rgb[], color: Rgb): number {
  const distances = palette.map((known) => Math.hypot(known[0] - color[0], known[1] - color[1], known[2] - color[2]))
  const nearest = Math.min(...distances)
  if (nearest <= sameColorDistance || palette.length === maxColors) return distances.indexOf(nearest)

  palette.push(color)
  return palette.length - 1
}
