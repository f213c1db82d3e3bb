/**
 * Describes the situation in an open incident's chat message: what is broken, what happens next, and what users should
 * do. `describeSituation` picks the variant for a power cut, Ceph, a guest fault, a cluster outage, a failed node or
 * anything else.
 *
 * The text depends on what Proxmox does automatically. After a node fails, HA fences it (waits until it must be off)
 * and restarts its HA guests elsewhere. Other guests stay down until the node is back. Without quorum, HA recovers
 * nothing, and the nodes that run HA guests reset themselves.
 */
import { describeTokenRepair } from '../../../cluster/access/token-faults.ts'
import { lacksDiskOn } from '../../../cluster/guests/stranded/stranded.ts'
import { adviseOnDeadNodes, type Step } from '../../../cluster/ha/prediction/dead-node-step.ts'
import { isManagedState, type OutlookNode } from '../../../cluster/ha/prediction/forecast.ts'
import { describeOutlook } from '../../../cluster/ha/prediction/outlook.ts'
import { joinFewNames, joinInSentence, maxNamesInSentence } from '../../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked } from '../../../core/language.ts'
import type { Template } from '../../../core/placeholders.ts'
import { guestsStillDown } from '../affected.ts'
import { cephOutlook, isCephIncident, withCeph } from '../ceph-card.ts'
import { findStoredRecovery } from '../failovers.ts'
import { faultIncidentOutlook, isFaultIncident } from '../faults/fault-card.ts'
import { type AffectedGuest, type Incident, type IncidentEvent, mainEvent } from '../incidents.ts'
import { findResetNodes, hasProblem, isClusterOutage, isNodeOrClusterFailure, newestEvent } from '../outage.ts'
import { readPowerCutCard } from '../power-cut.ts'
import { listCurrentEvents, listStillAffected } from './current-events.ts'
import { adviseOnDownGuests, adviseOnGuest, groupDownGuests, lastKnownNode } from './down-guests.ts'
import { failedBackupsOf } from './failed-backups.ts'
import { describeGuests, findSighting, formatGuestSentence, getGuestName, joinSentences } from './guest-sentences.ts'
import { getEventTemplateValues, plural, type RenderContext } from './incident-lines.ts'
import { listScreenCommands } from './screen-buttons.ts'
import { listStartStep } from './start-step.ts'
import { describeStorageLoss } from './storage-loss.ts'

/** How much sooner HA can recover the guests of a node that was shut down than those of one that failed. */
const fencingWaitSeconds = 60

/** What an incident means for users. The parts are shown in this order, and empty ones are left out. */
export interface Situation {
  /** What is broken for users. */
  broken: string
  /** What happens next automatically, and when. */
  next: string
  /** What users should do. */
  action: string
  /** The commands that carry out `action`, most important first. */
  commands: Step[]
}

export function describeSituation(incident: Incident, context: RenderContext): Situation {
  const powerCut = readPowerCutCard(incident, context)
  if (powerCut) return { broken: powerCut.text, next: '', action: '', commands: [] }
  if (isCephIncident(incident)) return cephOutlook(incident, context)
  if (isFaultIncident(incident)) return faultIncidentOutlook(incident, context)

  const outlook = isClusterOutage(incident) ? describeOutage(incident, context) : describeFailure(incident, context)
  // Add buttons that show the screens of VMs that may not have booted properly.
  const screens = listScreenCommands(listGuestsToLookAt(incident), context.language, incident.affected.length)
  return { ...outlook, commands: [...outlook.commands, ...screens] }
}

/**
 * Returns the guests that have a process but may not be working. After a node or cluster failure, we leave out those
 * that had no downtime or are known to respond.
 */
function listGuestsToLookAt(incident: Incident): AffectedGuest[] {
  if (incident.staleSince !== undefined || hasProblem(incident, 'unseen')) return []

  const troubled = guestsStillDown(incident).filter(({ trouble }) => trouble && trouble.kind !== 'unlisted')
  const isInDoubt = (guest: AffectedGuest): boolean =>
    !isNodeOrClusterFailure(incident) || ['started', 'agentSilent'].includes(findSighting(guest))
  return [...troubled, ...incident.affected.filter((guest) => guest.state === 'running' && isInDoubt(guest))]
}

