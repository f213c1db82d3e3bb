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
import { listRestarts, moveGuests, moveTimeoutMs } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'

export default defineWorker({
  payload: z.object({
    node: z.string(),
    failbacks: z.array(failbackPlace),
    moves: z.array(moveSchema.extend({ source: z.string() })).optional(),
  }),
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
  ],
  interrupts: ({ moves = [] }) => listRestarts(moves),
  locks: ({ node, moves = [] }) => ['ha', `node:${node}`, ...moves.map(({ sid }) => `guest:${vmidOfSid(sid)}`)],
  text: {
    en: {
      steps: {
        restore: 'Enable failback',
        look: 'Find the guest',
        move: 'Migrate it back',
        moved: 'Wait until it has arrived',
        check: 'Check what has returned',
      },
      done: 'Node {node} is no longer drained',
      strings: {
        returned: 'Migrated back',
        away: '{name} ({sid}) was not migrated back: {why}. To try again: vm migrate {guest} {node}',
        elsewhere: 'it is not on the node',
        left: 'Failback is still disabled for {id}',
      },
      errors: {
        'comment-gone': {
          says: 'Somebody has changed the comment of {id} since the node was drained, so its failback was not changed.',
          hint: 'ha status',
        },
      },
    },
    es: {
      steps: {
        restore: 'Activar el failback',
        look: 'Buscar el guest',
        move: 'Migrarlo de vuelta',
        moved: 'Esperar a que llegue',
        check: 'Revisar qué volvió',
      },
      done: 'El nodo {node} ya no está vaciado',
      strings: {
        returned: 'De vuelta',
        away: '{name} ({sid}) no volvió: {why}. Para reintentar: vm migrate {guest} {node}',
        elsewhere: 'no está en el nodo',
        left: 'El failback sigue desactivado para {id}',
      },
      errors: {
        'comment-gone':
          'Alguien cambió el comentario de {id} después de vaciar el nodo, así que no se cambió su failback.',
      },
    },
  },
  async run(context) {
    const { proxmox, job, drains, applyOnce, runStep, translate, expectChanges, userError } = context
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
      await applyOnce('restore', enableFailback, i + 1)
    }

    const { failures, warnings: guestWarnings } = await moveGuests(context, moves)

    return runStep('check', async () => {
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
            why: failures.get(sid) ?? translate('elsewhere'),
          }),
        )
      warnings.push(...guestWarnings)
      for (const failback of failbacks) {
        if (!(await isFailbackReleased(proxmox, failback, node))) warnings.push(translate('left', { id: failback.id }))
      }

      return {
        verified: known(returned.map(({ sid }) => sid)),
        values: { node },
        fields: optionalField(translate('returned'), returned.map(({ name }) => name).join(', ')),
        warnings,
      }
    })
  },
  async leftovers({ payload: { node, failbacks }, proxmox, translate }) {
    const areMarkedByDrain = await Promise.all(failbacks.map((failback) => isMarkedByDrain(proxmox, failback, node)))
    return failbacks.filter((_, i) => areMarkedByDrain[i]).map(({ id }) => translate('left', { id }))
  },
})
