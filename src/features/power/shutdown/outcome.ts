/**
 * Builds the final chat message of `cluster shutdown`, whether it completed, ended early, failed or was cancelled.
 *
 * Once all nodes are down, none is left to confirm that. So for each node we only say what we observed: its management
 * controller reports it off, it stopped responding, or it is still running. The title lists the nodes that someone
 * should check, because they may still be on when the power is cut.
 */

import { joinGuestNames } from '../../../cluster/guests/selection.ts'
import { findArming } from '../../../cluster/ha/arming.ts'
import { asDetail } from '../../../core/cards/marks.ts'
import { withCurrentGuests } from '../../../core/guests/current-guests.ts'
import { commandButton, type Field, type Tone } from '../../../core/message.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { StoredSteps } from '../../../core/steps.ts'
import { formatDuration } from '../../../core/time.ts'
import type { OutcomeWith } from '../../../core/worker.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { shutdownFlags } from './ceph-flags.ts'
import { clusterButton, questionLine } from './force-question.ts'
import { type EndedEarly, rememberStep, type ShutdownContext } from './shutdown-job.ts'
import type { NodeEnd } from './stop-nodes.ts'

interface ShutdownResult {
  /** What we last observed of each node, by name. */
  ends: Record<string, NodeEnd>
  /** The nodes that their HA watchdog may reset. */
  resettingNodes: readonly string[]
  /** Undefined if a node is still running. */
  durationMs: number | undefined
  /** The guests that may still have been running when the nodes were shut down. */
  leftVmids: readonly number[]
  warnings: string[]
}

const endTones: Record<NodeEnd, Tone> = {
  off: 'off',
  silent: 'off',
  unseen: 'unknown',
  unknown: 'unknown',
  'still-on': 'bad',
  'not-commanded': 'bad',
  booted: 'warning',
  'has-power': 'bad',
  absent: 'unknown',
  'absent-on': 'bad',
  'absent-off': 'off',
}

/** Builds the result of a shutdown that ran to the end. */
export function describeShutdown(
  context: ShutdownContext,
  record: ShutdownRecord,
  result: ShutdownResult,
): OutcomeWith<'cluster'> {
  const { translate, job, strings } = context
  const ends = Object.entries(result.ends)
  const listNodes = (...wanted: NodeEnd[]) => ends.filter(([, end]) => wanted.includes(end)).map(([name]) => name)

  const leftVmids = new Set(result.leftVmids)
  const stopped = record.guests.filter(({ vmid, stoppedAtSeconds }) => stoppedAtSeconds && !leftVmids.has(vmid))
  const forced = stopped.filter(({ wasForced }) => wasForced)
  const uncommandedNodes = listNodes('not-commanded', 'absent', 'absent-on', 'absent-off')

  const { resettingNodes } = result
  const describeNode = ([name, end]: [string, NodeEnd]): Field => {
    const observation = translate(`node-${end}`)
    if (resettingNodes.includes(name)) return { name, value: translate('mayReset', { seen: observation }), tone: 'bad' }
    return { name, value: observation, tone: endTones[end] }
  }

  const fields: Field[] = [
    { name: translate('guests'), value: translate('guestsStopped', { count: stopped.length }) },
    { name: translate('nodes'), value: translate('nodesCommanded', { count: ends.length - uncommandedNodes.length }) },
    ...ends.map(describeNode),
  ]
  const haSentences: string[] = []
  if (record.ignoredSids?.length) haSentences.push(translate('haIgnores'))
  if (record.haChange !== 'none') haSentences.push(translate(`ha-${record.haChange}`))
  if (haSentences.length > 0) fields.push(asDetail({ name: 'HA', value: haSentences.join(' ') }))
  if (record.cephFlags.length > 0) {
    fields.push(asDetail({ name: 'Ceph', value: translate('flagsSet', { flags: record.cephFlags.join(', ') }) }))
  }
  if (result.durationMs !== undefined)
    fields.push({ name: translate('duration'), value: formatDuration(result.durationMs / 1000) })

  // Warn about forced guests, and about every node that we can't be sure will stay off.
  const warnings = [...result.warnings]
  if (forced.length > 0) warnings.push(translate('forced', { guests: joinGuestNames(forced, strings) }))

  const running = listNodes('still-on', 'not-commanded', 'booted', 'has-power', 'absent-on')
  const unknown = listNodes('unknown', 'unseen', 'absent')
  const nodesToCheck = [...new Set([...running, ...unknown, ...resettingNodes])]
  if (nodesToCheck.length > 0) warnings.push(translate('checkNodes', { nodes: nodesToCheck.join(', ') }))

  const outcome: OutcomeWith<'cluster'> = {
    values: { cluster: job.cluster },
    fields,
    warnings,
    actions: [startButton(context)],
  }
  // Each title overrides the one before it, so the most serious problem wins.
  if (unknown.length > 0) outcome.title = translate('titleUnknown', { cluster: job.cluster, nodes: unknown.join(', ') })
  if (running.length > 0) outcome.title = translate('titlePartly', { cluster: job.cluster, nodes: running.join(', ') })
  if (resettingNodes.length > 0)
    outcome.title = translate('titleReset', { cluster: job.cluster, nodes: nodesToCheck.join(', ') })
  return outcome
}

