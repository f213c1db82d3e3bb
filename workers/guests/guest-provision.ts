/**
 * The worker for `vm create` and `ct create` when the guest needs no installation, because it is a VM made from a cloud
 * image or a container made from a template.
 *
 * The job downloads the image if the node doesn't have it, creates the guest and grows a VM's disk. If requested, it
 * then starts the guest and, if the guest can report one, waits for its IP address.
 *
 * After a crash, the job keeps its VMID and finds its tasks again. It writes its job ID into the guest's description,
 * so a `job retry` after a failure also continues with that guest instead of creating a second one.
 */
import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { createGuest } from '../../src/cluster/guests/create/create-guest.ts'
import {
  describeStartedGuest,
  type GuestReport,
  readStartedState,
  readUnstartedState,
  startNewGuest,
  waitForAddress,
} from '../../src/cluster/guests/create/first-start.ts'
import { describeCreationLeftovers } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { summarizeNewGuest } from '../../src/cluster/guests/create/new-guest-result.ts'
import { hasCreatedGuest, hasGuestOfEarlierRun, resumeOrCreate } from '../../src/cluster/guests/create/own-guest.ts'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { createPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { interpolate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import storageDownload, { describeLeftFile, downloadTask } from '../storage/storage-download.ts'
import { text } from './guest-provision.text.ts'

const ProvisionPayload = z.object({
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
  /** Set for a VM whose image isn't known to have a guest agent, without which its DHCP address can't be read. */
  mayLackAgent: z.literal(true).optional(),
  /** The name of the account that accepts the SSH key. */
  user: z.string().optional(),
  /** Seconds until a temporary guest expires. Omitted for a permanent guest. */
  lifetime: z.int().optional(),
})

type Context = RunContext<z.output<typeof ProvisionPayload>, typeof text.en>

export default defineWorker({
  payload: ProvisionPayload,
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
  findsOwnChange: hasCreatedGuest,
  canResume: hasGuestOfEarlierRun,
  text,
  steps: ['download', 'choose', 'create', 'resize', 'start', 'address'],
  async run(context) {
    const { payload, step } = context
    const { name, diskBytes } = payload

    // Create the guest, unless this is a retry and the failed run has already created it.
    const guest = await resumeOrCreate(context, () => downloadAndCreate(context))
    // For a temporary guest, store the expiry reminder. `fields` then holds the date to show.
    const fields = await scheduleExpiry(context, { ...guest, name })
    if (diskBytes !== undefined) {
      await growDisk(context, guest, { disk: 'scsi0', bytes: diskBytes })
      fields.push(...(await describeLargerDisk(context, guest, diskBytes)))
    }

    const describe = () => describeGuest(context, guest, fields)
    const soFar = { fields }
    if (!payload.start) return step.verify('create', describe, { key: 'result', soFar })

    await startNewGuest(context, guest)
    if (payload.mayLackAgent) return step.verify('start', describe, { key: 'result', soFar })
    return step.verify('address', describe, { soFar })
  },
  async leftovers(context) {
    const { download } = context.payload
    const files = download ? await describeLeftFile(context.proxmox, download, 'download') : []
    return [...(await describeCreationLeftovers(context)), ...files]
  },
})

async function downloadAndCreate(context: Context): Promise<GuestRef> {
  const { kind, params, download } = context.payload
  if (download) await context.step.task('download', downloadTask(context, download))
  return createGuest(context, { kind, action: 'create', params })
}

/**
 * Returns a field if the disk ended up larger than requested. The command can't predict this, because Proxmox only
 * lists the size of the image file, not of the disk inside it.
 */
async function describeLargerDisk(
  { proxmox, translate }: Context,
  vm: GuestRef,
  wantedBytes: number,
): Promise<Field[]> {
  const config = await bestEffort(proxmox.guestConfig(vm), 'it only adds a note to the card')
  const bytes = parseConfig(config ?? {}).disks.find(({ key }) => key === 'scsi0')?.bytes ?? 0
  if (bytes <= wantedBytes) return []
  return [{ name: translate('actualDisk'), value: translate('largerImage', { size: formatSize(bytes) }) }]
}

/**
 * Reads the finished guest's state, and builds the job's result.
 * @throws UserError if the guest was started and has stopped again
 */
async function describeGuest(
  context: Context,
  guest: GuestRef,
  fields: Field[],
): Promise<OutcomeWith<'guest' | 'node'>> {
  const { payload, strings } = context

  const report = payload.start ? await reportStartedGuest(context, guest) : await readUnstartedState(context, guest)
  return {
    values: { guest: guestTitle({ ...guest, name: payload.name }), node: guest.node },
    ...(await summarizeNewGuest(context, guest, [...fields, ...report.fields])),
    warnings: report.warnings,
    actions: [guestButton(payload.start ? 'vm show' : 'vm start', guest.vmid, strings)],
  }
}

/** Reports the guest's status and how to log in, with a warning if it should report an address but doesn't. */
async function reportStartedGuest(context: Context, guest: GuestRef): Promise<GuestReport> {
  const { payload, strings } = context
  if (payload.mayLackAgent && payload.address === undefined) return readStartedState(context, guest)

  const address = payload.address ?? (await waitForAddress(context, guest))
  const { fields, warnings } = await describeStartedGuest(context, guest, { address, user: payload.user })
  if (address === undefined && warnings.length === 0) {
    warnings.push(interpolate(strings.newGuest.noAddress, { name: payload.name, vmid: guest.vmid }))
  }
  return { fields, warnings }
}
