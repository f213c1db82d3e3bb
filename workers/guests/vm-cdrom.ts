/**
 * The worker for `vm cdrom`, which inserts or ejects a disc in a VM's CD-ROM drive, and adds the drive if it's missing.
 *
 * A configuration key such as `ide2` can also hold a hard disk, which our request would replace. So the job fails
 * unless the drive still holds what the user was shown. A running VM only picks up a new drive or boot order on its
 * next start.
 *
 * We look up the VM's node before each request, because the VM may migrate. After a crash, nothing is sent if the drive
 * and the boot order are already correct.
 */
import { z } from 'zod'
import { bootOrderWith, discIn, isMissingFromBootOrder, noDisc } from '../../src/cluster/guests/cdrom.ts'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { rebootButtons } from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
import { text } from './vm-cdrom.text.ts'

const CdromPayload = z.object({
  vmid: z.int().min(100),
  name: z.string(),
  /** The drive's configuration key, such as `ide2`. */
  drive: z.string(),
  /** The volume that was in the drive when the job was planned, or `none`. Omitted if the drive didn't exist. */
  was: z.string().optional(),
  /** The volume to insert, or `none` to eject the disc. */
  to: z.string(),
  addsToBootOrder: z.boolean().optional(),
})

type Context = RunContext<z.output<typeof CdromPayload>, typeof text.en>

export default defineWorker({
  payload: CdromPayload,
  permissions: [
    readPermissions.storages,
    { path: '/vms/{vmid}', privileges: ['VM.Config.CDROM', 'VM.Config.Disk', 'VM.Config.Options'] },
  ],
  locks: ({ vmid }) => [`guest:${vmid}`],
  text,
  steps: ['change', 'check'],
  async run(context) {
    const { payload, step } = context

    await step.change('change', {
      call: 'PUT /nodes/{node}/qemu/{vmid}/config',
      id: String(payload.vmid),
      isDone: async () => hasRequestedConfig(context, (await readVm(context)).config),
      send: () => changeDisc(context),
    })
    return step.verify('check', () => checkDrive(context))
  },
  async leftovers({ payload: { vmid, name, drive }, proxmox, translate }) {
    const guest = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
    if (!guest) return []

    const disc = discIn(await proxmox.guestConfig(guest), drive) ?? translate('noDrive')
    const now = disc === noDisc ? translate('empty') : disc
    return [translate('left', { guest: guestTitle({ vmid, name, kind: 'qemu' }), drive, now })]
  },
})

/** Sends the change. Throws `disc-changed` if the drive no longer holds what the user was shown. */
async function changeDisc(context: Context): Promise<void> {
  const { payload, proxmox, userError } = context
  const { vmid, name, drive, was: oldDisc, to: newDisc, addsToBootOrder } = payload

  const { guest, config } = await readVm(context)
  // `discIn` returns `undefined` both for an unused key and for one that holds something other than a CD-ROM drive.
  const currentDisc = discIn(config, drive)
  const holdsOtherDevice = currentDisc === undefined && config[drive] !== undefined
  if (currentDisc !== oldDisc || holdsOtherDevice) {
    const now = holdsOtherDevice ? config[drive]! : describeDisc(context, currentDisc)
    throw userError('disc-changed', { vmid, name, drive, now })
  }

  const boot = addsToBootOrder ? bootOrderWith(config, drive) : undefined
  await proxmox.updateGuest(guest, { [drive]: `${newDisc},media=cdrom`, boot, digest: config.digest })
}

/** Throws unless the drive has the new disc, and reports what only applies after the VM's next start. */
async function checkDrive(context: Context): Promise<OutcomeWith<'guest' | 'drive' | 'now'>> {
  const { payload, proxmox, translate, strings } = context
  const { vmid, name, drive, was: oldDisc, to: newDisc, addsToBootOrder } = payload

  const { guest, config } = await readVm(context)
  if (!hasRequestedConfig(context, config)) {
    throw new UserError('not-there-after', { what: `${name} (${vmid}) ${drive}: ${describeDisc(context, newDisc)}` })
  }

  const pendingKeys = (await proxmox.pendingChanges(guest)).map(({ key }) => key)
  const isBootOrderPending = addsToBootOrder && pendingKeys.includes('boot')
  return {
    values: {
      guest: guestTitle({ vmid, name, kind: 'qemu' }),
      drive,
      now: newDisc === noDisc ? translate('isEmpty') : translate('has', { disc: newDisc }),
    },
    fields: [
      {
        name: translate('drive', { drive }),
        value: `${describeDisc(context, oldDisc)} → ${describeDisc(context, newDisc)}`,
      },
      ...optionalField(translate('bootOrder'), isBootOrderPending && translate('afterStart')),
    ],
    warnings: pendingKeys.includes(drive) ? [translate('waits', { vmid })] : [],
    actions: pendingKeys.includes(drive) ? rebootButtons(vmid, strings) : [],
  }
}

async function readVm({ payload, proxmox, job }: Context): Promise<{ guest: GuestRef; config: GuestConfig }> {
  const guest = await findSameGuest(proxmox, { vmid: payload.vmid, name: payload.name, kind: 'qemu' }, job.cluster)
  return { guest, config: await proxmox.guestConfig(guest) }
}

function hasRequestedConfig({ payload }: Context, config: GuestConfig): boolean {
  const { drive, to: newDisc, addsToBootOrder } = payload
  const lacksBootEntry = addsToBootOrder && isMissingFromBootOrder(config, drive, newDisc)
  return discIn(config, drive) === newDisc && !lacksBootEntry
}

function describeDisc({ translate }: Context, disc: string | undefined): string {
  if (disc === undefined) return translate('noDrive')
  return disc === noDisc ? translate('empty') : disc
}