function describeFailure(incident: Incident, context: RenderContext): Situation {
  // Don't give the advice for a lost node if it has been removed from the cluster, since it can't be powered on.
  const isRemoved = incident.timeline.some(({ event }) => event?.kind === 'node.removed')
  const { node } = incident
  if (isRemoved && node !== undefined && guestsStillDown(incident).some((guest) => lastKnownNode(guest) === node)) {
    const action = interpolate(context.strings.incidents.moveFiles, { node })
    return { broken: describeGuests(incident, context), next: '', action, commands: [] }
  }

  const isNodeLost = mainEvent(incident)?.kind === 'node.lost' && !isRemoved
  return isNodeLost
    ? withCeph(describeNodeFailure(incident, context), incident, context)
    : describeStandardAdvice(incident, context)
}

const nodeStates = {
  'node.lost': 'offline',
  'node.fencing': 'fencing',
  'node.fenced': 'fenced',
  'node.back': 'online',
} as const

/** Derives the state of the incident's node from its timeline, as input for predicting what HA does next. */
export function describeFailedNode(incident: Incident): OutlookNode {
  const { node, timeline, overdue } = incident
  const lost = mainEvent(incident)
  const newest = timeline.findLast(({ event }) => event && event.node === node && event.kind in nodeStates)?.event
  const state = nodeStates[newest?.kind as keyof typeof nodeStates] ?? 'offline'

  const seconds = lost && newest ? Math.round((Date.parse(newest.at) - Date.parse(lost.at)) / 1000) : 0
  // A node that was shut down releases its HA lock, which saves the minute that fencing would wait for it.
  const wasShutDown = lost?.planned === true
  const savedSeconds = wasShutDown ? fencingWaitSeconds : 0
  // Infinity makes the forecast say that the recovery is overdue.
  const offlineSeconds = overdue ? Number.POSITIVE_INFINITY : seconds + savedSeconds

  return { name: node!, state, offlineSeconds, isOff: wasShutDown, isCutOff: incident.cutOffNodes?.includes(node!) }
}

function describeNodeFailure(incident: Incident, context: RenderContext): Situation {
  const { incidents, ha } = context.strings
  const node = describeFailedNode(incident)
  const isOnline = node.state === 'online'
  const outlook = describeGuestsWithQuorum(incident, isOnline ? [] : [node], context)

  // Without quorum we can't say what HA does next, and a separate incident covers that.
  if (incident.staleSince !== undefined) return { ...outlook, next: '', action: ha.outlook.restoreQuorum }

  const values = { node: node.name }
  if (hasProblem(incident, `boot ${node.name}`)) {
    const { next, action } = incidents.advice['node.boot-stalled']
    return { ...outlook, next: interpolate(next, values), action: interpolate(action, values) }
  }
  // Once the node has booted and all guests are running, mention that HA may move some back to it (their `home`).
  if (incident.awaitedBoots) return outlook

  const isAllRunning = isOnline && guestsStillDown(incident).length === 0
  const canFailBack = incident.affected.some(
    (guest) => guest.state === 'running' && guest.node !== node.name && guest.failover?.recovery?.home === node.name,
  )
  return isAllRunning && canFailBack ? { ...outlook, next: interpolate(incidents.failingBack, values) } : outlook
}

/**
 * Builds the outlook for a cluster that has quorum, covering each offline node and each node with guests that are down.
 */
function describeGuestsWithQuorum(
  incident: Incident,
  offline: readonly OutlookNode[],
  context: RenderContext,
): Situation {
  const { incidents, ha } = context.strings
  const offlineNames = offline.map(({ name }) => name)
  const cutOffNodes = offline.filter(({ isCutOff }) => isCutOff)
  const bootingNames = (incident.awaitedBoots ?? []).filter((node) => !offlineNames.includes(node))

  const downGuests = groupDownGuests(incident, offlineNames)
  const outlooks = describeNodes(offline, downGuests.waiting, incident, context)
  // HA has recovered these guests, but their new node hasn't reported on them yet.
  const reassigned = downGuests.unexplained.filter(({ haState, node, from }) => haState && node !== from)
  const guestsToStart = outlooks.flatMap((outlook) => outlook.guestsToStart)
  return {
    broken: joinSentences([
      ...cutOffNodes.map(({ name }) => interpolate(ha.outlook.cutOff, { node: name })),
      describeGuests(incident, context),
    ]),
    next: joinSentences([
      ...bootingNames.map((node) => interpolate(incidents.stillBooting, { node })),
      ...outlooks.map(({ next }) => next),
      formatGuestSentence(incidents.reassigned, reassigned, context),
      formatGuestSentence(incidents.startsAtBoot, downGuests.starting, context),
    ]),
    action: adviseOnDownGuests(downGuests, outlooks, incident, context),
    commands: [...listStartStep(guestsToStart, context), ...outlooks.flatMap(({ nodeSteps }) => nodeSteps)],
  }
}

