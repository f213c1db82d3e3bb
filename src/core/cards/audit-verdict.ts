/** Formats the result of verifying the whole audit trail, for the chat and for `quorum audit verify`. */
import type { AuditVerdict } from '../audit.ts'
import { getLanguage, interpolate } from '../language.ts'
import type { Strings } from '../ports.ts'
import { shortenList } from './name-list.ts'

const maxListedFaults = 20

/**
 * Returns a title with the overall result, and lines that list any faults. The last lines note which entries are
 * missing on this host, and how many saved heads (checkpoints of the trail) were compared.
 */
export function describeAuditVerdict(
  { entries, heads, absent = [], faults }: AuditVerdict,
  strings: Strings,
): { title: string; lines: string[] } {
  const { audit } = strings
  const notes = [
    ...absent.map(({ from, to }) => interpolate(audit.absent, { from, to })),
    // `held` says how many saved heads were compared. `unheld` warns that there were none, so a truncated end can't be
    // detected.
    heads > 0 ? interpolate(audit.held, { heads }) : audit.unheld,
  ]
  const faultLines = faults.map(({ code, from, to, file }) => {
    const line = interpolate(audit.faults[code], { from, to })
    return file === undefined ? line : `${file}: ${line}`
  })
  if (faults.length > 0)
    return { title: audit.broken, lines: [...shortenList(faultLines, getLanguage(strings), maxListedFaults), ...notes] }
  if (entries === 0) return { title: audit.empty, lines: notes }
  return { title: interpolate(audit.whole, { entries }), lines: notes }
}
