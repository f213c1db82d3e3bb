/** Formats one entry of the audit trail, for a table or as JSON. */
import type { AuditRecord, ReadEntry } from '../../core/audit.ts'

const maxDetailsLength = 120

/** The details that identify an entry: its job, and the task, the call or the typed line. */
export function describeEntry({ job, upids = [], effect, line, path, plan, kind, card, result }: AuditRecord): string {
  // The ids in these entries were chosen by a forger, so they are not shown.
  if (result === 'forged-job' || result === 'forged-event') return ''
  const details = () => {
    if (kind === 'upid' || kind === 'ended') return upids
    if (effect) return [effect.types.join('|') || effect.step, effect.id, effect.node]
    return [plan?.title ?? line ?? path ?? card]
  }
  const text = [job, ...details()].filter(Boolean).join(' ')
  return text.length > maxDetailsLength ? `${text.slice(0, maxDetailsLength - 1)}…` : text
}

/** One line of JSON, with the signature. */
export const toJson = ({ seq, record, prev, mac }: ReadEntry): string =>
  JSON.stringify({ ...(record ?? { seq, changed: true }), prev, mac })
