/**
 * Decides which nodes of an incident still need a "verdict", the explanation from their logs of why they were away, and
 * adds one to the incident.
 *
 * A node's log can be read only when it is back, so each return is an open question until a verdict with that time is
 * stored. Nothing else records the work, so any process can find what is left after a crash.
 */
import type { Absence } from '../../../cluster/nodes/logs/read-verdict.ts'
import type { LogVerdict } from '../../../cluster/nodes/logs/verdict.ts'
import { type Incident, type IncidentVerdict, isActive, type Problem } from '../incidents.ts'
import { appendToTimeline, raiseVersion } from '../timeline.ts'

export interface UnexplainedAbsence {
  node: string
  absence: Absence
}

/** A node that comes and goes all night must not make its incident grow without end. */
const maxVerdictsPerNode = 10

const toSeconds = (at: string): number => Date.parse(at) / 1000
const isOutageProblem = ({ key }: Problem): boolean => key === 'quorum' || key === 'unseen'

/**
 * The nodes that are back, and have no verdict for that return.
 * @param sinceSeconds earlier returns get none, on the clock of events
 */
export function listOpenQuestions(incident: Incident, sinceSeconds: number): UnexplainedAbsence[] {
  const lostNodes = incident.problems.flatMap(({ key }) => /^node (.+)/.exec(key)?.[1] ?? [])
  const outageNodes = incident.outage?.nodes.map(({ name }) => name) ?? []

  return [...new Set([...lostNodes, ...outageNodes])].flatMap((node) => {
    const absence = findAbsence(incident, node, sinceSeconds)
    return absence ? { node, absence } : []
  })
}

function findAbsence(incident: Incident, node: string, sinceSeconds: number): Absence | undefined {
  const verdicts = listNodeVerdicts(incident, node)
  const isRemoved = incident.timeline.some(({ event }) => event?.kind === 'node.removed' && event.node === node)
  if (isRemoved || verdicts.length >= maxVerdictsPerNode) return undefined

  const problems = incident.problems.filter((problem) => problem.key === `node ${node}` || isOutageProblem(problem))
  if (problems.some(isActive)) return undefined

  const judgedUntilSeconds = verdicts.at(-1)?.backAtSeconds ?? sinceSeconds
  const unjudged = problems.filter(({ over }) => toSeconds(over!) > judgedUntilSeconds)
  if (unjudged.length === 0) return undefined

  return {
    of: unjudged.every(isOutageProblem) ? 'cluster' : 'node',
    lostAtSeconds: Math.min(...unjudged.map((problem) => findBeginSeconds(incident, problem))),
    backAtSeconds: Math.max(...unjudged.map(({ over }) => toSeconds(over!))),
  }
}

/** An outage is reported only once it has lasted, and its event says since when. */
function findBeginSeconds({ timeline }: Incident, { kind, at }: Problem): number {
  const event = timeline.find((entry) => entry.event?.kind === kind && entry.event.at === at)?.event
  return toSeconds(event?.since ?? at)
}

const listNodeVerdicts = ({ verdicts = [] }: Incident, node: string): IncidentVerdict[] =>
  verdicts.filter((verdict) => verdict.node === node)

/** Stores a verdict, and gives it a line in the thread if it is news. Returns the same object if that return has one already. */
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

  // If Quorum alone could not reach the nodes, it is no news that they ran.
  const hasLostQuorum = incident.problems.some(({ key }) => key === 'quorum')
  const isObvious = verdict.cause === 'kept-running' && !hasLostQuorum && verdict.evidence.length === 0
  const isRepeated = verdict.cause === 'cut-off' && previous?.cause === 'cut-off' && previous.nic === verdict.nic
  if (isObvious || isRepeated) return stored

  return appendToTimeline(stored, { at: new Date(nowMs).toISOString(), verdictIndex: verdicts.length - 1 })
}
