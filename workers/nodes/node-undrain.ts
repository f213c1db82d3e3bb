/**
 * The worker for `node undrain`, which reverses `node drain` (moving all guests off a node) after maintenance.
 *
 * The drain disabled failback, the HA feature that returns a guest to its preferred node, and left a note in the HA
 * comment. This job re-enables failback wherever it finds that note, and migrates back the guests that HA wouldn't
 * return on its own.
 *
 * After a crash, settings that are already restored are left alone, and we wait for a migration that has already begun.
 * The record of the drain is only deleted in the last step, so the user can repeat the command if the job fails
 * earlier.
 */
import { z } from 'zod'
import { sidOf, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { moveSchema } from '../../src/cluster/ha/drain/planned-move.ts'
import {
  failbackPlace,
  isFailbackReleased,
  isMarkedByDrain,
  releaseFailback,
} from '../../src/cluster/nodes/maintenance/failback.ts'
import {
  listRestarts,
  type MoveReport,
  moveGuests,
  moveTimeoutMs,
} from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { text } from './node-undrain.text.ts'

const UndrainPayload = z.object({
  node: z.string(),
  failbacks: z.array(failbackPlace),
  moves: z.array(moveSchema.extend({ source: z.string() })).optional(),
})

type Context = RunContext<z.output<typeof UndrainPayload>, typeof text.en>

export default defineWorker({
  payload: UndrainPayload,
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
  ],
  interrupts: ({ moves = [] }) => listRestarts(moves),
  locks: ({ node, moves = [] }) => ['ha', `node:${node}`, ...moves.map(({ sid }) => `guest:${vmidOfSid(sid)}`)],
  text,
  steps: ['restore', 'look', 'move', 'moved', 'check'],
  async run(context) {
    const { proxmox, step, expectChanges, userError } = context
    const { node, failbacks, moves = [] } = context.payload
    await expectChanges(expectMoves(moves.map(({ sid }) => sid)), { forMs: moveTimeoutMs })

    // Each entry says where the setting is stored, such as `{ what: 'resource', id: 'vm:100' }` or an HA group.
    for (const [i, failback] of failbacks.entries()) {
      const { what, id } = failback
      const enableFailback = {
        call: `PUT /cluster/ha/${what}s/${id}`,
        id,
        isDone: () => isFailbackReleased(proxmox, failback, node),
        async send() {
          if (!(await isMarkedByDrain(proxmox, failback, node))) throw userError('comment-gone', { id })
          await releaseFailback(proxmox, failback, node)
        },
      }
      await step.change('restore', enableFailback, i + 1)
    }

    const moveReport = await moveGuests(context, moves)

    return step.verify('check', () => finishUndrain(context, moveReport))
  },
  async leftovers({ payload: { node, failbacks }, proxmox, translate }) {
    const areMarkedByDrain = await Promise.all(failbacks.map((failback) => isMarkedByDrain(proxmox, failback, node)))
    return failbacks.filter((_, i) => areMarkedByDrain[i]).map(({ id }) => translate('left', { id }))
  },
})

/** Deletes the record of the drain, and warns about each guest and failback setting that isn't back. */
async function finishUndrain(context: Context, moveReport: MoveReport): Promise<OutcomeWith<'node'>> {
  const { proxmox, job, drains, translate } = context
  const { node, failbacks, moves = [] } = context.payload

  const presentSids = (await proxmox.resources()).guests.filter((guest) => guest.node === node).map(sidOf)
  await drains.delete(job.cluster, node)

  const returned = moves.filter(({ sid }) => presentSids.includes(sid))
  const warnings = moves
    .filter(({ sid }) => !presentSids.includes(sid))
    .map(({ name, sid }) =>
      translate('away', {
        name,
        sid,
        node,
        guest: vmidOfSid(sid),
        why: moveReport.failures.get(sid) ?? translate('elsewhere'),
      }),
    )
  warnings.push(...moveReport.warnings)
  for (const failback of failbacks) {
    if (!(await isFailbackReleased(proxmox, failback, node))) warnings.push(translate('left', { id: failback.id }))
  }

  return {
    values: { node },
    fields: optionalField(translate('returned'), returned.map(({ name }) => name).join(', ')),
    warnings,
  }
}
