/**
 * Creates a VM with an empty disk and an ISO image to install from. Windows gets a second disc with the VirtIO drivers,
 * without which it finds no disk.
 *
 * The job also runs as part of a blueprint (a file that describes a whole cluster), whose earlier parts may create the
 * node or the storage. So some settings can be looked up here instead of in the plan.
 *
 * After a crash the parameters are computed again, but `createGuest` keeps the chosen VMID and finds its task. If Redis
 * has lost the steps, `hasCreatedGuest` recognizes the VM by the job's id in its description.
 */
import { z } from 'zod'
import { createGuest, hasCreatedGuest } from '../../src/cluster/guests/create/create-guest.ts'
import { describeMissingStart, readStartedState, startNewGuest } from '../../src/cluster/guests/create/first-start.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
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
import type { GuestRef } from '../../src/proxmox/port.ts'

export default defineWorker({
  payload: z.object({
    name: z.string(),
    node: z.string(),
    storage: z.string(),
    /** The job reads the type and chooses the bridge if they are missing: a blueprint may first add the storage or the node. */
    storageType: z.string().optional(),
    bridge: z.string().optional(),
    diskGiB: z.int().min(1),
    cores: z.int().min(1),
    memoryMiB: z.int().min(16),
    iso: z.string().optional(),
    /** Default: linux. */
    preset: z.enum(presets).optional(),
    /** The ISO image with the Windows drivers. */
    drivers: z.string().optional(),
    /** Look for the drivers when the job runs: blueprints create their storage in the same run. */
    findDrivers: z.boolean().optional(),
    vmid: z.int().min(100).optional(),
    pool: z.string().optional(),
    tags: z.string().optional(),
    vlan: z.int().optional(),
    /** Seconds, for a temporary VM. */
    lifetime: z.int().optional(),
    /** Default: it stays stopped. */
    start: z.boolean().optional(),
  }),
  permissions: [...createPermissions, { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  locks: listNamingLocks,
  hasActed: hasCreatedGuest,
  text: {
    en: {
      steps: {
        drivers: 'Look for Windows drivers',
        choose: 'Choose a VMID',
        create: 'Create the VM',
        start: 'Start it',
        check: 'Check the new VM',
      },
      done: 'VM {vmid} ({name}) created on {node}',
      strings: {
        after: 'After the installation',
        noDrivers:
          '{node} has no image virtio-win*.iso, and Windows finds no disk without it. First `/pve storage download {url}`, then `/pve vm cdrom {vmid} virtio-win.iso drive:ide0`',
      },
    },
    es: {
      steps: {
        drivers: 'Buscar los controladores de Windows',
        choose: 'Elegir un VMID',
        create: 'Crear la VM',
        start: 'Iniciar',
        check: 'Comprobar la VM nueva',
      },
      done: 'VM {vmid} ({name}) creada en {node}',
      strings: {
        after: 'Después de la instalación',
        noDrivers:
          '{node} no tiene ninguna imagen virtio-win*.iso, y sin ella Windows no encuentra ningún disco. Primero `/pve storage download {url}`, luego `/pve vm cdrom {vmid} virtio-win.iso drive:ide0`',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, runStep, translate, strings } = context
    const { name } = payload

    const drivers = payload.drivers ?? (payload.findDrivers ? await runStep('drivers', findDriversNow) : undefined)
    const params = vmOptions({
      ...payload,
      drivers: drivers ?? undefined,
      version: (await proxmox.capabilities()).version,
      storageType: payload.storageType ?? (await readStorageType()),
      bridge: payload.bridge ?? chooseBridge(await proxmox.bridges(payload.node)),
    })

    const guest = await createGuest(context, { kind: 'qemu', action: 'create', params })
    if (payload.start) await startNewGuest(context, guest)
    return runStep('check', () => check(guest))

    async function readStorageType(): Promise<string> {
      return findStorage(await proxmox.storageConfig(), payload.storage, context.job.cluster).type
    }

    async function findDriversNow() {
      const { storages } = await proxmox.resources()
      // A step stores its result as JSON, which has no undefined.
      return (await findDrivers(proxmox, storages, payload.node))?.volid ?? null
    }

    async function check({ vmid, node }: GuestRef) {
      // A VM with a disc inserted cannot start on nodes that lack the storage of the disc.
      const discs = Object.entries({ ide2: payload.iso, ide0: drivers }).filter(([, disc]) => disc)
      const ejectCommands = discs.map(
        ([key]) => `\`/pve vm cdrom ${vmid} eject${discs.length > 1 ? ` drive:${key}` : ''}\``,
      )

      // `createGuest` has read the configuration back.
      const started = payload.start ? await readStartedState(context, guest) : undefined
      const { verified = known(guest), fields = [], warnings = [] } = started ?? {}
      fields.push(...optionalField(translate('after'), ejectCommands.join(', ')))
      fields.push(...(await scheduleExpiry(context, { ...guest, name })))

      const lacksDrivers = wantsDrivers(payload.preset) && !drivers
      if (lacksDrivers) warnings.push(translate('noDrivers', { node, vmid, url: driversUrl }))
      warnings.push(...warnOfWindowsImage(payload, strings))

      const nextCommands = payload.start ? (['vm screen', 'vm show'] as const) : (['vm start'] as const)
      return {
        verified,
        values: { name, vmid, node },
        fields,
        actions: nextCommands.map((command) => guestButton(command, vmid, strings)),
        warnings,
      }
    }
  },
  async leftovers(context) {
    return [...(await describeLeftGuests(context)), ...describeMissingStart(context.results, context.strings)]
  },
})