/** Returns an outlook for each offline node, and for each other node that has waiting guests. */
function describeNodes(
  offline: readonly OutlookNode[],
  waiting: readonly AffectedGuest[],
  incident: Incident,
  context: RenderContext,
) {
  const { haGap, deadLrmNodes, manualPowerNodes, awaitedBoots = [] } = incident
  // If HA is disarmed or has no manager (`haGap`), it protects none of the guests.
  const protection = haGap && ({ verdict: 'unprotected', gap: haGap } as const)
  const nodeNames = new Set([...offline.map(({ name }) => name), ...waiting.map(lastKnownNode)])

  const describe = (nodes: readonly string[]) => {
    const name = joinFewNames(nodes, context.language)
    const offlineNode = offline.find((node) => node.name === name)
    const node: OutlookNode = offlineNode ?? {
      name,
      state: 'online',
      isBack: true,
      isBooting: awaitedBoots.includes(name),
    }
    const guests = waiting
      .filter((guest) => nodes.includes(lastKnownNode(guest)))
      .map((guest) => ({
        ...guest,
        running: false,
        recovery: findStoredRecovery(guest),
        isStranded: !offlineNode && lacksDiskOn(guest.failover?.startBlockers ?? [], name),
        protection: isManagedState(guest.haState) ? protection : undefined,
      }))
    return describeOutlook(
      { node, guests, hasQuorum: true, isHaDisarmed: haGap === 'disarmed', deadLrmNodes, manualPowerNodes },
      context,
    )
  }

  // Many guests that only wait for their start share one outlook, instead of one for each of their nodes.
  const specialNodes = new Set([...offline.map(({ name }) => name), ...awaitedBoots, ...(deadLrmNodes ?? [])])
  for (const guest of waiting) if (!waitsForStart(guest)) specialNodes.add(lastKnownNode(guest))
  const sharesOutlook = (name: string): boolean => waiting.length > maxNamesInSentence && !specialNodes.has(name)
  return [...Map.groupBy(nodeNames, (name) => (sharesOutlook(name) ? '' : name)).values()].map(describe)
}

const waitsForStart = (guest: AffectedGuest): boolean =>
  (guest.haState ?? 'started') === 'started' && !lacksDiskOn(guest.failover?.startBlockers ?? [], lastKnownNode(guest))

function describeOutage(incident: Incident, context: RenderContext): Situation {
  if (hasProblem(incident, 'unseen')) return describeUnreachableCluster(incident, context)

  const missing = (incident.outage?.nodes ?? []).filter(({ answers }) => !answers).map(({ name }) => name)
  if (hasProblem(incident, 'quorum')) return describeLostQuorum(incident, missing, context)

  const offline = missing.map(
    (name): OutlookNode => ({ name, state: 'offline', isCutOff: incident.cutOffNodes?.includes(name) }),
  )
  return withCeph(describeGuestsWithQuorum(incident, offline, context), incident, context)
}

/** Builds the outlook for a cluster that we can't read. It has no buttons, because commands need a responding node. */
function describeUnreachableCluster(incident: Incident, context: RenderContext): Situation {
  const { advice, errors, outage } = context.strings.incidents
  const { next, action } = advice['cluster.unseen']

  // If the event has one of these causes, the nodes do respond, but our token or their certificate is the problem.
  const { cause = '', values } = newestEvent(incident, 'cluster.unseen') ?? {}
  if (cause === 'token-refused' && values?.token !== undefined) {
    return { broken: '', next, action: describeTokenRepair(String(values.token), context.language), commands: [] }
  }

  const errorAdvice = (errors as Record<string, string>)[cause]
  if (errorAdvice !== undefined) return { broken: '', next, action: errorAdvice, commands: [] }

  const nodes = (incident.outage?.nodes ?? []).map(({ name }) => name)
  const resetNodes = hasProblem(incident, 'quorum') ? findResetNodes(incident) : []
  const broken = joinSentences([
    formatNodeSentence(outage.missing, nodes, context),
    formatNodeSentence(outage.reset, resetNodes, context),
    describeGuests(incident, context),
  ])
  return { broken, next, action, commands: [] }
}

