/**
 * Turns Ceph's status into a list of problems, each with a cause and a next step for the user.
 *
 * Ceph reports health checks with codes such as `OSD_DOWN`, but we can't show its severity unchanged. It only gives a
 * warning when guests are already hanging, admins can mute checks, and it can report HEALTH_OK while an OSD is down. So
 * we raise some checks to critical, ignore some mutes, and infer some problems from the daemon counts and the states of
 * the placement groups (PGs).
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { Field, State } from '../../core/message.ts'
import { quote } from '../../core/observed.ts'
import type { CephCheck, CephStatus } from '../../proxmox/replies/ceph-status.ts'
import type { CephReading } from './read.ts'
import { findUnfamiliarPgState, judgeRedundancy } from './redundancy.ts'
import { cephStatusTexts, checkTexts } from './status/texts.ts'

export interface CephProblem {
  /** The code of a Ceph health check, or one of our own codes `NO_QUORUM` and `UNKNOWN`. */
  code: string
  severity: 'warning' | 'critical'
  cause: string
  next: string
}

/** Checks that we treat as critical because guests hang, although Ceph only rates them as warnings. */
const criticalCodes = ['PG_AVAILABILITY', 'POOL_FULL']
/** Checks that cards and incidents show even if muted, because they decide whether a node or OSD may be stopped. */
const unmutableCodes = ['MON_DOWN', 'MGR_DOWN', 'OSD_DOWN', 'OSD_FULL', 'PG_AVAILABILITY', 'PG_DEGRADED']
/** The maximum number of names (of OSDs, hosts or pools, for example) to list in one message. */
export const maxCephNames = 8

/** Returns the health checks that cards and incidents use: the unmuted ones, and those too serious to mute. */
export const listCountedChecks = ({ checks }: CephStatus): CephCheck[] =>
  checks.filter(({ code, isMuted }) => !isMuted || unmutableCodes.includes(code))

/** Describes what is wrong with Ceph, with critical problems first. */
export function listProblems(reading: CephReading, language: Language): CephProblem[] {
  const texts = cephStatusTexts[language]
  if (reading.state === 'silent') return [{ code: 'NO_QUORUM', severity: 'critical', ...texts.silent }]
  if (reading.state === 'unreadable') return [{ code: 'UNKNOWN', severity: 'warning', ...texts.unreadable }]
  if (reading.state !== 'running') return []

  const problems = listCountedChecks(reading.status).map((check) => describeCheck(check, language))
  for (const inferred of inferProblems(reading.status, language)) {
    const isReported = problems.some(({ code }) => code === inferred.code)
    if (!isReported) problems.push(inferred)
  }

  const criticalProblems = problems.filter(({ severity }) => severity === 'critical')
  const warnings = problems.filter(({ severity }) => severity === 'warning')
  return [...criticalProblems, ...warnings]
}

/**
 * Infers problems from the state of the daemons and the data. This is needed because Ceph reports HEALTH_OK for an OSD
 * that is both down and out, and for the first minute after copies go missing.
 */
function inferProblems(status: CephStatus, language: Language): CephProblem[] {
  const texts = checkTexts[language]
  const problems: CephProblem[] = []

  if (status.upOsdCount < status.osdCount) {
    const { downAndOut } = cephStatusTexts[language]
    const cause = interpolate(downAndOut.cause, { up: status.upOsdCount, count: status.osdCount })
    problems.push({ code: 'OSD_DOWN', severity: 'warning', cause, next: downAndOut.next })
  }

  const redundancy = judgeRedundancy(status)
  if (redundancy === 'degraded') {
    problems.push({ code: 'PG_DEGRADED', severity: 'warning', ...texts.PG_DEGRADED })
  } else if (redundancy === 'unavailable') {
    problems.push({ code: 'PG_AVAILABILITY', severity: 'critical', ...texts.PG_AVAILABILITY })
  }

  const unfamiliarState = findUnfamiliarPgState(status)
  if (unfamiliarState !== undefined) {
    const { cause, next } = cephStatusTexts[language].unfamiliar
    problems.push({
      code: 'UNKNOWN',
      severity: 'warning',
      cause: interpolate(cause, { word: quote(unfamiliarState) }),
      next,
    })
  }

  if (!status.hasActiveManager) problems.push({ code: 'MGR_DOWN', severity: 'warning', ...texts.MGR_DOWN })
  return problems
}

function describeCheck(check: CephCheck, language: Language): CephProblem {
  const { code, message } = check
  const texts = checkTexts[language]
  const text = texts[code as keyof typeof texts] ?? texts.other

  const names = joinFirstNames(extractNames(check), language, maxCephNames) || cephStatusTexts[language].unnamed
  let cause = interpolate(text.cause, { names, summary: message })
  if (check.isMuted) cause += ` ${cephStatusTexts[language].mutedButShown}`

  const isCritical = check.severity === 'HEALTH_ERR' || criticalCodes.includes(code) || isPaused(check)
  return { code, severity: isCritical ? 'critical' : 'warning', cause, next: text.next }
}

/** Returns whether this check reports Ceph's `pause` flag, which stops all reads and writes. */
export const isPaused = ({ code, message }: CephCheck): boolean => code === 'OSDMAP_FLAGS' && message.includes('pause')

/**
 * Patterns for the names of daemons, hosts, pools and flags, which Ceph only provides inside its messages. They match
 * text such as `osd.3`, `host pve2`, `pool 'data'` and `noout flag(s) set`.
 */
const namePatterns = [/\b((?:osd|mon)\.[\w-]+)/g, /^(?:host|Pool) (\S+)/g, /pool '([^']+)'/g, /^(\S+) flag\(s\) set/g]

function extractNames({ message, details }: CephCheck): string[] {
  const names = new Set<string>()
  for (const line of [message, ...details]) {
    for (const pattern of namePatterns) {
      for (const match of line.matchAll(pattern)) names.add(match[1]!)
    }
  }
  return [...names]
}

/** Returns the overall state for a card that shows these problems. */
export function stateOfProblems(problems: readonly CephProblem[]): 'ok' | 'warning' | 'failed' {
  if (problems.length === 0) return 'ok'
  return problems.some(({ severity }) => severity === 'critical') ? 'failed' : 'warning'
}

/** Returns a one-line summary of Ceph for the `status` command, or an empty list for a cluster without Ceph. */
export function summarizeCeph(reading: CephReading, language: Language): (Field & { state: State })[] {
  if (reading.state === 'absent') return []

  const texts = cephStatusTexts[language]
  const problems = listProblems(reading, language)
  const state = stateOfProblems(problems)

  const parts = [texts.health[state]]
  if (reading.state === 'running') {
    parts.push(interpolate(texts.osdsUp, { up: reading.status.upOsdCount, count: reading.status.osdCount }))
  }

  const seriousProblem = problems.find(({ severity, code }) => severity === 'critical' || code === 'PG_DEGRADED')
  const mainProblem = seriousProblem ?? problems[0]
  if (mainProblem) parts.push(`${mainProblem.cause} \`ceph status\``)

  return [{ name: 'Ceph', value: parts.join(' · '), state }]
}
