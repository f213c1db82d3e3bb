/** Words the result of checking the whole audit trail, for the chat and for `quorum audit verify`. */
import type { AuditVerdict } from '../audit.ts'
import { getLanguage, interpolate } from '../language.ts'
import type { Strings } from '../ports.ts'
import { shortenList } from './name-list.ts'

const maxFaults = 20

export function describeAuditVerdict(
  { entries, heads, absent = [], faults }: AuditVerdict,
  strings: Strings,
): { title: string; lines: string[] } {
  const { audit } = strings
  const notes = [
    ...absent.map(({ from, to }) => interpolate(audit.absent, { from, to })),
    heads > 0 ? interpolate(audit.held, { heads }) : audit.unheld,
  ]
  const lines = faults.map(({ code, from, to, file }) => {
    const line = interpolate(audit.faults[code], { from, to })
    return file === undefined ? line : `${file}: ${line}`
  })
  if (faults.length > 0)
    return { title: audit.broken, lines: [...shortenList(lines, getLanguage(strings), maxFaults), ...notes] }
  if (entries === 0) return { title: audit.empty, lines: notes }
  return { title: interpolate(audit.whole, { entries }), lines: notes }
}
