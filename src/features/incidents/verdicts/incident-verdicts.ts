/**
 * Finds the nodes of an incident that still need a verdict, and adds verdicts to the incident. A verdict is the
 * explanation, taken from a node's logs, of why it was missing from the cluster, such as a reboot or a lost network.
 *
 * We can only read a node's log once the node is back. So each return needs a verdict until one with that return time
 * is stored. Since this follows from the incident alone, any process can pick up the remaining work after a crash.
 */
import type { Absence } from '../../../cluster/nodes/logs/read-verdict.ts'
import type { LogVerdict } from '../../../cluster/nodes/logs/verdict.ts'
import { type Incident, type IncidentVerdict, isActive, type Problem } from '../incidents.ts'
import { appendToTimeline, raiseVersion } from '../timeline.ts'

export interface UnexplainedAbsence {
  node: string
  absence: Absence
}

/** Keeps the incident from growing without limit if a node comes and goes all night. */
const maxVerdictsPerNode = 10

const toSeconds = (at: string): number => Date.parse(at) / 1000
/** Returns whether the problem is cluster-wide: quorum was lost, or we couldn't reach the cluster (`unseen`). */
const isOutageProblem = ({ key }: Problem): boolean => key === 'quorum' || key === 'unseen'

/**
 * Returns the nodes that are back but have no verdict for that return yet.
 * @param sinceSeconds for a node without a verdict, earlier returns are ignored. Uses the same clock as event
 *   timestamps.
 */
export function listOpenQuestions(incident: Incident, sinceSeconds: number): UnexplainedAbsence[] {
  // The problem of a lost node has a key such as `node pve1`.
  const lostNodes = incident.problems.flatMap(({ key }) => /^node (.+)/.exec(key)?.[1] ?? [])
  const outageNodes = incident.outage?.nodes.map(({ name }) => name) ?? []

  return [...new Set([...lostNodes, ...outageNodes])].flatMap((node) => {
    const absence = findAbsence(incident, node, sinceSeconds)
    return absence ? { node, absence } : []
  })
}

/**
 * Returns the period of absence that the node's verdicts don't cover yet. Returns `undefined` if there is none, or if
 * the node is still missing, was removed or has too many verdicts.
 */
function findAbsence(incident: Incident, node: string, sinceSeconds: number): Absence | undefined {
  const verdicts = listNodeVerdicts(incident, node)
  const isRemoved = incident.timeline.some(({ event }) => event?.kind === 'node.removed' && event.node === node)
  if (isRemoved || verdicts.length >= maxVerdictsPerNode) return undefined

  const problems = incident.problems.filter((problem) => problem.key === `node ${node}` || isOutageProblem(problem))
  if (problems.some(isActive)) return undefined

  // None of the problems is active, so each has its end time in `over`.
  const explainedUntilSeconds = verdicts.at(-1)?.backAtSeconds ?? sinceSeconds
  const unexplainedProblems = problems.filter(({ over }) => toSeconds(over!) > explainedUntilSeconds)
  if (unexplainedProblems.length === 0) return undefined

  // Merge the unexplained problems into one absence, from the start of the first to the end of the last.
  return {
    of: unexplainedProblems.every(isOutageProblem) ? 'cluster' : 'node',
    lostAtSeconds: Math.min(...unexplainedProblems.map((problem) => findBeginSeconds(incident, problem))),
    backAtSeconds: Math.max(...unexplainedProblems.map(({ over }) => toSeconds(over!))),
  }
}

/** Returns when a problem began. An outage is only reported after a while, so prefer its event's `since`. */
function findBeginSeconds({ timeline }: Incident, { kind, at }: Problem): number {
  const event = timeline.find((entry) => entry.event?.kind === kind && entry.event.at === at)?.event
  return toSeconds(event?.since ?? at)
}

const listNodeVerdicts = ({ verdicts = [] }: Incident, node: string): IncidentVerdict[] =>
  verdicts.filter((verdict) => verdict.node === node)

/**
 * Returns the incident with the verdict added, plus a timeline entry if the verdict says something new. Returns the
 * same object if that absence already has a verdict.
 */
export function addVerdict(
  incident: Incident,
  verdict: LogVerdict,
  { backAtSeconds }: Absence,
  nowMs: number,
): Incident {
  const previous = listNodeVerdicts(incident, verdict.node).at(-1)
  if (previous && previous.backAtSeconds >= backAtSeconds) return incident

  const verdicts = [...(incident.verdicts ?? []), { ...verdict, backAtSeconds }]
  const stored = raiseVersion({ ...incident, verdicts })

  // If the cluster kept its quorum and only we couldn't reach it, it's no surprise that the nodes kept running.
  const hasLostQuorum = incident.problems.some(({ key }) => key === 'quorum')
  const isObvious = verdict.cause === 'kept-running' && !hasLostQuorum && verdict.evidence.length === 0
  // A node that is cut off again with the same network interface (`nic`) needs no second timeline entry.
  const isRepeated = verdict.cause === 'cut-off' && previous?.cause === 'cut-off' && previous.nic === verdict.nic
  if (isObvious || isRepeated) return stored

  return appendToTimeline(stored, { at: new Date(nowMs).toISOString(), verdictIndex: verdicts.length - 1 })
}