function describeLostQuorum(incident: Incident, missing: readonly string[], context: RenderContext): Situation {
  const { advice, outage } = context.strings.incidents
  const { resetting = [], isSplit = false } = incident.outage ?? {}
  const broken = joinSentences([
    formatNodeSentence(outage.missing, missing, context),
    isSplit && outage.split,
    formatNodeSentence(outage.reset, findResetNodes(incident), context),
    describeGuests(incident, context),
  ])

  // Without quorum, a node that runs HA guests resets itself, which stops all of its guests.
  const endangered = incident.affected.filter(({ state, node = '' }) => state === 'running' && resetting.includes(node))
  const next = joinSentences([
    formatNodeSentence(outage.resetting, resetting, context),
    formatGuestSentence(outage.willStop, endangered, context),
    advice['quorum.lost'].next,
  ])

  const deadNodes = missing.map((name) => ({ name, needsPerson: incident.manualPowerNodes?.includes(name) }))
  const { advice: nodeAdvice, steps } = adviseOnDeadNodes(deadNodes, context.language)
  const action = joinSentences([isSplit && outage.repairNetwork, nodeAdvice])
  return { broken, next, action: action || advice['quorum.lost'].action, commands: steps }
}

/** Builds a sentence about some nodes, or returns an empty string if there are none. */
const formatNodeSentence = (
  texts: readonly Template<'nodes'>[],
  nodes: readonly string[],
  context: RenderContext,
): string =>
  nodes.length === 0 ? '' : interpolate(plural(texts, nodes.length), { nodes: joinInSentence(nodes, context.language) })

/** Builds the outlook for any other incident, using the standard advice for each kind of its current problems. */
function describeStandardAdvice(incident: Incident, context: RenderContext): Situation {
  const { backUp, affected } = context.strings.incidents
  const groups = [...Map.groupBy(listEventsToAdviseOn(incident), findAdviceTopic).values()]
  const advice = groups.flatMap((events) => {
    // If the guests are in different states, say which of them the advice is for.
    const guests = incident.affected.filter(({ guest }) => events.some((event) => event.guest === guest))
    const names = groups.length > 1 ? joinInSentence(guests.map(getGuestName), context.language) : ''
    return adviseOnEvent(events[0]!, names, incident, context) ?? []
  })
  if (advice.length === 0) {
    const [down] = guestsStillDown(incident)
    const action = down ? adviseOnGuest(down, context) : ''
    return { broken: down ? describeGuests(incident, context) : '', next: '', action, commands: [] }
  }

  const commands = failedBackupsOf(incident).map((backup) => ({
    line: `backup run ${backup.guest.split(':')[1]}`,
    label: interpolate(backUp, { guest: getGuestName(backup) }),
  }))

  // List the guests if there are several, because the title only mentions one.
  const isSeveral = incident.affected.length > 1 && commands.length === 0
  const guests = isSeveral ? formatGuestSentence(affected, listStillAffected(incident), context) : ''
  return {
    broken: describeStorageLoss(incident, context)?.text ?? guests,
    next: joinLines(advice.map(({ next }) => next)),
    action: joinLines(advice.map(({ action }) => action)),
    commands,
  }
}

const joinLines = (lines: readonly string[]): string => lines.filter(Boolean).join('\n')

/** Returns the current events, or the first event if the incident never had a problem, as after a drill. */
function listEventsToAdviseOn(incident: Incident): IncidentEvent[] {
  const first = mainEvent(incident)
  return incident.problems.length === 0 && first ? [first] : listCurrentEvents(incident)
}

/** Returns the key of an event's advice. A lost QDevice has separate advice for each cause, such as `qdevice-ended`. */
const findAdviceTopic = ({ kind, cause }: IncidentEvent): string => (kind === 'qdevice.lost' && cause) || kind

/** Returns the standard advice for an event, if there is any. Each part begins with `names`, unless that is empty. */
function adviseOnEvent(event: IncidentEvent, names: string, incident: Incident, context: RenderContext) {
  const adviceByTopic: Record<string, { next: string; action: string }> = context.strings.incidents.advice
  const advice = adviceByTopic[findAdviceTopic(event)]
  if (!advice) return undefined

  const values = getEventTemplateValues(event, incident, context)
  const fill = (text: string) => [names, interpolateUnchecked(text, values)].filter(Boolean).join(': ')
  return { next: event.cause === 'unfamiliar' ? '' : fill(advice.next), action: fill(advice.action) }
}
