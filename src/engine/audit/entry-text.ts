/** Formats a single audit trail entry, either for a table or as JSON. */
import type { AuditRecord, ReadEntry } from '../../core/audit.ts'

const maxDetailsLength = 120

/**
 * Returns a short description of an entry: its job ID, followed by its Proxmox task IDs, the Proxmox call that it
 * records or what the user requested.
 */
export function describeEntry({ job, upids = [], effect, line, path, plan, kind, card, result }: AuditRecord): string {
  // Show nothing for a forged job or event, because an attacker chose its IDs.
  if (result === 'forged-job' || result === 'forged-event') return ''
  const details = () => {
    if (kind === 'upid' || kind === 'ended') return upids
    // For a call to Proxmox, show its type, target and node, such as `qmstart 100 pve1`.
    if (effect) return [effect.types.join('|') || effect.step, effect.id, effect.node]
    return [plan?.title ?? line ?? path ?? card]
  }
  const text = [job, ...details()].filter(Boolean).join(' ')
  return text.length > maxDetailsLength ? `${text.slice(0, maxDetailsLength - 1)}…` : text
}

/**
 * Formats an entry as one line of JSON, including its signature. A modified entry has `changed: true` in place of its
 * content.
 */
export const toJson = ({ seq, record, prev, mac }: ReadEntry): string =>
  JSON.stringify({ ...(record ?? { seq, changed: true }), prev, mac })
