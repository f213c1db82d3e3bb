/**
 * Encodes an image as a PNG with a palette of at most 256 colours.
 *
 * resvg, which renders Quorum's pictures, only writes PNGs in full colour. With one byte per pixel, a drawing in flat
 * colours takes far fewer bytes.
 */
import { setImmediate } from 'node:timers/promises'
import { rowsPerTurn, writePng } from './png-file.ts'

/** An opaque image, with a byte each for the red, green, blue and alpha of every pixel. */
interface Bitmap {
  width: number
  height: number
  pixels: Buffer
}

type Rgb = [red: number, green: number, blue: number]

const maxColors = 256
const smallestOutput = { level: 9 }

/** A shade on a smoothed edge that is this near to a colour of the palette looks the same. */
const sameColorDistance = 20

/** @param flatColors those of the areas, as `#rrggbb`. They stay exact, and the shades between them are rounded. */
export async function encodeWithPalette(bitmap: Bitmap, flatColors: readonly string[]): Promise<Buffer> {
  const palette = flatColors.map((color) => readRgb(Buffer.from(color.slice(1), 'hex'), 0))
  const rows = await toIndexedRows(bitmap, palette)
  return writePng(
    { width: bitmap.width, height: bitmap.height, rows, palette: Buffer.from(palette.flat()) },
    smallestOutput,
  )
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
