/**
 * The worker for `vm create` and `ct create` when the guest needs no installation, because it is a VM made from a cloud
 * image or a container made from a template.
 *
 * The job downloads the image if the node doesn't have it, creates the guest and grows a VM's disk. If requested, it
 * then starts the guest and waits for its IP address.
 *
 * After a crash, the job keeps its VMID and finds its tasks again. It writes its job ID into the guest's description,
 * so a `job retry` after a failure also continues with that guest instead of creating a second one.
 */
import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { createGuest } from '../../src/cluster/guests/create/create-guest.ts'
import { describeStartedGuest, startNewGuest, waitForAddress } from '../../src/cluster/guests/create/first-start.ts'
import { describeCreationLeftovers } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest, hasGuestOfEarlierRun, resumeOrCreate } from '../../src/cluster/guests/create/own-guest.ts'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { createPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { interpolate } from '../../src/core/language.ts'
import { bestEffort, known } from '../../src/core/observed.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker } from '../../src/core/worker.ts'
import storageDownload, { describeLeftFile, downloadEffect } from '../storage/storage-download.ts'
import { text } from './guest-provision.text.ts'

export default defineWorker({
  payload: z.object({
    kind: z.enum(['qemu', 'lxc']),
    name: z.string(),
    node: z.string(),
    vmid: z.int().min(100).optional(),
    /** The image or template to download. Omitted if the node already has it. */
    download: storageDownload.payload.optional(),
    /** The parameters for the Proxmox API call that creates the guest. */
    params: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).optional()),
    /** The size to grow a VM's disk to. Initially, the disk is only as large as its image. */
    diskBytes: z.number().optional(),
    start: z.boolean(),
    /** The guest's static IP address. If omitted, it gets one through DHCP. */
    address: z.string().optional(),
    /** The name of the account that accepts the SSH key. */
    user: z.string().optional(),
    /** Seconds until a temporary guest expires. Omitted for a permanent guest. */
    lifetime: z.int().optional(),
  }),
  permissions: [
    ...createPermissions,
    ...storageDownload.permissions!,
    guestAgentPermission,
    { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit', 'VM.PowerMgmt'] },
  ],
  locks(payload) {
    const locks = listNamingLocks(payload)
    if (payload.download) locks.push(...storageDownload.locks(payload.download))
    return locks
  },
  hasActed: hasCreatedGuest,
  canResume: hasGuestOfEarlierRun,
  text,
  steps: ['download', 'choose', 'create', 'resize', 'start', 'address'],
  async run(context) {
    const { payload, proxmox, step, strings, translate } = context
    const { kind, name, params, download, diskBytes, user } = payload

    // Create the guest, unless this is a retry and the failed run has already created it.
    const guest = await resumeOrCreate(context, async () => {
      if (download)
        await step.waitForTask('download', await step.startTask('download', downloadEffect(context, download)))
      return createGuest(context, { kind, action: 'create', params })
    })
    const { vmid, node } = guest
    const values = { guest: guestTitle({ ...guest, name }), node }

    // For a temporary guest, store the expiry reminder. `fields` then holds the date to show.
    const fields = await scheduleExpiry(context, { ...guest, name })
    if (diskBytes !== undefined) {
      await growDisk(context, guest, { disk: 'scsi0', bytes: diskBytes })

      // Tell the user if the disk ended up larger than requested. The command can't predict this, because Proxmox only
      // lists the size of the image file, not of the disk inside it.
      const config = await bestEffort(proxmox.guestConfig(guest), 'it only adds a note to the card')
      const bytes = parseConfig(config ?? {}).disks.find(({ key }) => key === 'scsi0')?.bytes ?? 0
      if (bytes > diskBytes)
        fields.push({ name: translate('actualDisk'), value: translate('largerImage', { size: formatSize(bytes) }) })
    }
    if (!payload.start)
      return { verified: known(guest), values, fields, actions: [guestButton('vm start', vmid, strings)] }

    await startNewGuest(context, guest)
    return step.run('address', async () => {
      const address = payload.address ?? (await waitForAddress(context, guest))
      const startOutcome = await describeStartedGuest(context, guest, { address, user })
      if (address === undefined && startOutcome.warnings.length === 0)
        startOutcome.warnings.push(interpolate(strings.newGuest.noAddress, { name, vmid }))

      return {
        ...startOutcome,
        values,
        fields: [...fields, ...startOutcome.fields],
        actions: [guestButton('vm show', vmid, strings)],
      }
    })
  },
  async leftovers(context) {
    const { download } = context.payload
    const files = download ? await describeLeftFile(context.proxmox, download, 'download') : []
    return [...(await describeCreationLeftovers(context)), ...files]
  },
})
