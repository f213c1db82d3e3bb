/** Byte size constants, and functions that parse and format sizes the way Proxmox does. */
export const KIB = 1024
export const MIB = 1024 ** 2
export const GIB = 1024 ** 3

const SUFFIXES = ['', 'K', 'M', 'G', 'T']

/** Formats a size in the largest unit that divides it, so 34359738368 becomes `32G`. As in Proxmox, 0 becomes `0T`. */
export function formatSize(bytes: number): string {
  let value = Math.floor(bytes)
  let step = 0
  while (step < SUFFIXES.length - 1 && value % 1024 === 0) {
    value /= 1024
    step++
  }
  return `${value}${SUFFIXES[step]}`
}

/** Parses a size such as `32G` into bytes. Returns 0 if the text isn't a size. */
export function parseSize(text: string | undefined): number {
  const [, digits = '0', suffix = ''] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(text ?? '') ?? []
  return Math.floor(Number(digits) * 1024 ** SUFFIXES.indexOf(suffix))
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** Formats a size as task logs do, such as `1.2 GiB`. */
export function renderBytes(bytes: number, digits = 1): string {
  const step = Math.min(UNITS.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** step).toFixed(digits)} ${UNITS[step]}`
}
