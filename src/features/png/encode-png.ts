/** Encodes a picture whose colours are not known in advance, such as a VM's screen, as a PNG without loss. */
import { setImmediate } from 'node:timers/promises'
import { constants } from 'node:zlib'
import type { Screen } from '../../proxmox/port.ts'
import { rowsPerTurn, writePng } from './png-file.ts'

const bytesPerPixel = 3
/** The filter that stores each byte as its difference from the pixel to the left, which makes gradients small. */
const subFilter = 1
/** It looks only for runs of equal bytes. A full search makes a desktop smaller, but takes four times as long for noise. */
const fastCompression = { strategy: constants.Z_RLE }

export async function encodePng({ width, height, pixels }: Screen): Promise<Buffer> {
  const rowBytes = width * bytesPerPixel
  const rows = Buffer.alloc((1 + rowBytes) * height)

  for (let y = 0; y < height; y++) {
    if (y % rowsPerTurn === 0) await setImmediate()
    filterRow(pixels.subarray(y * rowBytes, (y + 1) * rowBytes), rows.subarray(y * (1 + rowBytes)))
  }
  return writePng({ width, height, rows }, fastCompression)
}

function filterRow(row: Buffer, target: Buffer): void {
  target[0] = subFilter
  row.copy(target, 1, 0, bytesPerPixel)
  for (let i = bytesPerPixel; i < row.length; i++) target[1 + i] = row[i]! - row[i - bytesPerPixel]!
}
