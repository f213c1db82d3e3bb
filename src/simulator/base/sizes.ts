/** Sizes in bytes, and how Proxmox writes them. */
export const KIB = 1024
export const MIB = 1024 ** 2
export const GIB = 1024 ** 3

const SUFFIXES = ['', 'K', 'M', 'G', 'T']

/** `34359738368` → `32G`: the largest unit that divides it. As in Proxmox, 0 is `0T`. */
export function formatSize(bytes: number): string {
  let value = Math.floor(bytes)
  let step = 0
  while (step < SUFFIXES.length - 1 && value % 1024 === 0) {
    value /= 1024
    step++
  }
  return `${value}${SUFFIXES[step]}`
}

/** `32G` → bytes; 0 for other texts. */
export function parseSize(text: string | undefined): number {
  const [, digits = '0', suffix = ''] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(text ?? '') ?? []
  return Math.floor(Number(digits) * 1024 ** SUFFIXES.indexOf(suffix))
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** `1.2 GiB`, as in task logs. */
export function renderBytes(bytes: number, digits = 1): string {
  const step = Math.min(UNITS.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** step).toFixed(digits)} ${UNITS[step]}`
}
