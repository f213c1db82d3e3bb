/**
 * The `status` command, which summarizes the whole cluster in one chat message, using a fixed number of requests.
 * Anything that can't be read is shown as unknown instead of being left out.
 *
 * Only the list of nodes, guests and storages is essential. Votes, HA, tasks, jobs and incidents are read through
 * `observe`, which turns a failure into an "unknown" value with a reason. Each topic then becomes a `Line` with a state
 * and possibly a problem. The title lists the first few problems, and only says "healthy" if there are none.
 */

import { z } from 'zod'
import { summarizeCeph } from '../src/cluster/ceph/problems.ts'
import { findStorageOutage } from '../src/cluster/ceph/storage-outages.ts'
import { sidOf } from '../src/cluster/guests/ha-state.ts'
import { summarizeRemovedNodes } from '../src/cluster/guests/removed-nodes.ts'
import { listSpareFields, withoutSpares } from '../src/cluster/hosts/spare-nodes.ts'
import { describeBoot } from '../src/cluster/nodes/boot.ts'
import { withoutAwaitedLrms } from '../src/cluster/nodes/booting-nodes.ts'
import { nodeRow } from '../src/cluster/nodes/describe-node.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { isUp, listAbsentNodes } from '../src/core/evidence/node-liveness.ts'
import { interpolate } from '../src/core/language.ts'
import type { Field, Message } from '../src/core/message.ts'
import { mapObserved } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { tableOf } from '../src/core/table.ts'
import { readHealthLine } from '../src/features/health/cards.ts'
import { readDeadNodeAdvice } from '../src/features/health/dead-nodes.ts'
import { readStatusFacts, type StatusFacts } from '../src/features/health/status-facts.ts'
import { focusOnFailure } from '../src/features/health/status-failure.ts'
import {
  countGuests,
  haLine,
  incidentsLine,
  jobsLine,
  type Line,
  listTitleProblems,
  owedStartLines,
  quorumLine,
  storageLine,
  type Texts,
  tasksLine,
  toField,
  troubleLines,
} from '../src/features/health/status-lines.ts'
import { createRenderContext, type RenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { isUnderWay, listNodeActFields } from '../src/features/incidents/own-acts.ts'
import { isShuttingDown, leavesGuestOff } from '../src/features/power/planned-outage.ts'
import { examples, phrases, text } from './status.text.ts'

const maxProblemsInTitle = 2

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { cluster, translate, strings, services, caller } = context
    const texts: Texts = { translate, strings, language: caller.language }
    const renderContext = createRenderContext(services.strings, services.access, caller)

    const facts = await readStatusFacts(context)
    const quorum = quorumLine(facts.voters, texts)
    const health = await readHealthLine(services, cluster, caller, quorum.state)

    const otherLines = [...buildTopicLines(facts, quorum, texts, renderContext), health]
    const card = buildCard(facts, quorum, otherLines, texts)

    // If a node is down or there is a critical incident, `focusOnFailure` shortens the reply to that. Skip this for
    // users who are limited to pools, because an incident mentions guests from all pools.
    if (caller.pools || isShuttingDown(facts.shutdown, facts.powerJobs)) return answer(card)

    const { nodes, spares, boots, cutOffNodes, guests, shownIncidents } = facts
    const downNodes = withoutSpares(nodes, spares).filter((node) => !isUp(node) && !boots.has(node.name))
    const absentNodes = { names: listAbsentNodes(downNodes), cutOffNodes, jobsByNode: facts.explainingJobs.byNode }
    const situation = {
      downNodes,
      deadNodeAdvice: await readDeadNodeAdvice(context, absentNodes),
      cutOffNodes,
      guests,
      incidents: shownIncidents.isKnown ? shownIncidents.value : [],
      quorum,
    }
    return answer(focusOnFailure(card, situation, texts, renderContext))
  },
})

/** Builds the lines that come between the one about quorum and the one about the health report. */
function buildTopicLines(facts: StatusFacts, quorum: Line, texts: Texts, context: RenderContext): Line[] {
  const { guests, cephReading, explainingJobs } = facts
  // Don't report a guest as a problem if a Quorum job is working on it or has turned it off on purpose.
  const guestsWithoutJob = guests.filter((guest) => {
    const job = explainingJobs.bySid.get(sidOf(guest))
    return !isUnderWay(job) && !leavesGuestOff(job)
  })
  const onRemovedNodes = summarizeRemovedNodes(facts, texts.strings)
  const removedNodeLines: Line[] = onRemovedNodes ? [{ ...onRemovedNodes, state: 'warning' }] : []
  const cephLines = cephReading ? summarizeCeph(cephReading, texts.language) : []
  const namedJobs = mapObserved(facts.jobs, (all) =>
    all.map((job) => ({ ...job, requesterName: context.nameOf(job.requester) })),
  )

  return [
    ...owedStartLines(facts.shutdown, facts.powerJobs, context, texts),
    ...buildBootLines(facts, texts),
    ...troubleLines(guestsWithoutJob, facts.downNodes, texts, facts.signals),
    ...removedNodeLines,
    buildHaLine(facts, quorum, texts),
    buildStorageLine(facts, texts),
    // In the title, only show the first part of Ceph's line, which is its overall health.
    ...cephLines.map((line) => ({ ...line, problem: `Ceph: ${line.value.split(' · ')[0]}` })),
    tasksLine(facts.tasks, guests, texts),
    jobsLine(namedJobs, texts),
    incidentsLine(facts.shownIncidents, context, texts),
  ]
}

