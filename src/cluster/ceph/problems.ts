import { fill, type Language } from '../../core/language.ts'
import type { Field, State } from '../../core/message.ts'
import type { CephCheck, CephStatus } from '../../proxmox/replies/ceph-status.ts'
import type { CephReading } from './read.ts'
import { redundancyOf } from './redundancy.ts'
import { checkTexts, statusTexts } from './status/texts.ts'

export interface CephProblem {
  /** The name of Ceph's health check, `NO_QUORUM` or `UNKNOWN`. */
  code: string
  severity: 'warning' | 'critical'
  cause: string
  next: string
}

/** Ceph only warns of these, although guests hang. */
const criticalCodes = ['PG_AVAILABILITY', 'POOL_FULL']
/** These decide whether a node or an OSD may stop, so a mute hides them neither from cards nor from incidents. */
const unmutableCodes = ['MON_DOWN', 'MGR_DOWN', 'OSD_DOWN', 'OSD_FULL', 'PG_AVAILABILITY', 'PG_DEGRADED']
const mostNames = 8

/** The health checks that count for cards and incidents: those that nobody has muted, and those too serious for a mute. */
export const listCountedChecks = ({ checks }: CephStatus): CephCheck[] =>
  checks.filter(({ code, isMuted }) => !isMuted || unmutableCodes.includes(code))

/** What is wrong with Ceph in words, the critical problems first. */
export function listProblems(reading: CephReading, language: Language): CephProblem[] {
  const texts = statusTexts[language]
  if (reading.state === 'silent') return [{ code: 'NO_QUORUM', severity: 'critical', ...texts.silent }]
  if (reading.state === 'unreadable') return [{ code: 'UNKNOWN', severity: 'warning', ...texts.unreadable }]
  if (reading.state !== 'running') return []
  const { upOsdCount, osdCount } = reading.status
  const checks = listCountedChecks(reading.status)
  const problems = checks.map((check) => describeCheck(check, language))
  const addUnlessListed = (problem: CephProblem): void => {
    if (!problems.some(({ code }) => code === problem.code)) problems.push(problem)
  }
  // Ceph says HEALTH_OK for an OSD that is down and out, and during the first minute of missing copies.
  if (upOsdCount < osdCount && !checks.some(({ code }) => code === 'OSD_DOWN')) {
    const cause = fill(texts.downAndOut.cause, { up: upOsdCount, count: osdCount })
    problems.push({ code: 'OSD_DOWN', severity: 'warning', cause, next: texts.downAndOut.next })
  }
  const redundancy = redundancyOf(reading.status)
  const { PG_DEGRADED, PG_AVAILABILITY, MGR_DOWN } = checkTexts[language]
  if (redundancy === 'degraded') addUnlessListed({ code: 'PG_DEGRADED', severity: 'warning', ...PG_DEGRADED })
  if (redundancy === 'unavailable')
    addUnlessListed({ code: 'PG_AVAILABILITY', severity: 'critical', ...PG_AVAILABILITY })
  if (!reading.status.hasActiveManager) addUnlessListed({ code: 'MGR_DOWN', severity: 'warning', ...MGR_DOWN })
  return problems.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
}

function describeCheck(check: CephCheck, language: Language): CephProblem {
  const texts = checkTexts[language]
  const { code, message } = check
  const { cause, next } = texts[code as keyof typeof texts] ?? texts.other
  const names = joinNames(namesIn(check)) || statusTexts[language].unnamed
  const isCritical = check.severity === 'HEALTH_ERR' || criticalCodes.includes(code) || isPaused(check)
  const sentences = [fill(cause, { names, summary: message })]
  if (check.isMuted) sentences.push(statusTexts[language].mutedButShown)
  return { code, severity: isCritical ? 'critical' : 'warning', cause: sentences.join(' '), next }
}

/** The flag `pause` stops all reads and writes. */
export const isPaused = ({ code, message }: CephCheck): boolean => code === 'OSDMAP_FLAGS' && message.includes('pause')

/** Ceph names daemons, hosts, pools and flags only in its texts. */
const namePatterns = [/\b((?:osd|mon)\.[\w-]+)/g, /^(?:host|Pool) (\S+)/g, /pool '([^']+)'/g, /^(\S+) flag\(s\) set/g]

function namesIn({ message, details }: CephCheck): string[] {
  const matches = [message, ...details].flatMap((line) =>
    namePatterns.flatMap((pattern) => [...line.matchAll(pattern)]),
  )
  return [...new Set(matches.map((match) => match[1]!))]
}

export function joinNames(names: readonly string[]): string {
  const shown = names.slice(0, mostNames).join(', ')
  return names.length > mostNames ? `${shown} (+${names.length - mostNames})` : shown
}

/** The state of a card that shows these problems. */
export function stateOfProblems(problems: readonly CephProblem[]): 'ok' | 'warning' | 'failed' {
  if (problems.length === 0) return 'ok'
  return problems.some(({ severity }) => severity === 'critical') ? 'failed' : 'warning'
}

/** Ceph in one line of the card of `status`; none for a cluster without Ceph. */
export function summarizeCeph(reading: CephReading, language: Language): (Field & { state: State })[] {
  if (reading.state === 'absent') return []
  const problems = listProblems(reading, language)
  const state = stateOfProblems(problems)
  const { health, osdsUp } = statusTexts[language]
  const parts = [health[state]]
  if (reading.state === 'running')
    parts.push(fill(osdsUp, { up: reading.status.upOsdCount, count: reading.status.osdCount }))
  const worst = problems.find(({ severity, code }) => severity === 'critical' || code === 'PG_DEGRADED') ?? problems[0]
  if (worst) parts.push(`${worst.cause} \`ceph status\``)
  return [{ name: 'Ceph', value: parts.join(' · '), state }]
}
