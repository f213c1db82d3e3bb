/**
 * The worker for `node update`, which installs package updates on one node after another and stops at the first
 * unexpected result.
 *
 * `NodeUpdate` does the work on each node. To drain (move the guests off), reboot and undrain a node, it runs those
 * workers as parts. This job doesn't lock any guests, since that would block them all for hours. Instead, each
 * drain is planned right before it runs.
 *
 * The whole update of a node is stored in the `verify` step, with the node's position as the key. After a crash,
 * finished nodes return their stored result, and the interrupted node resumes from its own inner steps. After a
 * failure, a new job works out from the cluster what is left to do. A result that can't be read back is a failure too.
 */
import { listNooutLeftovers } from '../../src/cluster/ceph/noout.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { describePresence, findOpenCommand, yieldWhileNodeIsDown } from '../../src/cluster/hosts/node-presence.ts'
import { terminalPermission } from '../../src/cluster/hosts/packages/install-packages.ts'
import { cleanUpAfterStop } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { hasLeftCluster } from '../../src/core/evidence/node-liveness.ts'
import { withCurrentGuests } from '../../src/core/guests/current-guests.ts'
import type { Verified } from '../../src/core/step-runner.ts'
import { defineWorker, type OutcomeWith, type Worker } from '../../src/core/worker.ts'
import { type Downtime, formatDowntimeMs } from '../../src/features/updates/downtime.ts'
import { findWork, type NodeWork } from '../../src/features/updates/node-packages.ts'
import { updateTexts } from '../../src/features/updates/texts.ts'
import { type UpdateContext, updatePayload } from '../../src/features/updates/update-job.ts'
import { type NodeResult, NodeUpdate, partNumber } from '../../src/features/updates/update-node.ts'
import drain from './node-drain.ts'
import power from './node-power.ts'
import undrain from './node-undrain.ts'

const maxTableRows = 20

const update: Worker<typeof updatePayload, typeof updateTexts.en> = defineWorker({
  payload: updatePayload,
  permissions: [
    ...[drain, power, undrain].flatMap(({ permissions = [] }) => permissions),
    { path: '/nodes/{node}', privileges: ['Sys.Modify'] },
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
    terminalPermission,
  ],
  // With `usesRoot`, the job runs apt through a root login. Otherwise it asks the user to paste the command.
  needsRoot: ({ usesRoot }) => usesRoot,
  needsPerson: ({ usesRoot }) => !usesRoot,
  // A cancel ends the job's waits (`interruptible`), but never stops a running Proxmox task (`onCancel`).
  onCancel: 'finish-task',
  interruptible: true,
  startsOnlyWhatRan: true,
  locks: ({ nodes }) => ['ceph', 'cluster', 'ha', ...nodes.flatMap((node) => [`node:${node}`, `apt:${node}`])],
  yieldsTo: yieldWhileNodeIsDown,
  text: updateTexts,
  steps: ['refresh', 'check', 'drained', 'time', 'install', 'kernel', 'healthy', 'start', 'stop', 'return', 'verify'],
  async run(context) {
    // Check all nodes before updating any, so that a broken repository doesn't leave the cluster with mixed versions.
    const checked: Verified<NodeWork>[] = []
    for (const [i, node] of context.payload.nodes.entries()) checked.push(await checkNode(context, node, i + 1))
    const pending = checked.filter(hasWork)

    const results: Verified<NodeResult>[] = []
    await showProgress(context, { done: 0, count: pending.length })
    for (const [i, work] of pending.entries()) {
      context.beginRound({ n: i + 1, of: pending.length })
      results.push(await updateNode(context, work))
      await showProgress(context, { done: results.length, count: pending.length })
    }

    // If all nodes were up to date, the checks are the only evidence.
    const readBack = results.at(-1) ?? checked.at(-1)
    if (!readBack) throw new Error('an update needs at least one node')
    return context.step.finish(readBack, summarize(context, results))
  },
  cleanUp: cleanUpAfterStop,
  /** Lists what a failed update left behind: offline or drained nodes, stopped guests and Ceph's `noout` flag. */
  async leftovers({ payload, job, proxmox, results, translate }) {
    // The node that was told to reboot and hasn't been seen since, if any.
    const rebootingNode = findOpenCommand(results)?.node
    const { nodes, guests } = await withCurrentGuests(proxmox)
      .resources()
      .catch((error: unknown) => {
        // If the only node is rebooting, nothing responds, but we still need to report that it is rebooting.
        if (rebootingNode === undefined) throw error
        return { nodes: [], guests: [] }
      })

    const offline = nodes.filter(
      (member) =>
        hasLeftCluster(member) && member.name !== rebootingNode && !payload.absentNodes?.includes(member.name),
    )
    const nodeLines = offline.map(({ name }) => translate('leftOffline', { node: name }))
    if (rebootingNode !== undefined)
      nodeLines.unshift(await describePresence(proxmox, rebootingNode, results, job.language))

    // A node is still drained if its drain began (the `mark` step) and its undrain didn't finish (the `check` step).
    const hasStep = (node: string, phase: 'drain' | 'undrain', stepName: string): boolean =>
      results.part(partNumber(payload.nodes, node, phase)).has(stepName)
    const drained = payload.nodes.filter((node) => hasStep(node, 'drain', 'mark') && !hasStep(node, 'undrain', 'check'))
    // `stayingSids` are the guests that can't migrate, and so are shut down with their node.
    const stopped = guests.filter((guest) => payload.stayingSids.includes(sidOf(guest)) && !isWorking(guest))
    return [
      ...nodeLines,
      ...drained.map((node) => translate('leftDrained', { node })),
      ...stopped.map(({ name, vmid }) => translate('leftStopped', { name, vmid })),
      ...(await listNooutLeftovers(proxmox, results, job.language)),
      translate('leftToDo', { retryLine: payload.retryLine }),
    ]
  },
})