function buildBootLines({ boots }: StatusFacts, { translate, strings, language }: Texts): Line[] {
  return [...boots].map(([node, boot]) => {
    const value = describeBoot(node, boot, language)
    return { name: strings.labels.node, value, state: 'warning', problem: translate('booting', { node }) }
  })
}

function buildHaLine({ ha, boots, nodes }: StatusFacts, quorum: Line, texts: Texts): Line {
  // Ignore the HA services of booting nodes, which Proxmox reports as dead until they have started.
  const haWithoutBootingNodes = mapObserved(ha, (entries) => withoutAwaitedLrms(entries, boots))
  const line = haLine(haWithoutBootingNodes, nodes, quorum, texts)

  // Without quorum, a node only reports the last HA state that it saw, which may be out of date.
  return quorum.state === 'failed' ? { ...line, tone: 'unknown' } : line
}

function buildStorageLine({ storages, downNodes, boots, hidden }: StatusFacts, texts: Texts): Line {
  // Leave out the storages of down nodes, and the unavailable ones of booting nodes. Those nodes are already reported.
  const reachableStorages = storages
    .filter(({ node }) => !downNodes.has(node))
    .filter(({ node, status }) => status === 'available' || !boots.has(node))
  const line = storageLine(reachableStorages, texts)

  // `hidden` names the lists that our token may only see in part, in which case we can't claim that all is well.
  const mayBeIncomplete = hidden.some(({ list }) => list === 'storages')
  if (line.state === 'ok' && mayBeIncomplete) return { ...line, value: texts.strings.common.unknown, state: 'info' }
  return line
}

function buildCard(facts: StatusFacts, quorum: Line, otherLines: readonly Line[], texts: Texts): Message {
  const { nodes, drains, spares, cutOffNodes } = facts
  const { translate, strings, language } = texts
  const { labels } = strings
  const { title, state } = chooseHeadline(facts, quorum, otherLines, texts)
  const drained = drains.filter(({ node }) => nodes.some(({ name }) => name === node))

  return {
    title,
    state,
    fields: [
      ...[quorum, ...otherLines].map(toField),
      buildGuestsField(facts, texts),
      ...listNodeActFields(facts.explainingJobs, language),
      ...listSpareFields(spares, strings),
      ...drained.map(({ node }) => ({
        name: translate('drained'),
        value: interpolate(strings.hosts.drained, { node }),
      })),
    ],
    table: tableOf(
      [labels.node, labels.status, labels.cpu, labels.memory, labels.uptime],
      nodes.map((node) => nodeRow(node, { drains, spares, cutOffNodes }, strings)),
    ),
  }
}

/** Returns the card's title and state. A shutdown in progress takes the place of the problems in the title. */
function chooseHeadline(
  facts: StatusFacts,
  quorum: Line,
  otherLines: readonly Line[],
  texts: Texts,
): Pick<Message, 'title' | 'state'> {
  const { cluster, cutOffNodes } = facts
  const { translate } = texts
  const hasFailure = [quorum, ...otherLines].some((line) => line.state === 'failed')
  const state = hasFailure ? 'failed' : 'warning'
  if (isShuttingDown(facts.shutdown, facts.powerJobs)) return { title: translate('shuttingDown', { cluster }), state }

  const nodes = withoutSpares(facts.nodes, facts.spares)
  const { running, unknownCount } = countGuests(facts.guests, facts.downNodes)
  const problems = listTitleProblems({ nodes, cutOffNodes, quorum, otherLines, unknownGuestCount: unknownCount }, texts)
  if (problems.length === 0) {
    const title = translate('healthy', { cluster, nodes: nodes.length, running })
    // The quorum line is `info` if a vote couldn't be read, which is no problem, but isn't enough for green either.
    return { title, state: quorum.state === 'info' ? 'info' : 'ok' }
  }

  return { title: translate('title', { cluster, problems: problems.slice(0, maxProblemsInTitle).join(', ') }), state }
}

function buildGuestsField(facts: StatusFacts, { translate, strings, language }: Texts): Field {
  const { nodes, guests, storages, hidden } = facts
  const name = strings.labels.guests
  const counts = countGuests(guests, facts.downNodes)
  const mayBeIncomplete = hidden.some(({ list }) => list === 'guests')
  if (mayBeIncomplete && counts.count === 0) return { name, value: strings.common.unknown }

  // During a storage outage, only say that the guests are listed as running, since they may not be working.
  if (counts.running > 0 && findStorageOutage({ nodes, guests, storages }, facts.cephReading, language))
    return { name, value: translate('guestsListed', counts) }
  return { name, value: translate(counts.unknownCount > 0 ? 'guestsUnknown' : 'guests', counts) }
}
