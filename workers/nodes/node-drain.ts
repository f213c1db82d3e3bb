/**
 * The job of `node drain`: migrates all guests off a node, one by one. A guest that cannot move does not stop the
 * others.
 *
 * HA (high availability) would move a guest straight back to a node that it prefers, which is called failback. So the
 * job first disables failback for such guests, and leaves a note in the HA comment by which `node undrain` finds them.
 * It also stores which guests were on the node.
 *
 * After a crash, failback settings that are off already are left alone, and a migration that has begun is awaited.
 * Repeating the step `mark` replaces the stored guests instead of listing them twice.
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
import { listRestarts, moveGuests, moveTimeoutMs } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { interpolate } from '../../src/core/language.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'

export default defineWorker({
  payload: z.object({
    node: z.string(),
    moves: z.array(moveSchema),
    /** For guests that HA would migrate back at once. */
    failbacks: z.array(failbackPlace),
  }),
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
  ],
  interrupts: ({ moves }) => listRestarts(moves),
  locks: ({ node, moves }) => ['ha', `node:${node}`, ...moves.map(({ sid }) => `guest:${vmidOfSid(sid)}`)],
  text: {
    en: {
      steps: {
        mark: 'Mark the node as drained',
        failbacks: 'Disable failback',
        look: 'Find the guest',
        move: 'Migrate it',
        moved: 'Wait until it has arrived',
        check: 'Check what is left',
      },
      done: 'Node {node}: {moved} guests migrated, {left} left',
      strings: {
        left: '{name} ({sid}) was not migrated: {why}',
        still: 'it is still on the node',
        failbackLeft: 'Failback is disabled for {id}. To enable it again: node undrain {node}',
      },
    },
    es: {
      steps: {
        mark: 'Marcar el nodo como vaciado',
        failbacks: 'Desactivar el failback',
        look: 'Buscar el guest',
        move: 'Migrarlo',
        moved: 'Esperar a que llegue',
        check: 'Revisar qué queda',
      },
      done: 'Nodo {node}: {moved} guests migrados, {left} se quedan',
      strings: {
        left: '{name} ({sid}) no se migró: {why}',
        still: 'sigue en el nodo',
        failbackLeft: 'El failback está desactivado para {id}. Para activarlo otra vez: node undrain {node}',
      },
    },
  },
  async run(context) {
    const { proxmox, job, drains, runStep, applyOnce, translate, expectChanges } = context
    const { node, moves, failbacks } = context.payload

    // This comes first, so that no new guest arrives meanwhile and a drain that ends halfway can be reversed.
    await runStep('mark', async () => {
      const earlierDrain = (await drains.list(job.cluster)).find((drain) => drain.node === node)
      const seenAtSeconds = await proxmox.nodeTime(node)
      const earlierGuests = (earlierDrain?.guests ?? []).filter(({ sid }) => !moves.some((move) => move.sid === sid))
      const guests = [...earlierGuests, ...moves.map(({ sid, name }) => ({ sid, name, seenAtSeconds }))]
      await drains.save(job.cluster, { node, drainedAtMs: earlierDrain?.drainedAtMs ?? Date.now(), guests })
    })
    await expectChanges(expectMoves(moves.map(({ sid }) => sid)), { forMs: moveTimeoutMs })

    for (const [i, failback] of failbacks.entries()) {
      const disable = {
        call: `PUT /cluster/ha/${failback.what}s/${failback.id}`,
        id: failback.id,
        isDone: () => isFailbackHeld(proxmox, failback, node),
        send: () => holdFailback(proxmox, failback, node),
      }
      await applyOnce('failbacks', disable, i + 1)
    }

    const movesFromNode = moves.map((move) => ({ ...move, source: node }))
    const { failures, warnings: guestWarnings } = await moveGuests(context, movesFromNode)

    return runStep('check', async () => {
      const remainingGuests = (await proxmox.resources()).guests.filter((guest) => guest.node === node)
      const leftSids = remainingGuests.map(sidOf)
      const moved = moves.filter(({ sid }) => !leftSids.includes(sid))
      const warnings = remainingGuests.map((guest) => {
        const sid = sidOf(guest)
        return translate('left', { name: guest.name, sid, why: failures.get(sid) ?? translate('still') })
      })
      warnings.push(...guestWarnings)

      return {
        verified: known(leftSids),
        values: { node, moved: moved.length, left: remainingGuests.length },
        warnings,
      }
    })
  },
  async leftovers({ payload: { node, failbacks }, proxmox, translate, strings, results }) {
    const areDrained = await Promise.all(failbacks.map((failback) => isMarkedByDrain(proxmox, failback, node)))
    const lines = failbacks.filter((_, i) => areDrained[i]).map(({ id }) => translate('failbackLeft', { id, node }))
    return results.has('mark') ? [interpolate(strings.hosts.drained, { node }), ...lines] : lines
  },
})
