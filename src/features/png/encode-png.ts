/**
 * Encodes a full-color image, such as a screenshot of a VM, as a lossless PNG. For drawings with a few known colors,
 * `palette-png.ts` produces smaller files.
 */
import { setImmediate } from 'node:timers/promises'
import { constants } from 'node:zlib'
import type { Screen } from '../../proxmox/port.ts'
import { rowsPerTurn, writePng } from './png-file.ts'

const bytesPerPixel = 3
/** PNG's "Sub" filter, which stores each byte as the difference from the pixel to its left. Good for gradients. */
const subFilter = 1
/** Only compress runs of equal bytes. A full search makes a desktop smaller, but is four times slower on noise. */
const fastCompression = { strategy: constants.Z_RLE }

export async function encodePng({ width, height, pixels }: Screen): Promise<Buffer> {
  const rowBytes = width * bytesPerPixel
  // Each row has one extra byte at the start, for its filter type.
  const rows = Buffer.alloc((1 + rowBytes) * height)

  for (let y = 0; y < height; y++) {
    // Yield regularly, so that a large image doesn't block the event loop.
    if (y % rowsPerTurn === 0) await setImmediate()
    filterRow(pixels.subarray(y * rowBytes, (y + 1) * rowBytes), rows.subarray(y * (1 + rowBytes)))
  }
  return writePng({ width, height, rows }, fastCompression)
}

/** Writes the filter type and the filtered row to `target`. Negative differences wrap around, as PNG expects. */
function filterRow(row: Buffer, target: Buffer): void {
  target[0] = subFilter
  row.copy(target, 1, 0, bytesPerPixel)
  for (let i = bytesPerPixel; i < row.length; i++) target[1 + i] = row[i]! - row[i - bytesPerPixel]!
}
