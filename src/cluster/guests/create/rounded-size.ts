/** Rounds the size of a new disk to whole GiB, which is the unit in which Quorum has Proxmox allocate it. */
import { defineTexts, getLanguage, interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { formatSize, GiB } from '../../../core/values/args.ts'

const texts = defineTexts({
  en: { rounded: 'The disk size is rounded up from {wanted} to {size}.' },
  es: { rounded: 'El tamaño del disco se redondea de {wanted} a {size}.' },
})

/** Returns the size in GiB, and a warning if that is more than was asked for. */
export function roundDiskSize(bytes: number, strings: Strings): { sizeGiB: number; warnings: string[] } {
  const sizeGiB = Math.ceil(bytes / GiB)
  const values = { wanted: formatSize(bytes), size: formatSize(sizeGiB * GiB) }
  if (values.wanted === values.size) return { sizeGiB, warnings: [] }
  return { sizeGiB, warnings: [interpolate(texts[getLanguage(strings)].rounded, values)] }
}
