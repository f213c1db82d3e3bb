/**
 * The job of `backup verify`: tests a backup by restoring it as a temporary guest, booting that, and deleting it.
 *
 * The copy must not disturb the original. Its network is disconnected before it starts, and it is not started at all if
 * it would use the same devices or disks. Only an answer of the guest agent, a service inside the VM, counts as proof
 * of a boot.
 *
 * After a crash the restore, start, stop and delete tasks are found again, and an unfinished wait for the agent starts
 * over. If the job fails or is cancelled, `cleanUp` deletes the copy. It uses iteration 2 of the steps `stop` and
 * `delete`, so that it does not get the results that `run` has stored.
 */
import { z } from 'zod'
import { findSharedDevices, isolationParams } from '../../src/cluster/backups/isolation.ts'
import { needsRoot, RestoreOrder, restoreCopy, restorePermissions } from '../../src/cluster/backups/restore.ts'
import { describeLeftGuests, isCreatedBy } from '../../src/cluster/guests/create/create-guest.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { hasAgent } from '../../src/cluster/guests/guest.ts'
import { runTask, taskType, type WithSteps } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { PveError } from '../../src/proxmox/errors/errors.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { parseUpid } from '../../src/proxmox/replies/upid.ts'

export default defineWorker({
  payload: RestoreOrder.extend({
    /** The title of the guest that the backup is of. */
    original: z.string(),
    /** How long the guest agent may take to answer. */
    timeoutSeconds: z.int(),
  }),
  permissions: [...restorePermissions, guestAgentPermission, { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  needsRoot,
  locks: () => [],
  text: {
    en: {
      steps: {
        choose: 'Choose a VMID',
        create: 'Restore a copy',
        isolate: 'Disconnect it from the network',
        start: 'Start it',
        boot: 'Wait for its guest agent',
        stop: 'Stop it',
        delete: 'Delete the copy',
      },
      done: 'Backup of {original}: {result}',
      strings: {
        booted: 'restored and booted',
        started: 'started, boot not verified',
        restored: 'restored, not started',
        broken: 'restored, but it does not run',
        copyState: 'The state of the copy after its start: {status}.',
        noAgent: 'It has no guest agent that could confirm the boot.',
        noAnswer: 'Its guest agent did not answer within {seconds} s: {reason}',
        shared: 'It would use the same devices or disks as the original: {keys}.',
        deleted: '{vmid} (the copy was deleted)',
      },
    },
    es: {
      steps: {
        choose: 'Elegir un VMID',
        create: 'Restaurar una copia',
        isolate: 'Desconectarla de la red',
        start: 'Iniciarla',
        boot: 'Esperar a su guest agent',
        stop: 'Detenerla',
        delete: 'Eliminar la copia',
      },
      done: 'Respaldo de {original}: {result}',
      strings: {
        booted: 'se restauró y arrancó',
        started: 'se inició, arranque sin verificar',
        restored: 'se restauró, no se inició',
        broken: 'restaurado, pero no funciona',
        copyState: 'Estado de la copia tras iniciarla: {status}.',
        noAgent: 'No tiene un guest agent que confirme el arranque.',
        noAnswer: 'Su guest agent no respondió en {seconds} s: {reason}',
        shared: 'Usaría los mismos dispositivos o discos que el original: {keys}.',
        deleted: '{vmid} (la copia se eliminó)',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, job, runStep, applyOnce, pollUntil, translate } = context
    const guest = await restoreCopy(context)
    const { vmid } = guest
    const readIsolation = async () => isolationParams(guest, await proxmox.guestConfig(guest))
    const isIsolated = async () => Object.keys(await readIsolation()).length === 0

    const { result, warnings } = await boot()
    await deleteCopy(context, guest, () => isCreatedBy(proxmox, guest, job.id), 1)
    const isCopyLeft = await isCreatedBy(proxmox, guest, job.id)
    if (isCopyLeft) throw new UserError('still-set', { what: payload.name, vmid })

    return {
      verified: known({ result, isCopyLeft }),
      values: { original: payload.original, result },
      fields: [{ name: 'VMID', value: translate('deleted', { vmid }) }],
      warnings,
    }

    async function boot() {
      const describeNotStarted = (keys: string[]) => ({
        result: translate('restored'),
        warnings: [translate('shared', { keys: keys.join(', ') })],
      })
      if (payload.rootOnlyKeys) return describeNotStarted(payload.rootOnlyKeys)

      await applyOnce('isolate', {
        call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
        id: String(vmid),
        isDone: isIsolated,
        send: async () => proxmox.updateGuest(guest, await readIsolation()),
      })

      const { shared, canAnswer } = await runStep('start', async () => {
        if (!(await isIsolated())) throw new UserError('not-there-after', { what: 'link_down=1' })
        const config = await proxmox.guestConfig(guest)
        return {
          shared: await findSharedDevices(proxmox, guest, config),
          canAnswer: guest.kind === 'qemu' && hasAgent({ guest, config }),
        }
      })
      if (shared.length > 0) return describeNotStarted(shared)

      await runTask(context, 'start', {
        guest,
        type: taskType(guest, 'start'),
        send: () => proxmox.guestPower(guest, 'start'),
      })
      return runStep('boot', canAnswer ? waitForAgent : () => describeUnconfirmedBoot(translate('noAgent')))
    }

    async function describeUnconfirmedBoot(warning: string): Promise<{ result: string; warnings: string[] }> {
      const state = await proxmox.guestState(guest)
      if (isWorking(state)) return { result: translate('started'), warnings: [warning] }
      return {
        result: translate('broken'),
        warnings: [translate('copyState', { status: describeStatus(state.status, context.strings) })],
      }
    }

    async function waitForAgent() {
      const seconds = payload.timeoutSeconds
      let reason = ''
      const askAgent = () =>
        proxmox.guestAddresses(guest).catch((error: Error) => {
          reason = error instanceof PveError ? error.text : error.message
          return undefined
        })

      const addresses = await pollUntil(askAgent, { intervalMs: 2000, timeoutMs: seconds * 1000 })
      if (addresses) return { result: translate('booted'), warnings: [] }
      return describeUnconfirmedBoot(translate('noAnswer', { seconds, reason }))
    }
  },
  async cleanUp(context, upids) {
    const { payload, proxmox, job } = context
    const restores = upids.map(parseUpid).filter(({ type }) => type === taskType(payload, 'restore'))
    const lastRestore = restores.sort((a, b) => a.starttime - b.starttime).at(-1)
    if (!lastRestore || (await proxmox.nextId(Number(lastRestore.id))).free) return

    const guest = { node: lastRestore.node, kind: payload.kind, vmid: Number(lastRestore.id) }
    // A restore that fails or is interrupted leaves a VM without any settings.
    const isEmpty = async (): Promise<boolean> =>
      Object.keys(await proxmox.guestConfig(guest)).every((key) => key === 'digest')
    await deleteCopy(context, guest, async () => (await isCreatedBy(proxmox, guest, job.id)) || isEmpty(), 2)
  },
  leftovers: describeLeftGuests,
})

/** Nobody approves this deletion, so `isOurs` must prove that this job has created the guest. */
async function deleteCopy(
  context: WithSteps<'stop' | 'delete'>,
  guest: GuestRef,
  isOurs: () => Promise<boolean>,
  iteration: number,
): Promise<void> {
  const { proxmox, runStep } = context
  const isRunning = async (): Promise<boolean> => {
    if (!(await isOurs())) throw new UserError('vmid-taken', { vmid: guest.vmid })
    return (await proxmox.guestState(guest)).status !== 'stopped'
  }

  if (await runStep('stop', isRunning, iteration)) {
    await runTask(context, 'stop', {
      guest,
      iteration,
      type: taskType(guest, 'stop'),
      send: () => proxmox.guestPower(guest, 'stop'),
    })
  }

  await runTask(context, 'delete', {
    guest,
    iteration,
    type: taskType(guest, 'destroy'),
    send: () => proxmox.deleteGuest(guest),
  })
}
