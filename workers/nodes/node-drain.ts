/**
 * The worker for `node drain`, which migrates all guests off a node, one at a time. If a guest can't be moved, we
 * continue with the others.
 *
 * HA would move a guest straight back if it prefers this node, which is called failback. So the job first disables
 * failback for those guests, and leaves a note in the HA comment so that `node undrain` can re-enable it. It also
 * records which guests were on the node.
 *
 * After a crash, failback settings that are already off are left alone, and we wait for a migration that has already
 * begun. If the `mark` step is repeated, it replaces the recorded guests instead of listing them twice.
 */
import { z } from 'zod'
import { sidOf, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { moveSchema } from '../../src/cluster/ha/drain/planned-move.ts'
import {
  failbackPlace,
  holdFailback,
  isFailbackHeld,
  isMarkedByDrain,
} from '../../src/cluster/nodes/maintenance/failback.ts'
import {
  listRestarts,
  type MoveReport,
  moveGuests,
  moveTimeoutMs,
} from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { text } from './node-drain.text.ts'

const DrainPayload = z.object({
  node: z.string(),
  moves: z.array(moveSchema),
  /** The failback settings to disable, because HA would otherwise move guests straight back. */
  failbacks: z.array(failbackPlace),
})

type Context = RunContext<z.output<typeof DrainPayload>, typeof text.en>

export default defineWorker({
  payload: DrainPayload,
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
  ],
  interrupts: ({ moves }) => listRestarts(moves),
  locks: ({ node, moves }) => ['ha', `node:${node}`, ...moves.map(({ sid }) => `guest:${vmidOfSid(sid)}`)],
  text,
  steps: ['mark', 'failbacks', 'look', 'move', 'moved', 'check'],
  async run(context) {
    const { proxmox, step, expectChanges } = context
    const { node, moves, failbacks } = context.payload

    // Mark the node as drained first, so that no new guests are placed on it and a partial drain can be reversed.
    await step.run('mark', () => recordDrain(context))
    await expectChanges(expectMoves(moves.map(({ sid }) => sid)), { forMs: moveTimeoutMs })

    // Each entry says where the setting is stored, such as `{ what: 'resource', id: 'vm:100' }` or an HA group.
    for (const [i, failback] of failbacks.entries()) {
      const disableFailback = {
        call: `PUT /cluster/ha/${failback.what}s/${failback.id}`,
        id: failback.id,
        isDone: () => isFailbackHeld(proxmox, failback, node),
        send: () => holdFailback(proxmox, failback, node),
      }
      await step.change('failbacks', disableFailback, i + 1)
    }

    const movesFromNode = moves.map((move) => ({ ...move, source: node }))
    const moveReport = await moveGuests(context, movesFromNode)

    return step.verify('check', () => describeDrainedNode(context, moveReport))
  },
  async leftovers({ payload: { node, failbacks }, proxmox, translate, strings, results }) {
    const areMarkedByDrain = await Promise.all(failbacks.map((failback) => isMarkedByDrain(proxmox, failback, node)))
    const lines = failbacks
      .filter((_, i) => areMarkedByDrain[i])
      .map(({ id }) => translate('failbackLeft', { id, node }))
    return results.has('mark') ? [interpolate(strings.hosts.drained, { node }), ...lines] : lines
  },
})

async function recordDrain({ payload: { node, moves }, proxmox, job, drains }: Context): Promise<void> {
  const earlierDrain = (await drains.list(job.cluster)).find((drain) => drain.node === node)
  const seenAtSeconds = await proxmox.nodeTime(node)
  // Keep the guests of an earlier drain of this node, except those that we're about to record again.
  const earlierGuests = (earlierDrain?.guests ?? []).filter(({ sid }) => !moves.some((move) => move.sid === sid))
  const guests = [...earlierGuests, ...moves.map(({ sid, name }) => ({ sid, name, seenAtSeconds }))]
  await drains.save(job.cluster, { node, drainedAtMs: earlierDrain?.drainedAtMs ?? Date.now(), guests })
}

/** Reads which guests are still on the node, and warns about each of them. */
async function describeDrainedNode(
  { payload: { node, moves }, proxmox, translate }: Context,
  moveReport: MoveReport,
): Promise<OutcomeWith<'node' | 'moved' | 'left'>> {
  const remainingGuests = (await proxmox.resources()).guests.filter((guest) => guest.node === node)
  const remainingSids = remainingGuests.map(sidOf)
  const moved = moves.filter(({ sid }) => !remainingSids.includes(sid))
  const warnings = remainingGuests.map((guest) => {
    const sid = sidOf(guest)
    return translate('left', { name: guest.name, sid, why: moveReport.failures.get(sid) ?? translate('still') })
  })
  warnings.push(...moveReport.warnings)

  return {
    values: { node, moved: moved.length, left: remainingGuests.length },
    warnings,
  }
}
