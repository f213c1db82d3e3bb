import { z } from 'zod'
import { reads } from '../src/core/needs.ts'
import { defineWorker } from '../src/core/worker.ts'
import { driversUrl, presets, vmOptions, wantsDrivers } from '../src/guests/presets.ts'
import {
  checkNewVm,
  chooseVmid,
  createVm,
  findCreatedVm,
  findLeftVms,
  hasCreatedVm,
  markOf,
  mayBeCreatedBy,
  type NewVm,
  offerStart,
} from '../src/guests/vmid.ts'
import { findDrivers } from '../src/storage/iso.ts'

/**
 * Creates a VM and waits until the cluster shows it. Its description carries the job id, so that after a crash the job finds
 * the VM instead of creating a second one.
 */
export default defineWorker({
  payload: z.object({
    name: z.string(),
    node: z.string(),
    storage: z.string(),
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
  }),
  needs: [
    reads.storages,
    { path: '/vms/{vmid}', privileges: ['VM.Allocate'] },
    // One for each kind of option that `vmOptions` sets.
    { path: '/vms/{vmid}', privileges: ['VM.Config.CPU', 'VM.Config.Memory', 'VM.Config.HWType', 'VM.Config.Options'] },
    { path: '/vms/{vmid}', privileges: ['VM.Config.Disk', 'VM.Config.CDROM', 'VM.Config.Network'] },
    { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
    { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
  ],
  locks: ({ vmid }) => (vmid === undefined ? [] : [`guest:${vmid}`]),
  text: {
    en: {
      steps: {
        drivers: 'Look for Windows drivers',
        choose: 'Choose a VMID',
        create: 'Create the VM',
        check: 'Check the new VM',
      },
      done: 'VM {vmid} ({name}) created on {node}',
      words: {
        start: 'Start',
        after: 'After the installation',
        noDrivers:
          '{node} has no image virtio-win*.iso, and Windows finds no disk without it. First `/pve storage download {url}`, then `/pve vm cdrom {vmid} virtio-win.iso drive:ide0`',
        left: 'VM {vmid} ({name}) on {node}',
      },
    },
    es: {
      steps: {
        drivers: 'Buscar los controladores de Windows',
        choose: 'Elegir un VMID',
        create: 'Crear la VM',
        check: 'Comprobar la VM nueva',
      },
      done: 'VM {vmid} ({name}) creada en {node}',
      words: {
        start: 'Iniciar',
        after: 'Después de la instalación',
        noDrivers:
          '{node} no tiene ninguna imagen virtio-win*.iso, y sin ella Windows no encuentra ningún disco. Primero `/pve storage download {url}`, luego `/pve vm cdrom {vmid} virtio-win.iso drive:ide0`',
        left: 'VM {vmid} ({name}) en {node}',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, step, effect, follow, say, job } = context
    const { name } = payload
    const drivers = payload.drivers ?? (payload.findDrivers ? await step('drivers', findDriversNow) : undefined)
    const choose = async (round: number) =>
      (await findCreatedVm(context, name)) ?? {
        vmid: await chooseVmid(context, payload.vmid, round),
        node: payload.node,
      }
    return createVm(
      context,
      (round) => step('choose', () => choose(round), round),
      async ({ vmid, node }, round) => {
        const options = { ...vmOptions({ ...payload, drivers: drivers ?? undefined }), description: markOf(job.id) }
        const look = {
          node,
          types: ['qmcreate'],
          id: String(vmid),
          isOurs: ({ running }: { running: boolean }) =>
            mayBeCreatedBy(proxmox, { node, vmid, isRunning: running }, job.id),
          send: () => proxmox.createGuest(node, 'qemu', { vmid, ...options }),
        }
        await follow('create', await effect('create', look, round))
        return step('check', () => check({ vmid, node }), round)
      },
    )

    async function findDriversNow() {
      const { storages } = await proxmox.resources()
      // A step stores its result as JSON, which has no undefined.
      return (await findDrivers(proxmox, storages, payload.node))?.volid ?? null
    }

    async function check({ vmid, node }: NewVm) {
      await checkNewVm(context, { node, vmid, name })
      // A VM with a disc inserted cannot start on nodes that lack the storage of the disc.
      const discs = Object.entries({ ide2: payload.iso, ide0: drivers }).filter(([, disc]) => disc)
      const lines = discs.map(([key]) => `\`/pve vm cdrom ${vmid} eject${discs.length > 1 ? ` drive:${key}` : ''}\``)
      const lacksDrivers = wantsDrivers(payload.preset) && !drivers
      return {
        values: { name, vmid, node },
        fields: lines.length > 0 ? [{ name: say('after'), value: lines.join(', ') }] : [],
        warnings: lacksDrivers ? [say('noDrivers', { node, vmid, url: driversUrl })] : [],
      }
    }
  },
  hasActed: hasCreatedVm,
  next: offerStart,
  leftovers: async ({ say, ...context }) =>
    (await findLeftVms(context)).map(({ vmid, node }) => say('left', { vmid, name: context.payload.name, node })),
})
