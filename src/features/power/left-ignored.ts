/**
 * The guests that `cluster shutdown` has set to the HA state `ignored`, and that are still so.
 *
 * Proxmox shows them like guests that an admin has taken out of HA on purpose. Only the shutdown's record tells that they
 * are meant to run, so `ha status` and `down` warn of them, and `ha arm` gives them back to HA.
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

/** A later `cluster start` must not undo what people do with these guests from now on. */
export function withoutReturned(record: ShutdownRecord, sids: readonly string[]): ShutdownRecord {
  const vmids = new Set(sids.map(vmidOfSid))
  return {
    ...record,
    guests: record.guests.filter(({ vmid }) => !vmids.has(vmid)),
    ignoredSids: (record.ignoredSids ?? []).filter((sid) => !vmids.has(vmidOfSid(sid))),
  }
}
