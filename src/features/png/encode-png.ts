/** Encodes a full-color image, such as a screenshot of a VM, as a lossless PNG. */
import { buffer } from 'node:stream/consumers'
import { constants } from 'node:zlib'
import type { PNGOptions } from 'pngjs'
import type { Screen } from '../../proxmox/port.ts'

const rgbColorType = 2

const options: PNGOptions = {
  inputColorType: rgbColorType,
  inputHasAlpha: false,
  colorType: rgbColorType,
  // PNG's "Sub" filter stores each byte as the difference from the pixel to its left. The default tries all five.
  filterType: 1,
  // Only compress runs of equal bytes. A full search makes a desktop smaller, but is four times slower on noise.
  deflateStrategy: constants.Z_RLE,
  // Larger than the default, because zlib goes back to the event loop for each chunk of output.
  deflateChunkSize: 256 * 1024,
}

export async function encodePng({ width, height, pixels }: Screen): Promise<Buffer> {
  // Load the library on demand, because most processes never capture a screen.
  const { PNG } = await import('pngjs')
  // Set the size afterwards, or the constructor would allocate pixels that we don't use.
  const png = Object.assign(new PNG(options), { width, height, data: pixels })
  return buffer(png.packStream())
}
