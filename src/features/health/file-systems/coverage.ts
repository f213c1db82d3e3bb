/**
 * Builds the sentences in a health report that say in how many running guests we checked the file systems, and why we
 * couldn't in the others. For example: "File systems were checked in 3 of 5 running guests. Unknown: 2 without a guest
 * agent."
 *
 * A VM only reveals its file systems through the QEMU guest agent, which many VMs don't have. Without these sentences,
 * a report with no findings would suggest that no guest is running out of space.
 */
import { defineTexts, interpolate, type Locale } from '../../../core/language.ts'
import { timestampMarkup } from '../../../core/time.ts'
import { type FileSystemReading, type FileSystemReadings, type Gap, gaps } from '../report.ts'

/** The texts for a gap, which is the reason why we have no figures for a guest. */
interface GapStrings {
  /** Shown after a count, as in "2 without a guest agent". */
  brief: string
  /** Shown after a list of guests. */
  explained: string
}

const en = {
  checked: 'File systems were checked in {checkedCount} of {count} running guests.',
  checkedOfOne: 'File systems were checked in {checkedCount} of 1 running guest.',
  oldest: 'The oldest reading is from {time}.',
  rootOnly: 'In containers, only the root file system is checked.',
  unknown: 'Unknown: {reasons}.',
  gaps: {
    'no-agent': {
      brief: 'without a guest agent',
      explained:
        'no guest agent is configured. Install it in the VM, enable "QEMU Guest Agent" in its options, then shut it down and start it.',
    },
    'silent-agent': {
      brief: 'whose agent does not answer',
      explained: 'the guest agent does not answer. Check that it is installed and runs in the VM.',
    },
    'not-asked': { brief: 'not asked yet', explained: 'not asked yet. Each check asks some more agents.' },
    'left-out': { brief: 'left out in quorum.yaml', explained: 'left out by `watch.except` in quorum.yaml.' },
    'old-proxmox': {
      brief: 'on Proxmox VE before 9',
      explained: 'before Proxmox VE 9, asking an agent needs VM.Monitor, which allows far more than reading.',
    },
    privilege: {
      brief: 'for which the token lacks VM.GuestAgent.Audit',
      explained: 'the token lacks VM.GuestAgent.Audit. See `/pve doctor`',
    },
    'no-figures': { brief: 'without usable figures', explained: 'no usable figures were reported.' },
    'not-running': { brief: 'paused or in an unknown state', explained: 'paused, or in an unknown state.' },
    'unread-node': { brief: 'whose node does not answer', explained: 'the node does not answer.' },
    late: { brief: 'without an answer in time', explained: 'no answer came in time.' },
  } as const satisfies Record<Gap, GapStrings>,
} as const

const texts = defineTexts({
  en,
  es: {
    checked: 'Los sistemas de archivos se comprobaron en {checkedCount} de {count} guests en ejecución.',
    checkedOfOne: 'Los sistemas de archivos se comprobaron en {checkedCount} de 1 guest en ejecución.',
    oldest: 'La lectura más antigua es del {time}.',
    rootOnly: 'En los contenedores solo se comprueba el sistema de archivos raíz.',
    unknown: 'Sin datos: {reasons}.',
    gaps: {
      'no-agent': {
        brief: 'sin agente QEMU',
        explained:
          'no hay agente QEMU configurado. Instálalo en la VM, activa «QEMU Guest Agent» en sus opciones, y luego apágala e iníciala.',
      },
      'silent-agent': {
        brief: 'cuyo agente no responde',
        explained: 'el agente QEMU no responde. Revisa que esté instalado y en ejecución en la VM.',
      },
      'not-asked': {
        brief: 'aún sin consultar',
        explained: 'aún sin consultar. Cada comprobación consulta a algunos agentes más.',
      },
      'left-out': {
        brief: 'por exclusión en quorum.yaml',
        explained: '`watch.except` en quorum.yaml pide no consultar.',
      },
      'old-proxmox': {
        brief: 'en Proxmox VE anterior a 9',
        explained: 'antes de Proxmox VE 9, consultar a un agente requiere VM.Monitor, que permite mucho más que leer.',
      },
      privilege: {
        brief: 'porque al token le falta VM.GuestAgent.Audit',
        explained: 'al token le falta VM.GuestAgent.Audit. Consulta `/pve doctor`',
      },
      'no-figures': { brief: 'sin cifras válidas', explained: 'no se recibieron cifras válidas.' },
      'not-running': { brief: 'en pausa o en estado desconocido', explained: 'en pausa o en estado desconocido.' },
      'unread-node': { brief: 'cuyo nodo no responde', explained: 'el nodo no responde.' },
      late: { brief: 'sin respuesta a tiempo', explained: 'no llegó respuesta a tiempo.' },
    },
  },
})

/** The gaps that result from how the guest or cluster is set up, so that trying again wouldn't help. */
const expectedGaps: readonly Gap[] = ['no-agent', 'old-proxmox', 'left-out']

/** Returns whether we failed to get figures that the guest should have been able to provide. */
export function isUnread({ gap, hasNothingToRead }: FileSystemReading): boolean {
  if (gap === 'silent-agent' || gap === 'no-figures') return !hasNothingToRead
  return gap !== undefined && !expectedGaps.includes(gap)
}

/** Formats the key of a reading for display, such as `100 qemu web1` as `web1 (100)`. */
export function formatGuestName(key: string): string {
  const [vmid, _kind, ...nameParts] = key.split(' ')
  return `${nameParts.join(' ')} (${vmid})`
}

/** Groups the keys of the guests without figures by reason. Reasons that apply to no guest are left out. */
export function listGaps(
  readings: FileSystemReadings,
  { language }: Locale,
): (GapStrings & { guests: readonly string[] })[] {
  const keysByGap = new Map<Gap | undefined, string[]>(gaps.map((gap) => [gap, []]))
  for (const key in readings) keysByGap.get(readings[key]!.gap)?.push(key)

  return gaps.flatMap((gap) => {
    const guests = keysByGap.get(gap)!
    return guests.length === 0 ? [] : { ...texts[language].gaps[gap], guests }
  })
}

/** Returns the sentences for the report, or none if no guest is running. */
export function describeFileSystemCoverage(readings: FileSystemReadings, nowMs: number, locale: Locale): string[] {
  const strings = texts[locale.language]
  const allReadings = Object.values(readings)
  if (allReadings.length === 0) return []

  const checked = allReadings.filter(({ gap }) => gap === undefined)
  const template = allReadings.length === 1 ? strings.checkedOfOne : strings.checked
  const sentences = [interpolate(template, { checkedCount: checked.length, count: allReadings.length })]

  const reasons = listGaps(readings, locale).map(({ guests, brief }) => `${guests.length} ${brief}`)
  if (reasons.length > 0) sentences.push(interpolate(strings.unknown, { reasons: reasons.join(', ') }))

  const oldestMs = checked.reduce((oldest, { readAtMs }) => Math.min(oldest, readAtMs), nowMs)
  if (oldestMs < nowMs) sentences.push(interpolate(strings.oldest, { time: timestampMarkup(oldestMs, locale) }))
  if (checked.some(({ isRootOnly }) => isRootOnly)) sentences.push(strings.rootOnly)
  return sentences
}