/**
 * Builds the result of a shutdown that stopped early without failing, for example because mains power returned. Each
 * case gets a warning. They are, in order:
 *
 * 1. This job hasn't changed anything.
 * 2. All nodes were already told to shut down.
 * 3. The cluster has been started again since.
 * 4. The shutdown stopped partway.
 */
export async function describeEarlyEnd(
  context: ShutdownContext,
  reason: EndedEarly['reason'],
  record: ShutdownRecord | undefined,
): Promise<OutcomeWith<'cluster'>> {
  const { translate, job } = context
  const values = { cluster: job.cluster }
  const title = translate(`title-${reason}`, values)
  // `shown.job` is the latest shutdown job to have written the record. If that isn't this job, it changed nothing.
  if (record?.shown.job !== job.id) return { title, warnings: [translate('nothingChanged')] }

  const actions = record.phase === 'started' ? [] : [startButton(context)]
  const hasCommandedAll = record.nodes.every(({ commandedAtMs }) => commandedAtMs !== undefined)
  if (hasCommandedAll) {
    const fields = [{ name: translate('nodes'), value: translate('nodesUnwatched') }]
    return {
      title: translate('titleInterrupted', values),
      fields,
      warnings: [await describeNodesNow(context)],
      actions,
    }
  }
  if (record.phase === 'started') return { title, warnings: [translate('startedSince')] }

  const stoppedCount = record.guests.filter(({ stoppedAtSeconds }) => stoppedAtSeconds !== undefined).length
  const commanded = record.nodes.filter(({ commandedAtMs }) => commandedAtMs !== undefined).map(({ name }) => name)
  const nodesText =
    commanded.length > 0 ? translate('leftCommanded', { nodes: commanded.join(', ') }) : translate('noNodeCommanded')
  const fields = [
    {
      name: translate('guests'),
      value: translate('guestsAsked', { asked: stoppedCount, count: record.guests.length }),
    },
    { name: translate('nodes'), value: nodesText },
  ]
  return { title, fields, warnings: [translate('nextSteps')], actions }
}

/**
 * Lists the nodes that are running now. One may have missed its command, or reset itself, while we weren't watching.
 */
async function describeNodesNow({ proxmox, translate }: ShutdownContext): Promise<string> {
  const running = await observe(proxmox.reachableNodes({ wait: 'routine' }))
  return running.isKnown ? translate('nodesRunNow', { nodes: running.value.join(', ') }) : translate('leftUnknown')
}

const startButton = ({ translate }: ShutdownContext) => commandButton('cluster start', translate('startButton'))

/**
 * Posts buttons to restart the cluster or continue the shutdown after a failure or cancellation. The message replaces
 * the question about forcing guests off, if there is one.
 */
export async function suggestNextSteps(context: ShutdownContext): Promise<void> {
  const { power, job, translate, postInThread } = context
  const record = await power.readShutdown(job.cluster)
  if (record?.shown.job !== job.id) return

  const actions = [
    clusterButton(context, 'cluster start', translate('startButton')),
    clusterButton(context, 'cluster shutdown', translate('continueButton')),
  ]
  await postInThread(questionLine, {
    title: translate('unfinished'),
    state: 'warning',
    text: translate('nextSteps'),
    actions,
  })
}

/**
 * Describes what an unfinished shutdown has left changed, such as stopped guests or a disarmed HA. Says so if part of
 * that can't be read.
 */
export async function listShutdownLeftovers(
  context: Pick<ShutdownContext, 'proxmox' | 'translate' | 'strings'> & { results: StoredSteps },
): Promise<string[]> {
  const { proxmox, translate, strings, results } = context
  const beginning = results.get(rememberStep)
  if (!beginning) return []

  const [resources, entries, flags] = await Promise.all([
    observe(withCurrentGuests(proxmox).resources({ wait: 'routine' })),
    observe(proxmox.haStatus({ wait: 'routine' })),
    bestEffort(proxmox.cephFlags({ wait: 'routine' }), 'it fails without Ceph, and the journal lists the writes'),
  ])
  const ranVmids = new Set(beginning.runningVmids)
  const guests = resources.isKnown ? resources.value.guests : []
  const off = guests.filter(({ vmid, status }) => ranVmids.has(vmid) && status === 'stopped')
  const setFlags = shutdownFlags.filter((flag) => flags?.includes(flag))

  const lines: string[] = []
  const ignored = entries.isKnown ? entries.value.filter(({ requestState }) => requestState === 'ignored') : []
  if (!resources.isKnown || !entries.isKnown) lines.push(translate('leftUnknown'))
  if (off.length > 0) lines.push(translate('leftOff', { guests: joinGuestNames(off, strings) }))
  // `results.has` says whether a step finished. Here the job ended in the middle of stopping the guests.
  if (results.has('ha') && !results.has('guests')) lines.push(translate('leftStopping'))
  if (entries.isKnown && findArming(entries.value).mode !== undefined) lines.push(translate('leftDisarmed'))
  if (ignored.length > 0) lines.push(translate('leftIgnored', { count: ignored.length }))
  if (results.has('guests') && setFlags.length > 0)
    lines.push(`Ceph: ${translate('flagsSet', { flags: setFlags.join(', ') })}`)
  if (results.has('nodes')) lines.push(translate('leftNodes'))
  return [...lines, translate('nextSteps')]
}
