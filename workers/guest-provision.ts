import { z } from 'zod'
import { optionalField } from '../src/core/message.ts'
import { defineWorker } from '../src/core/worker.ts'
import { createGuest, describeLeftGuests, hasCreatedGuest } from '../src/guests/create-guest.ts'
import { growDisk } from '../src/guests/disks.ts'
import { scheduleExpiry } from '../src/guests/expiry.ts'
import { guestTitle } from '../src/guests/guest.ts'
import { createNeeds, guestButton, lockGuest, runTask, taskType } from '../src/guests/guest-job.ts'
import { asksAgent, readAddresses } from '../src/guests/network.ts'
import storageDownload, { downloadEffect } from './storage-download.ts'

const addressWithinMs = 60_000

/** Creates a guest that needs no installation: a VM from a cloud image, or a container from a template. */
export default defineWorker({
  payload: z.object({
    kind: z.enum(['qemu', 'lxc']),
    name: z.string(),
    node: z.string(),
    vmid: z.int().min(100).optional(),
    /** The image or template, if the node does not have it yet. */
    download: storageDownload.payload.optional(),
    /** Of the call that creates it. */
    params: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).optional()),
    /** The disk of a VM is as large as its image at first. */
    diskBytes: z.number().optional(),
    start: z.boolean(),
    /** Absent: it gets one by DHCP. */
    address: z.string().optional(),
    /** Who can log in with an SSH key. */
    user: z.string().optional(),
    /** Seconds, for a temporary guest. */
    lifetime: z.int().optional(),
  }),
  needs: [
    ...createNeeds,
    ...storageDownload.needs!,
    asksAgent,
    { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit', 'VM.PowerMgmt'] },
  ],
  locks: (payload) => [...lockGuest(payload), ...(payload.download ? storageDownload.locks(payload.download) : [])],
  hasActed: hasCreatedGuest,
  text: {
    en: {
      steps: {
        download: 'Download the system',
        choose: 'Choose a VMID',
        create: 'Create it',
        resize: 'Grow the disk',
        start: 'Start it',
        address: 'Wait for its IP address',
      },
      done: '{guest} created on {node}',
      words: {
        login: 'Log in',
        noAddress:
          'It has reported no IP address within a minute. Look for {name} in your DHCP server, or set one: `vm nic set {vmid} ip:ADDRESS gateway:ADDRESS`',
      },
    },
    es: {
      steps: {
        download: 'Descargar el sistema',
        choose: 'Elegir un VMID',
        create: 'Crear',
        resize: 'Ampliar el disco',
        start: 'Iniciar',
        address: 'Esperar su dirección IP',
      },
      done: 'Se creó {guest} en {node}',
      words: {
        login: 'Para entrar',
        noAddress:
          'No informó ninguna dirección IP en un minuto. Busca {name} en tu servidor DHCP, o asigna una: `vm nic set {vmid} ip:DIRECCIÓN gateway:DIRECCIÓN`',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, step, effect, follow, until, say, words } = context
    const { kind, name, params, download, diskBytes, user } = payload
    if (download) await follow('download', await effect('download', downloadEffect(proxmox, download)))
    const guest = await createGuest(context, { kind, action: 'create', params })
    const { vmid, node } = guest
    const values = { guest: guestTitle({ ...guest, name }), node }
    const fields = await scheduleExpiry(context, { ...guest, name })
    if (diskBytes !== undefined) await growDisk(context, guest, { disk: 'scsi0', bytes: diskBytes })
    if (!payload.start) return { values, fields, actions: [guestButton('vm start', vmid, words)] }
    await runTask(context, 'start', {
      guest,
      type: taskType(guest, 'start'),
      send: () => proxmox.guestPower(guest, 'start'),
    })
    return step('address', async () => {
      const readAddress = async () => (await readAddresses(proxmox, guest))?.[0]
      const address = payload.address ?? (await until(readAddress, { everyMs: 2000, withinMs: addressWithinMs }))
      const { status } = await proxmox.guestState(guest)
      return {
        values,
        fields: [
          ...fields,
          { name: words.labels.status, value: words.guestStates[status] },
          { name: words.guests.address, value: address ?? words.say.unknown },
          ...optionalField(say('login'), address && user && `\`ssh ${user}@${address}\``),
        ],
        warnings: address === undefined ? [say('noAddress', { name, vmid })] : [],
        actions: [guestButton('vm show', vmid, words)],
      }
    })
  },
  async leftovers(context) {
    const { download } = context.payload
    const files = download ? await storageDownload.leftovers!({ ...context, payload: download, say: String }) : []
    return [...(await describeLeftGuests(context)), ...files]
  },
})
