/**
 * Finds the guests that `cluster shutdown` set to the HA state `ignored` and that were never set back, for example
 * because the nodes were powered on by hand instead of with `cluster start`.
 *
 * In Proxmox they look like guests that an admin deliberately took out of HA. Only our stored record of the shutdown
 * shows that they should be running. `ha status` and `down` warn about them, and `ha arm` hands them back to HA.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { HaFault } from '../../cluster/ha/describe-protection.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { HaEntry } from '../../proxmox/port.ts'
import type { ShutdownRecord } from './shutdown-record.ts'

const texts = defineTexts({
  en: {
    summary: '{count} guests out of HA since the shutdown',
    text: 'HA neither starts nor recovers what the shutdown set to "ignored". To undo the shutdown: `cluster start`',
  },
  es: {
    summary: '{count} guests fuera de HA desde el apagado',
    text: 'HA no inicia ni recupera lo que el apagado dejó en «ignored». Para deshacer el apagado: `cluster start`',
  },
})

type Resource = Pick<HaEntry, 'sid' | 'requestState'>

/** Returns the HA service IDs, such as `vm:100`, that the shutdown set to `ignored` and that still are. */
export function listLeftIgnored(record: ShutdownRecord | undefined, resources: readonly Resource[]): string[] {
  if (!record?.ignoredSids || record.phase === 'started') return []

  const ignored = new Set(resources.filter(({ requestState }) => requestState === 'ignored').map(({ sid }) => sid))
  return record.ignoredSids.filter((sid) => ignored.has(sid))
}

export function warnOfLeftIgnored(
  record: ShutdownRecord | undefined,
  resources: readonly Resource[],
  language: Language,
): HaFault[] {
  const count = listLeftIgnored(record, resources).length
  const { summary, text } = texts[language]
  return count === 0 ? [] : [{ summary: interpolate(summary, { count }), text }]
}

/**
 * Removes guests that were handed back to HA from the record, so that a later `cluster start` doesn't undo whatever
 * users do with them from now on.
 */
export function withoutReturned(record: ShutdownRecord, sids: readonly string[]): ShutdownRecord {
  const vmids = new Set(sids.map(vmidOfSid))
  return {
    ...record,
    guests: record.guests.filter(({ vmid }) => !vmids.has(vmid)),
    ignoredSids: (record.ignoredSids ?? []).filter((sid) => !vmids.has(vmidOfSid(sid))),
  }
}
