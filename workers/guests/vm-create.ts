/**
 * The worker that creates a VM with an empty disk and, optionally, an ISO image to install from. It fills in any
 * missing settings, creates the VM, starts it if requested, and reports the result. A Windows VM gets a second CD-ROM
 * with the VirtIO disk drivers, if their image is available.
 *
 * `vm create` sends a complete payload. A blueprint (a file that describes a whole cluster) may be adding the node or
 * the storage in the same run, so it leaves the storage type, the bridge and any drivers that it can't find itself for
 * this job to look up.
 *
 * After a crash the settings are computed again, but `createGuest` reuses the VMID that it chose and finds its existing
 * Proxmox task.
 */
import { z } from 'zod'
import { createGuest } from '../../src/cluster/guests/create/create-guest.ts'
import { readStartedState, startNewGuest, type VerifiedGuest } from '../../src/cluster/guests/create/first-start.ts'
import { describeCreationLeftovers } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest } from '../../src/cluster/guests/create/own-guest.ts'
import {
  driversUrl,
  presets,
  vmOptions,
  wantsDrivers,
  warnOfWindowsImage,
} from '../../src/cluster/guests/create/presets.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { createPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { chooseBridge } from '../../src/cluster/guests/network.ts'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { findDrivers } from '../../src/cluster/storage/iso.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './vm-create.text.ts'

export default defineWorker({
  payload: z.object({
    name: z.string(),
    node: z.string(),
    storage: z.string(),
    storageType: z.string().optional(),
    bridge: z.string().optional(),
    diskGiB: z.int().min(1),
    cores: z.int().min(1),
    memoryMiB: z.int().min(16),
    iso: z.string().optional(),
    /** The virtual hardware preset. Defaults to `linux`. */
    preset: z.enum(presets).optional(),
    /** The ISO image with the Windows drivers. */
    drivers: z.string().optional(),
    /**
     * Whether to search the node's storages for the drivers image. A blueprint sets this if it can't find the image
     * itself.
     */
    findDrivers: z.boolean().optional(),
    vmid: z.int().min(100).optional(),
    pool: z.string().optional(),
    tags: z.string().optional(),
    vlan: z.int().optional(),
    /**
     * For a temporary VM, the seconds until Quorum asks whether it's still needed. If omitted, the VM doesn't expire.
     */
    lifetime: z.int().optional(),
    /** Whether to start the VM after creating it. Defaults to false. */
    start: z.boolean().optional(),
  }),
  permissions: [...createPermissions, { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  // Lock the name as well. Otherwise two concurrent jobs could create VMs with the same name without any warning.
  locks: listNamingLocks,
  // If Redis has lost the job's steps but the VM exists, keep the original plan. Planning again would mistake this
  // job's VM for a different one with the same name.
  hasActed: hasCreatedGuest,
  text,
  steps: ['drivers', 'choose', 'create', 'start', 'check'],
  async run(context) {
    const { payload, proxmox, step, translate, strings } = context

    const drivers = payload.drivers ?? (await searchForDrivers())
    const { version } = await proxmox.capabilities()
    const storageType = payload.storageType ?? (await readStorageType())
    const bridge = payload.bridge ?? chooseBridge(await proxmox.bridges(payload.node))
    const params = vmOptions({ ...payload, drivers, version, storageType, bridge })

    const guest = await createGuest(context, { kind: 'qemu', action: 'create', params })
    if (payload.start) await startNewGuest(context, guest)
    return step.run('check', finish)

    async function searchForDrivers(): Promise<string | undefined> {
      if (!payload.findDrivers) return undefined
      const volid = await step.run('drivers', async () => {
        const { storages } = await proxmox.resources()
        // Use `null` for "not found", because step results are stored as JSON, which can't represent `undefined`.
        return (await findDrivers(proxmox, storages, payload.node))?.volid ?? null
      })
      return volid ?? undefined
    }

    async function readStorageType(): Promise<string> {
      return findStorage(await proxmox.storageConfig(), payload.storage, context.job.cluster).type
    }

    /** Verifies the new VM, schedules its expiry if it's temporary, and builds the job's result. */
    async function finish() {
      const { name, iso, preset } = payload
      const { vmid, node } = guest

      // A VM that wasn't started needs no further check, because `createGuest` has already read its configuration back.
      // If we started the VM and it has stopped again, `readStartedState` throws and the job fails.
      const stoppedResult: VerifiedGuest = { verified: known(guest), fields: [], warnings: [] }
      const { verified, fields, warnings } = payload.start ? await readStartedState(context, guest) : stoppedResult

      // The installation image is in drive `ide2`, and the Windows drivers are in `ide0`.
      fields.push(...optionalField(translate('after'), suggestEjecting(vmid, { ide2: iso, ide0: drivers })))
      fields.push(...(await scheduleExpiry(context, { ...guest, name })))
      if (wantsDrivers(preset) && !drivers) warnings.push(translate('noDrivers', { node, vmid, url: driversUrl }))
      warnings.push(...warnOfWindowsImage(payload, strings))

      const nextCommands = payload.start ? (['vm screen', 'vm show'] as const) : (['vm start'] as const)
      const actions = nextCommands.map((command) => guestButton(command, vmid, strings))
      return { verified, values: { name, vmid, node }, fields, actions, warnings }
    }
  },
  // A failed job doesn't delete the VM. List what was left behind, so that the user doesn't create it a second time.
  leftovers: describeCreationLeftovers,
})

/**
 * Returns the chat commands that eject the VM's discs, or an empty string if it has none. We suggest ejecting them
 * because a VM with a disc inserted can't start on a node that doesn't have the disc's storage.
 */
function suggestEjecting(vmid: number, discByDrive: Record<string, string | undefined>): string {
  const drives = Object.keys(discByDrive).filter((drive) => discByDrive[drive])
  if (drives.length === 1) return `\`/pve vm cdrom ${vmid} eject\``
  return drives.map((drive) => `\`/pve vm cdrom ${vmid} eject drive:${drive}\``).join(', ')
}