export default update

const hasWork = (work: NodeWork): boolean => work.packages.length > 0 || work.needsReboot || work.wasDrained

/** Finds out what has to be done on one node, and gives the node its line in the chat message. */
async function checkNode(context: UpdateContext, node: string, position: number): Promise<Verified<NodeWork>> {
  const work = await findWork(context, node, position)
  const value = context.translate(hasWork(work) ? 'notStarted' : 'upToDate', { count: work.packages.length })
  await context.addCardFields([{ name: node, value, tone: hasWork(work) ? 'off' : 'good' }])
  return work
}

/** Shows overall progress in the field that listed the planned steps, since each node now has its own line. */
function showProgress(
  { addCardFields, translate }: UpdateContext,
  nodes: { done: number; count: number },
): Promise<void> {
  const value = nodes.count === 0 ? translate('upToDate') : translate('nodesDone', nodes)
  return addCardFields([asDetail({ name: translate('nodeByNode'), value })])
}

/** Updates one node, and shows the result on that node's line of the chat message. */
async function updateNode(context: UpdateContext, work: NodeWork): Promise<Verified<NodeResult>> {
  try {
    const nodeUpdate = new NodeUpdate(context, { update, drain, power, undrain }, work)
    const result = await context.step.run(
      'verify',
      () => nodeUpdate.run(),
      context.payload.nodes.indexOf(work.node) + 1,
    )
    await context.addCardFields([
      { name: work.node, value: result.summary, tone: result.warnings.length > 0 ? 'warning' : 'good' },
    ])
    return result
  } catch (error) {
    await context.addCardFields([{ name: work.node, value: context.translate('stopped'), tone: 'bad' }])
    throw error
  }
}

/** Builds the final result, with a table of the guests' downtimes. Unknown ones come first, then the longest. */
function summarize({ translate }: UpdateContext, results: readonly NodeResult[]): OutcomeWith<'result'> {
  if (results.length === 0) return { values: { result: translate('nothingToDo') } }

  const outcome = {
    values: { result: translate('updated', { count: results.length }) },
    warnings: results.flatMap(({ warnings }) => warnings),
  }

  const rank = ({ downtimeMs }: Downtime): number => (downtimeMs === 'unknown' ? Number.MAX_SAFE_INTEGER : downtimeMs)
  const downtimes = results.flatMap((result) => result.downtimes).sort((a, b) => rank(b) - rank(a))
  if (downtimes.length === 0) return outcome

  const rows = downtimes
    .slice(0, maxTableRows)
    .map(({ name, sid, downtimeMs }) => [
      `${name} (${sid})`,
      downtimeMs === 'unknown' ? translate('unknown') : formatDowntimeMs(downtimeMs),
    ])
  if (downtimes.length > rows.length)
    rows.push([translate('moreGuests', { count: downtimes.length - rows.length }), translate('notLonger')])
  return { ...outcome, table: { columns: [translate('guest'), translate('downtime')], rows } }
}
