/**
 * Compresses Chromium's screenshots for the documentation, as a palette PNG or an animated GIF.
 *
 * Apart from the edges of letters, the page has few colors, so a palette causes no visible loss.
 */

import { crc32, deflateSync } from 'node:zlib'
import { Resvg } from '@resvg/resvg-js'
import gifenc, { type Color } from 'gifenc'

export interface Frame {
  screenshot: Buffer
  holdMs: number
}

/** The one of the GIF's 256 palette indexes that we reserve for pixels that are the same as in the previous frame. */
const unchangedIndex = 255
/** The GIF disposal method that leaves a frame in place, so that it shows through transparent pixels. */
const keepPreviousFrame = 1
const white: Color = [255, 255, 255]
const gapPx = 12

const pngSignature = Buffer.from('89504e470d0a1a0a', 'hex')
const bitsPerIndex = 8
const indexedColorType = 3

/** Encodes screenshots as one palette PNG, side by side. */
export function encodePng(screenshots: Buffer[]): Buffer {
  const { width, height, pixels } = drawSideBySide(screenshots)
  const palette = choosePalette(pixels)
  const indexes = toIndexes(pixels, palette)

  const header = Buffer.alloc(13)
  header.writeUInt32BE(width, 0)
  header.writeUInt32BE(height, 4)
  header.set([bitsPerIndex, indexedColorType], 8)

  // Each row begins with a filter type byte, which we leave at 0 (no filter).
  const rows = Buffer.alloc((width + 1) * height)
  for (let y = 0; y < height; y++) rows.set(indexes.subarray(y * width, (y + 1) * width), y * (width + 1) + 1)

  return Buffer.concat([
    pngSignature,
    pngChunk('IHDR', header),
    pngChunk('PLTE', Buffer.from(palette.flat())),
    pngChunk('IDAT', deflateSync(rows, { level: 9 })),
    pngChunk('IEND', Buffer.alloc(0)),
  ])
}

/** Encodes frames as an animated GIF. Each frame only contains the pixels that have changed. */
export function encodeGif(frames: Frame[]): Uint8Array {
  const images = frames.map(({ screenshot, holdMs }) => ({ ...drawSideBySide([screenshot]), holdMs }))
  const palette = choosePalette(Buffer.concat(images.map(({ pixels }) => pixels)))

  const gif = gifenc.GIFEncoder()
  let previous: Uint8Array | undefined
  for (const { width, height, pixels, holdMs } of images) {
    const indexes = toIndexes(pixels, palette)
    const changes = indexes.map((index, at) => (index === previous?.[at] ? unchangedIndex : index))
    gif.writeFrame(changes, width, height, {
      palette: previous ? undefined : palette,
      delay: holdMs,
      transparent: previous !== undefined,
      transparentIndex: unchangedIndex,
      dispose: keepPreviousFrame,
    })
    previous = indexes
  }
  gif.finish()
  return gif.bytes()
}

/**
 * Decodes PNGs and returns their RGBA pixels, laid out side by side. We go through the SVG renderer of Quorum's charts,
 * because it can read PNG and so saves a dependency.
 */
function drawSideBySide(screenshots: Buffer[]): { width: number; height: number; pixels: Buffer } {
  let images = ''
  let width = -gapPx
  let height = 0
  for (const png of screenshots) {
    images += `<image x="${width + gapPx}" href="data:image/png;base64,${png.toString('base64')}"/>`
    // A PNG stores its width at byte 16 and its height at byte 20.
    width += gapPx + png.readUInt32BE(16)
    height = Math.max(height, png.readUInt32BE(20))
  }

  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}">${images}</svg>`
  const { pixels } = new Resvg(svg, { background: '#dde1e6', font: { loadSystemFonts: false } }).render()
  return { width, height, pixels }
}

/** Returns a palette of at most 255 colors. Quantizing averages similar colors, so we add the page's exact white. */
function choosePalette(pixels: Buffer): Color[] {
  return [white, ...gifenc.quantize(new Uint8Array(pixels), unchangedIndex - 1)]
}

/**
 * Maps each pixel to its nearest palette color. We don't use gifenc's `applyPalette`, because it first rounds to 16
 * bits, which makes white and light gray the same.
 */
function toIndexes(pixels: Buffer, palette: Color[]): Uint8Array {
  const indexByColor = new Map<number, number>()
  return new Uint8Array(pixels.length / 4).map((_, at) => {
    const rgb = pixels.readUInt32BE(at * 4) >>> 8
    let index = indexByColor.get(rgb)
    if (index === undefined) {
      index = gifenc.nearestColorIndex(palette, [rgb >> 16, (rgb >> 8) & 0xff, rgb & 0xff])
      indexByColor.set(rgb, index)
    }
    return index
  })
}

/** Builds a PNG chunk: the data's length, the type, the data, and a CRC of the type and data. */
function pngChunk(type: string, data: Buffer): Buffer {
  const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)])
  chunk.writeUInt32BE(data.length, 0)
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4)
  return chunk
}
