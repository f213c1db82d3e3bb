/**
 * Builds the bytes that a VNC server sends in the RFB protocol (RFC 6143), so that tests can feed them to our
 * screenshot client. Also has a PNG decoder for checking the resulting image.
 */
import { Resvg } from '@resvg/resvg-js'
import type { Screen } from '../../../src/proxmox/port.ts'

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const uint16s = (...values: number[]): Buffer => Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]))

/** What the server sends before the login result: its version, one security type (VNC password) and a challenge. */
export const greeting = Buffer.concat([Buffer.from('RFB 003.008\n'), hex('0102'), Buffer.alloc(16)])

/** The greeting, a successful login, and the server's init message: screen size, pixel format and the name `vm`. */
export const handshake = (width: number, height: number): Buffer =>
  Buffer.concat([
    greeting,
    hex('00000000'),
    uint16s(width, height),
    Buffer.alloc(16),
    hex('00000002'),
    Buffer.from('vm'),
  ])

/** A framebuffer update message that contains these rectangles. */
export const update = (...rectangles: Buffer[]): Buffer => Buffer.concat([uint16s(0, rectangles.length), ...rectangles])

/** A pseudo-rectangle that announces a new screen size. */
export const desktopSize = (width: number, height: number): Buffer =>
  Buffer.concat([uint16s(0, 0, width, height), hex('ffffff21')])

export const rawHeader = (x: number, y: number, width: number, height: number): Buffer =>
  uint16s(x, y, width, height, 0, 0)

/** Encodes part of the screen, by default all of it, as a raw rectangle with 32 bits per pixel. */
export function rawRectangle(
  screen: Screen,
  x = 0,
  y = 0,
  width = screen.width - x,
  height = screen.height - y,
): Buffer {
  const pixels = Buffer.alloc(width * height * 4)
  for (let index = 0; index < width * height; index++) {
    const source = ((y + Math.floor(index / width)) * screen.width + x + (index % width)) * 3
    pixels.writeUInt32LE(screen.pixels.readUIntBE(source, 3), index * 4)
  }
  return Buffer.concat([rawHeader(x, y, width, height), pixels])
}

// The other server messages, which have no image data.
export const bell = hex('02')
export const clipboard = Buffer.concat([hex('0300000000004e20'), Buffer.alloc(20_000, 'x')])
export const colorMap = Buffer.concat([hex('010000000002'), Buffer.alloc(12, 7)])

/** Decodes a PNG into RGB pixels. It uses resvg, which shares no code with our encoder. */
export function decodePng(png: Buffer): Screen {
  const [width, height] = [png.readUInt32BE(16), png.readUInt32BE(20)]
  const size = `width="${width}" height="${height}"`
  const image = `<image ${size} image-rendering="optimizeSpeed" href="data:image/png;base64,${png.toString('base64')}"/>`
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" ${size}>${image}</svg>`

  const rgba = new Resvg(svg, { font: { loadSystemFonts: false } }).render().pixels
  const pixels = Buffer.alloc(width * height * 3)
  // Copy the pixels without their alpha bytes.
  for (let index = 0; index < pixels.length; index++) pixels[index] = rgba[index + Math.floor(index / 3)]!
  return { width, height, pixels }
}
