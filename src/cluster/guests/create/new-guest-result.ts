/**
 * Builds the short result card of `vm create` and `ct create`, for the three workers that create a guest. One line
 * replaces the plan's fields, such as `2 cores · 4 GiB memory · 32 GiB on nas · debian-12.iso`.
 */
import { defineTexts, interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import { formatSize, MiB } from '../../../core/values/args.ts'
import type { Outcome } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { parseConfig } from '../config/parse.ts'
import type { WithSteps } from '../guest-job.ts'

const texts = defineTexts({
  en: { cores: '{count} cores', memory: '{size} memory', disk: '{size} on {storage}' },
  es: { cores: '{count} núcleos', memory: '{size} de memoria', disk: '{size} en {storage}' },
})

/**
 * Returns the outcome's fields together with its summary, which gives the hardware as Proxmox has saved it. If that
 * can't be read, there is no summary, and the card keeps the plan's fields.
 */
export async function summarizeNewGuest(
  { proxmox, job }: WithSteps<never>,
  guest: GuestRef,
  fields: Field[],
): Promise<Pick<Outcome, 'fields' | 'summary'>> {
  const config = await bestEffort(proxmox.guestConfig(guest), 'the card then shows the plan')
  if (!config) return { fields }

  const { cores, sockets, memoryMiB, systemDisk, cdroms } = parseConfig(config)
  const strings = texts[job.language]
  const parts: string[] = []
  if (cores !== 'all') parts.push(interpolate(strings.cores, { count: cores * sockets }))
  parts.push(interpolate(strings.memory, { size: formatSize(memoryMiB * MiB) }))
  if (systemDisk?.bytes !== undefined) {
    parts.push(interpolate(strings.disk, { size: formatSize(systemDisk.bytes), storage: systemDisk.storage }))
  }
  const images = cdroms.filter(({ storage }) => storage !== undefined)
  parts.push(...images.map(({ disc }) => disc.slice(disc.lastIndexOf('/') + 1)))

  return { fields, summary: { text: parts.join(' · '), fields } }
}
